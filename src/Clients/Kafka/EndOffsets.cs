using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Asks brokers where the logs of many partitions end, with one request to each broker.</summary>
public static class EndOffsets
{
    /// <summary>The replica id that marks a ListOffsets request as coming from a consumer. The leader then reports its
    /// high watermark as the end of the log.</summary>
    public const int ConsumerReplicaId = -1;

    /// <summary>A special replica id for ListOffsets requests. It makes a broker report where its copy of the log ends,
    /// even if the broker is a follower.</summary>
    public const int DebuggingReplicaId = -2;

    private const long Latest = -1;

    /// <summary>Asks one broker for the end offset of each given partition. If the broker reports an error for a
    /// partition, the result omits that partition.</summary>
    public static async Task<Dictionary<TopicPartition, long>> AskAsync(KafkaConnection broker,
        IEnumerable<TopicPartition> partitions, int replicaId)
    {
        var topics = partitions.GroupBy(p => p.Topic).Select(topic => new ListOffsetsTopic
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(p => new ListOffsetsPartition { Index = p.Partition, Timestamp = Latest })],
        });
        var response = await broker.Send(Apis.ListOffsets, new() { ReplicaId = replicaId, Topics = [.. topics] })
            .ConfigureAwait(false);
        return response.Topics
            .SelectMany(
                t => t.Partitions.Where(p => p.Error == ErrorCode.None),
                (t, p) => (new TopicPartition(t.Name, p.Index), p.Offset))
            .ToDictionary();
    }

    /// <summary>Asks one broker for the end offsets of the given partitions. The result is empty if the broker doesn't
    /// respond.</summary>
    public static async Task<Dictionary<TopicPartition, long>> AskAsync(ClusterClient cluster, int broker,
        IEnumerable<TopicPartition> partitions, int replicaId, int timeoutMs)
    {
        try
        {
            var connection = await cluster.WithTimeout(cluster.ConnectionTo(broker), timeoutMs).ConfigureAwait(false);
            return await cluster.WithTimeout(AskAsync(connection, partitions, replicaId), timeoutMs)
                .ConfigureAwait(false);
        }
        catch (IOException)
        {
            cluster.Disconnect(broker);
            return [];
        }
    }

    /// <summary>Returns the high watermarks of those partitions whose leaders respond.</summary>
    public static async Task<Dictionary<TopicPartition, long>> HighWatermarksAsync(ClusterClient cluster,
        IEnumerable<TopicPartition> partitions, int timeoutMs)
    {
        var asked = partitions.Distinct().GroupBy(p => cluster.LeaderOf(p.Topic, p.Partition))
            .Select(led => AskAsync(cluster, led.Key, led, ConsumerReplicaId, timeoutMs));
        return (await Task.WhenAll(asked).ConfigureAwait(false)).SelectMany(ends => ends).ToDictionary();
    }
}
