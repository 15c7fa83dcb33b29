using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Administers a Kafka cluster. It creates, extends and deletes topics, and reads the metadata and settings of
/// the cluster.</summary>
/// <param name="cluster">The client of the cluster. The caller disposes it.</param>
/// <param name="timeoutMs">How long to retry a request, and how long to wait for each response.</param>
public sealed partial class AdminClient(ClusterClient cluster, int timeoutMs = 30_000)
{
    private const int RetryMs = 50, TopicsPerDescription = 200;
    private const sbyte TopicResource = 2;

    /// <summary>Returns the cluster's brokers, its controller, and the given topics. If <paramref name="topics"/> is
    /// null, returns all topics.</summary>
    public Task<MetadataResponse> MetadataAsync(IReadOnlyCollection<string>? topics = null) =>
        Retry(() => cluster.RefreshAsync(topics), _ => false);

    /// <summary>Creates topics, and returns one result for each topic.</summary>
    public async Task<CreatableTopicResult[]> CreateTopicsAsync(params CreatableTopic[] topics)
    {
        var asked = AskController(Apis.CreateTopics, new CreateTopicsRequest { Topics = topics, TimeoutMs = timeoutMs },
            r => r.Topics.Any(t => t.Error == ErrorCode.NotController));
        return (await asked.ConfigureAwait(false)).Topics;
    }

    /// <summary>Deletes topics, and returns one result for each topic.</summary>
    public async Task<DeletableTopicResult[]> DeleteTopicsAsync(params string[] names)
    {
        var asked = AskController(Apis.DeleteTopics, new DeleteTopicsRequest { Names = names, TimeoutMs = timeoutMs },
            r => r.Topics.Any(t => t.Error == ErrorCode.NotController));
        return (await asked.ConfigureAwait(false)).Topics;
    }

    /// <summary>Adds partitions to topics, and returns one result for each topic.</summary>
    public async Task<CreatePartitionsResult[]> CreatePartitionsAsync(params CreatePartitionsTopic[] topics)
    {
        var asked = AskController(Apis.CreatePartitions,
            new CreatePartitionsRequest { Topics = topics, TimeoutMs = timeoutMs },
            r => r.Results.Any(t => t.Error == ErrorCode.NotController));
        return (await asked.ConfigureAwait(false)).Results;
    }

    /// <summary>Returns the settings of a topic.</summary>
    public Task<DescribeConfigsResult> DescribeTopicAsync(string topic) =>
        DescribeAsync(TopicResource, topic, broker: null);

    /// <summary>Returns the settings of several topics.</summary>
    public async Task<DescribeConfigsResult[]> DescribeTopicsAsync(IReadOnlyList<string> topics)
    {
        List<DescribeConfigsResult> results = [];
        foreach (var some in topics.Chunk(TopicsPerDescription))
        {
            var request = new DescribeConfigsRequest
            {
                Resources = [.. some.Select(name => new ConfigResource { Type = TopicResource, Name = name })],
            };
            results.AddRange((await AskAnyBroker(Apis.DescribeConfigs, request).ConfigureAwait(false)).Results);
        }
        return [.. results];
    }

    /// <summary>Changes some settings of topics and keeps the others, or only checks the changes. Returns one result
    /// for each topic.</summary>
    public async Task<AlterConfigsResult[]> AlterTopicsAsync(IEnumerable<string> topics, ChangedConfig[] changes,
        bool validateOnly)
    {
        var resources = topics.Select(t => new ChangedResource { Type = TopicResource, Name = t, Configs = changes });
        var request = new IncrementalAlterConfigsRequest { Resources = [.. resources], ValidateOnly = validateOnly };
        return (await AskAnyBroker(Apis.IncrementalAlterConfigs, request).ConfigureAwait(false)).Results;
    }

    /// <summary>Returns the settings of a broker.</summary>
    public Task<DescribeConfigsResult> DescribeBrokerAsync(int broker) =>
        DescribeAsync(BrokerResource, $"{broker}", broker);

    /// <summary>Returns the offset of the first record at or after a given time, or −1 if there is none. The special
    /// timestamp −1 asks for the end of the partition, and −2 for its start.</summary>
    /// <exception cref="KafkaException">The partition's leader refuses the request.</exception>
    public Task<long> OffsetAsync(string topic, int partition, long timestampMs) =>
        OffsetAsync(topic, partition, timestampMs, readsCommitted: false);

