using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class elects the leaders of partitions, looks up offsets, and deletes records.</summary>
public sealed partial class AdminClient
{
    /// <summary>Holds elections in some partitions, or in all that need one, and returns the outcomes.</summary>
    /// <exception cref="KafkaException">The controller refuses the whole request.</exception>
    internal async Task<SortedDictionary<TopicPartition, ExplainedPartitionResult>> ElectAsync(
        IEnumerable<TopicPartition>? partitions, bool isUnclean)
    {
        var request = new ElectLeadersRequest
        {
            ElectionType = (sbyte)(isUnclean ? 1 : 0),
            Topics = partitions is null ? null : ByTopic(partitions),
            TimeoutMs = timeoutMs,
        };
        var response = await AskController(Apis.ElectLeaders, request, r => r.Error == ErrorCode.NotController
            || r.Topics.Any(t => t.Partitions.Any(p => p.Error == ErrorCode.NotController))).ConfigureAwait(false);
        ThrowIfError(response.Error, "the election");
        return new(response.Topics.SelectMany(t => t.Partitions, (t, p) => (new TopicPartition(t.Name, p.Index), p))
            .ToDictionary());
    }

    /// <summary>Does what <see cref="OffsetAsync(string, int, long)"/> does, for many partitions.</summary>
    internal Task<List<PartitionOffset>> OffsetsAsync(IEnumerable<TopicPartition> partitions, long timestampMs) =>
        AskLeaders(partitions, async (leader, led) =>
        {
            var topics = led.Select(topic => new ListOffsetsTopic
            {
                Name = topic.Name,
                Partitions =
                    [.. topic.Partitions.Select(p => new ListOffsetsPartition { Index = p, Timestamp = timestampMs })],
            });
            var response = await Send(leader, Apis.ListOffsets, new() { Topics = [.. topics] }).ConfigureAwait(false);
            return response.Topics.SelectMany(
                t => t.Partitions, (t, p) => new PartitionOffset(new(t.Name, p.Index), p.Error, p.Offset));
        });

    /// <summary>Deletes the records below some offsets, and returns where each partition begins then.</summary>
    internal Task<List<PartitionOffset>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> below) =>
        AskLeaders(below.Keys, async (leader, led) =>
        {
            var topics = led.Select(topic => new DeleteRecordsTopic
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(
                    p => new DeleteRecordsPartition { Index = p, Offset = below[new(topic.Name, p)] })],
            });
            var response = await Send(leader, Apis.DeleteRecords, new() { Topics = [.. topics], TimeoutMs = timeoutMs })
                .ConfigureAwait(false);
            return response.Topics.SelectMany(
                t => t.Partitions, (t, p) => new PartitionOffset(new(t.Name, p.Index), p.Error, p.LowWatermark));
        });

    /// <summary>Sends one request to each leader, and asks again for those partitions whose error may pass.</summary>
    private async Task<List<PartitionOffset>> AskLeaders(IEnumerable<TopicPartition> partitions,
        Func<int, TopicPartitions[], Task<IEnumerable<PartitionOffset>>> ask)
    {
        var (open, results) = (partitions.ToList(), new SortedDictionary<TopicPartition, PartitionOffset>());
        await Retry(async () =>
        {
            var metadata = await cluster.RefreshAsync([.. open.Select(p => p.Topic).Distinct()]).ConfigureAwait(false);
            var topics = metadata.Topics.ToDictionary(topic => topic.Name);
            foreach (var p in open) results[p] = new(p, ErrorWithoutLeader(topics[p.Topic], p.Partition), -1);
            open.RemoveAll(p => results[p].Error != ErrorCode.LeaderNotAvailable);
            var leaders = open.GroupBy(p => cluster.LeaderOf(p.Topic, p.Partition)).Where(led => led.Key >= 0);
            var answers = await Task.WhenAll(leaders.Select(AskOne)).ConfigureAwait(false);
            foreach (var answer in answers.SelectMany(some => some)) results[answer.Partition] = answer;
            open.RemoveAll(p => !results[p].Error.IsRetriable());
            return open.Count;
        }, left => left > 0).ConfigureAwait(false);
        return [.. results.Values];

        async Task<IEnumerable<PartitionOffset>> AskOne(IGrouping<int, TopicPartition> led)
        {
            try
            {
                return await ask(led.Key, ByTopic(led)).ConfigureAwait(false);
            }
            catch (IOException e) when (!e.IsFinal())
            {
                return led.Select(p => new PartitionOffset(p, ErrorCode.NetworkException, -1));
            }
        }
    }

    private static ErrorCode ErrorWithoutLeader(MetadataTopic topic, int partition) =>
        topic.Error != ErrorCode.None ? topic.Error
        : partition < topic.Partitions.Length ? ErrorCode.LeaderNotAvailable
        : ErrorCode.UnknownTopicOrPartition;
}

internal readonly record struct PartitionOffset(TopicPartition Partition, ErrorCode Error, long Offset);
