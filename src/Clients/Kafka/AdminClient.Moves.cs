using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class moves partitions between brokers, and replicas between a broker's folders.</summary>
public sealed partial class AdminClient
{
    private const sbyte BrokerResource = 4;

    /// <summary>Returns the metadata of all topics from the controller, which hears of a change first.</summary>
    internal Task<MetadataResponse> ControllerMetadataAsync() =>
        AskController(Apis.Metadata, new() { Topics = null, AllowAutoTopicCreation = false }, _ => false);

    /// <summary>Returns the partitions that are moving.</summary>
    /// <exception cref="KafkaException">The controller refuses the request.</exception>
    internal async Task<Dictionary<TopicPartition, MovingPartition>> ListMovesAsync()
    {
        var response = await AskController(Apis.ListPartitionReassignments, new() { TimeoutMs = timeoutMs },
            r => r.Error == ErrorCode.NotController).ConfigureAwait(false);
        ThrowIfError(response.Error, "the list of reassignments");
        return response.Topics.SelectMany(t => t.Partitions, (t, p) => (new TopicPartition(t.Name, p.Index), p))
            .ToDictionary();
    }

    /// <summary>Gives partitions new replicas, where null cancels a move. Returns the partitions that the controller
    /// refuses.</summary>
    /// <exception cref="KafkaException">The controller refuses the whole request.</exception>
    internal async Task<Dictionary<TopicPartition, ExplainedPartitionResult>> MoveAsync(
        IEnumerable<(TopicPartition Partition, int[]? Replicas)> targets)
    {
        var topics = targets.GroupBy(t => t.Partition.Topic).Select(topic => new ReassignableTopic
        {
            Name = topic.Key,
            Partitions =
                [.. topic.Select(t =>
                    new ReassignablePartition { Index = t.Partition.Partition, Replicas = t.Replicas })],
        });
        var response = await AskController(Apis.AlterPartitionReassignments,
            new() { Topics = [.. topics], TimeoutMs = timeoutMs },
            r => r.Error == ErrorCode.NotController
                || r.Topics.Any(t => t.Partitions.Any(p => p.Error == ErrorCode.NotController))).ConfigureAwait(false);
        ThrowIfError(response.Error, "the reassignment");
        return response.Topics
            .SelectMany(
                t => t.Partitions.Where(p => p.Error != ErrorCode.None),
                (t, p) => (new TopicPartition(t.Name, p.Index), p))
            .ToDictionary();
    }

    /// <summary>Returns a broker's log folders, with the replicas of the given partitions, or of all.</summary>
    /// <exception cref="KafkaException">The broker refuses the request.</exception>
    internal async Task<DescribedLogDir[]> LogDirsAsync(int broker, IEnumerable<TopicPartition>? partitions)
    {
        var response = await AskBroker(broker, Apis.DescribeLogDirs,
            new() { Topics = partitions is null ? null : ByTopic(partitions) }).ConfigureAwait(false);
        ThrowIfError(response.Error, $"the log folders of broker {broker}");
        return response.Dirs;
    }

    /// <summary>Asks a broker to move replicas to other log folders, and returns the outcome for each.</summary>
    internal async Task<Dictionary<TopicPartition, ErrorCode>> MoveLogsAsync(int broker,
        IEnumerable<(TopicPartition Partition, string Folder)> targets)
    {
        var dirs = targets.GroupBy(t => t.Folder, t => t.Partition)
            .Select(dir => new LogDirPartitions { Path = dir.Key, Topics = ByTopic(dir) });
        var response = await AskBroker(broker, Apis.AlterReplicaLogDirs, new() { Dirs = [.. dirs] })
            .ConfigureAwait(false);
        return response.Topics.SelectMany(t => t.Partitions, (t, p) => (new TopicPartition(t.Name, p.Index), p.Error))
            .ToDictionary();
    }

    /// <summary>Changes some settings of one broker, and keeps the others.</summary>
    internal Task<AlterConfigsResult> AlterBrokerAsync(int broker, ChangedConfig[] changes) =>
        AlterAsync(new() { Type = BrokerResource, Name = $"{broker}", Configs = changes }, broker);

    private static TopicPartitions[] ByTopic(IEnumerable<TopicPartition> partitions) =>
    [
        .. partitions.GroupBy(p => p.Topic, p => p.Partition)
            .Select(topic => new TopicPartitions { Name = topic.Key, Partitions = [.. topic] }),
    ];

    private Task<TResponse> AskBroker<TRequest, TResponse>(int broker, Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        Retry(() => Send(broker, api, request), _ => false);
}
