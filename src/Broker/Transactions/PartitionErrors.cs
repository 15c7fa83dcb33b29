using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Transactions;

/// <summary>Writes and reads the part of a response that has an error code for each partition.</summary>
internal static class PartitionErrors
{
    public static TopicErrors[] Of(IEnumerable<PartitionId> partitions, Func<PartitionId, ErrorCode> errorOf) =>
    [
        .. partitions.GroupBy(p => p.Topic).Select(topic => new TopicErrors
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(p => new PartitionResult { Index = p.Partition, Error = errorOf(p) })],
        }),
    ];

    /// <summary>Starts the work for all partitions at once. A partition that is named twice counts once.</summary>
    public static async Task<TopicErrors[]> OfAsync(TopicPartitions[] topics, Func<PartitionId, Task<ErrorCode>> start)
    {
        var partitions = TransactionRecords.PartitionsOf(topics);
        var errors = await Task.WhenAll([.. partitions.Select(start)]).ConfigureAwait(false);
        return Of(partitions, p => errors[partitions.IndexOf(p)]);
    }

    public static Dictionary<PartitionId, ErrorCode> ByPartition(IEnumerable<TopicErrors> topics) => topics
        .SelectMany(topic => topic.Partitions, (topic, p) => (Key: new PartitionId(topic.Name, p.Index), p.Error))
        .DistinctBy(p => p.Key).ToDictionary();
}
