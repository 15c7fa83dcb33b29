using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Decides which short requests need so little time that they can stay on one of the
/// <see cref="SocketThreads"/>.</summary>
internal static class BriefWork
{
    /// <summary>Each partition may need its files opened or created.</summary>
    public const int MaxPartitions = 8;

    public static bool Is(Message? request) => request switch
    {
        FetchRequest fetch => fetch.Topics.Sum(topic => topic.Partitions.Length) <= MaxPartitions,
        ProduceRequest produce => produce.Topics.Sum(topic => topic.Partitions.Length) <= MaxPartitions
            && Array.TrueForAll(produce.Topics, topic => Array.TrueForAll(topic.Partitions, IsUncompressed)),
        _ => false,
    };

    /// <summary>A few compressed bytes can stand for many.</summary>
    private static bool IsUncompressed(ProducePartition partition) =>
        partition.Records.Memory.Span is { Length: >= RecordBatch.HeaderSize } bytes
        && !OldMessage.Begins(bytes) && new RecordBatch(bytes).Compression == Compression.None;
}
