using System.Text.RegularExpressions;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The topics that the command <c>consume</c> reads: one that it names, or all that match a pattern.</summary>
/// <param name="Topic">The name, or null.</param>
/// <param name="Pattern">The pattern, if there is no name.</param>
/// <param name="ExcludesInternal">Whether the pattern passes over internal topics.</param>
/// <param name="RefreshMs">How often to look for new topics and partitions.</param>
internal sealed record TopicChoice(string? Topic, Regex? Pattern, bool ExcludesInternal, long RefreshMs);

/// <summary>Reads records for the command <c>consume</c>, until the output has had enough.</summary>
internal sealed class ConsumeJob(ClusterClient cluster, AdminClient admin, TopicChoice choice, RecordOutput output)
{
    public const long Latest = -1, Earliest = -2;
    private const int RetryMs = 100;

    private long _lookedMs = cluster.Clock.NowMs;
    private Task<MetadataResponse>? _refresh;
    private bool _isTopicNew;

    /// <summary>Waits until the named topic exists. Returns false if the output has had enough before.</summary>
    /// <param name="creates">Whether the broker may create the topic.</param>
    public async Task<bool> AwaitTopicAsync(bool creates)
    {
        for (; choice.Topic is { } name && !output.IsDone; await Task.Delay(RetryMs))
        {
            try
            {
                var error = (await cluster.RefreshAsync([name], creates)).Topics[0].Error;
                if (!error.IsRetriable() && error != ErrorCode.InvalidReplicationFactor) return true;
                if (!_isTopicNew) Screen.Warn($"waiting for topic {name}: {NamedResource.Java(error)}");
                _isTopicNew = true;
            }
            catch (IOException e) when (!e.IsFinal())
            {
                // The brokers may come back.
            }
        }
        return choice.Topic is null;
    }

    /// <summary>Reads without a group. Partitions that appear later are read from their beginning.</summary>
    /// <param name="settings">The settings of the consumer.</param>
    /// <param name="only">The only partition to read, or null for all.</param>
    /// <param name="start">An offset, <see cref="Latest"/> or <see cref="Earliest"/>.</param>
    /// <param name="stopsAtEnd">Whether to stop after the records that exist at the start.</param>
    public async Task ReadAsync(ConsumerSettings settings, int? only, long start, bool stopsAtEnd)
    {
        var consumer = new Consumer(cluster, settings);
        var ends = new Dictionary<(string Topic, int Partition), long>();
        var topics = await FirstTopicsAsync();
        await AssignAsync(topics, _isTopicNew && start == Latest ? Earliest : start);
        if (only is not null && ends.Count == 0)
            throw new UserError($"topic {choice.Topic} has no partition {only}: its partitions are 0 to "
                + $"{topics[0].Partitions.Length - 1}");
        output.RestartTimeout();
        do
        {
            if (stopsAtEnd && ends.All(e => consumer.Positions[e.Key] >= e.Value)) return;
            if (!stopsAtEnd && NewerTopics() is { } newer) await AssignAsync(newer, Earliest);
            foreach (var record in await output.WaitFor(consumer.PollAsync()) ?? [])
                if (!stopsAtEnd || record.Offset < ends[(record.Topic, record.Partition)])
                    output.Write(record, flushes: false);
            output.Flush();
        }
        while (!output.IsDone);

        async Task AssignAsync(MetadataTopic[] all, long from)
        {
            foreach (var topic in all)
                foreach (var index in topic.Partitions.Select(p => p.Index).Where(i => (only ?? i) == i).Order())
                {
                    if (ends.ContainsKey((topic.Name, index))) continue;
                    var end = ends[(topic.Name, index)] =
                        await admin.OffsetAsync(topic.Name, index, Latest, settings.ReadsCommitted);
                    var offset = from == Earliest ? await admin.OffsetAsync(topic.Name, index, Earliest) : from;
                    consumer.Assign(topic.Name, index, from == Latest ? end : offset);
                }
        }
    }

    /// <summary>Reads as a member of a group. The member joins anew when topics or partitions come or go, so that the
    /// group divides them again.</summary>
    /// <param name="join">Makes a member.</param>
    /// <param name="membership">The member's settings, without topics.</param>
    /// <param name="processingMs">How long to wait after each record.</param>
    public async Task ReadAsync(Func<ConsumerGroupSettings, GroupReader> join, ConsumerGroupSettings membership,
        int processingMs)
    {
        var topics = await FirstTopicsAsync();
        output.RestartTimeout();
        while (!output.IsDone)
        {
            var joined = topics;
            await using var reader = join(membership with { Topics = [.. joined.Select(t => t.Name)] });
            try
            {
                while (!output.IsDone && (topics == joined || SizesOf(topics).SequenceEqual(SizesOf(joined))))
                {
                    if (await output.WaitFor(reader.PollAsync()) is not { } records) return;
                    reader.PutBack(records[await WriteAsync(records, processingMs)..]);
                    topics = NewerTopics() ?? topics;
                }
            }
            catch (Exception e) when (e is KafkaException or InvalidDataException)
            {
                await reader.CloseAsync();
                throw;
            }
            await reader.CloseAsync();

            // A coordinator of the consumer protocol notices new partitions by itself.
            IEnumerable<(string, int)> SizesOf(MetadataTopic[] all) =>
                all.Select(t => (t.Name, reader.UsesConsumerProtocol ? 0 : t.Partitions.Length));
        }
    }

    /// <summary>Returns how many of the records the output has taken.</summary>
    private async Task<int> WriteAsync(List<ConsumedRecord> records, int processingMs)
    {
        var written = 0;
        for (; written < records.Count && output.Write(records[written], flushes: true); written++)
        {
            if (processingMs > 0) await Task.Delay(processingMs);
            output.RestartTimeout();
        }
        return written;
    }

    private async Task<MetadataTopic[]> FirstTopicsAsync()
    {
        var topics = Chosen(await admin.MetadataAsync(choice.Topic is { } name ? [name] : null));
        if (topics is [{ Error: not ErrorCode.None } wrong] && choice.Topic is not null)
            throw new KafkaException(wrong.Error, $"topic {choice.Topic}");
        if (topics.Length == 0) Screen.Warn("no topic matches --include yet");
        return topics;
    }

    /// <summary>Returns the topics if newer metadata has arrived. Reading doesn't wait for it, because the broker that
    /// is asked may be dead.</summary>
    private MetadataTopic[]? NewerTopics()
    {
        if (_refresh is null && cluster.Clock.NowMs - _lookedMs >= choice.RefreshMs)
            _refresh = cluster.RefreshAsync(choice.Topic is { } name ? [name] : null);
        if (_refresh is not { IsCompleted: true } done) return null;
        (_refresh, _lookedMs) = (null, cluster.Clock.NowMs);
        if (done.Exception?.InnerException is IOException failure && !failure.IsFinal()) return null;
        var topics = Chosen(done.GetAwaiter().GetResult());
        foreach (var topic in topics) topic.Error.ThrowIfMissingRight($"topic {topic.Name}");
        return topics;
    }

    private MetadataTopic[] Chosen(MetadataResponse metadata) => [.. metadata.Topics
        .Where(t => choice.Pattern?.IsMatch(t.Name) != false)
        .Where(t => choice.Pattern is null || !(t.IsInternal && choice.ExcludesInternal))
        .OrderBy(t => t.Name, StringComparer.Ordinal)];
}