    /// <param name="readsCommitted">Whether the partition ends at its last stable offset.</param>
    internal async Task<long> OffsetAsync(string topic, int partition, long timestampMs, bool readsCommitted)
    {
        var request = new ListOffsetsRequest
        {
            IsolationLevel = (sbyte)(readsCommitted ? 1 : 0),
            Topics = [new() { Name = topic, Partitions = [new() { Index = partition, Timestamp = timestampMs }] }],
        };
        var answer = await Retry(Ask, a => a.Error.IsRetriable()).ConfigureAwait(false);
        if (answer.Error != ErrorCode.None) throw new KafkaException(answer.Error, $"offset of {topic}-{partition}");
        return answer.Offset;

        async Task<ListOffsetsPartitionResult> Ask()
        {
            if (cluster.LeaderOf(topic, partition) < 0) await cluster.RefreshAsync([topic]).ConfigureAwait(false);
            var leader = cluster.LeaderOf(topic, partition);
            if (leader < 0) return new() { Error = ErrorCode.LeaderNotAvailable };
            var connection = await cluster.ConnectionTo(leader).ConfigureAwait(false);
            var asked = connection.Send(Apis.ListOffsets, request);
            var result = (await cluster.WithTimeout(asked, timeoutMs).ConfigureAwait(false)).Topics[0].Partitions[0];
            if (result.Error.IsRetriable()) await cluster.RefreshAsync([topic]).ConfigureAwait(false);
            return result;
        }
    }

    /// <summary>Returns the settings of a resource, from the broker that alone knows them, or else from any.</summary>
    internal Task<DescribeConfigsResult> DescribeAsync(sbyte type, string name, int? broker, bool synonyms = false) =>
        Retry(async () =>
        {
            if (cluster.Brokers.IsEmpty) await cluster.RefreshAsync([]).ConfigureAwait(false);
            var connecting = broker is { } id ? cluster.ConnectionTo(id) : cluster.AnyConnection();
            var asked = (await connecting.ConfigureAwait(false)).Send(Apis.DescribeConfigs,
                new() { Resources = [new() { Type = type, Name = name }], IncludeSynonyms = synonyms });
            return (await cluster.WithTimeout(asked, timeoutMs).ConfigureAwait(false)).Results[0];
        }, _ => false);

    internal async Task<IEnumerable<string>> ListConfigResourcesAsync(sbyte type)
    {
        var response = await AskAnyBroker(Apis.ListConfigResources, new() { Types = [type] }).ConfigureAwait(false);
        ThrowIfError(response.Error, "the resources with settings", null);
        return response.Resources.Select(resource => resource.Name);
    }

    internal async Task<AlterConfigsResult> AlterAsync(ChangedResource resource, int? broker)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [resource] };
        var asked = broker is { } id
            ? AskBroker(id, Apis.IncrementalAlterConfigs, request)
            : AskAnyBroker(Apis.IncrementalAlterConfigs, request);
        return (await asked.ConfigureAwait(false)).Results[0];
    }

    private Task<TResponse> AskAnyBroker<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        Retry(async () =>
        {
            var connection = await cluster.AnyConnection().ConfigureAwait(false);
            return await cluster.WithTimeout(connection.Send(api, request), timeoutMs).ConfigureAwait(false);
        }, _ => false);

    private Task<TResponse> AskController<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request,
        Func<TResponse, bool> isNotController)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        Retry(async () =>
        {
            var connection = await cluster.ConnectionToController().ConfigureAwait(false);
            var asked = connection.Send(api, request);
            var response = await cluster.WithTimeout(asked, timeoutMs + 1000L).ConfigureAwait(false);
            if (isNotController(response)) await cluster.RefreshAsync([]).ConfigureAwait(false);
            return response;
        }, isNotController);

    /// <summary>Repeats a request until its result needs no retry, or until the time is up. Then returns the last
    /// result, or throws the last error.</summary>
    private async Task<T> Retry<T>(Func<Task<T>> attempt, Func<T, bool> needsRetry)
    {
        var deadline = cluster.Clock.NowMs + timeoutMs;
        while (true)
        {
            try
            {
                var answer = await attempt().ConfigureAwait(false);
                if (!needsRetry(answer) || cluster.Clock.NowMs > deadline) return answer;
            }
            catch (IOException e) when (!e.IsFinal() && cluster.Clock.NowMs <= deadline)
            {
                try { await cluster.RefreshAsync([]).ConfigureAwait(false); }
                catch (IOException again) when (!again.IsFinal() && cluster.Clock.NowMs <= deadline) { }
            }
            await cluster.Clock.Delay(RetryMs, default).ConfigureAwait(false);
        }
    }
}
