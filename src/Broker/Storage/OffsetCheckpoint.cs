using System.Globalization;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Reads and writes checkpoint files, which contain one offset for each partition.</summary>
/// <remarks>The first line is the version 0, the second line is the number of entries, and each further line has the
/// form <c>topic partition offset</c>.</remarks>
public static class OffsetCheckpoint
{
    public const string RecoveryPoint = "recovery-point-offset-checkpoint",
        HighWatermark = "replication-offset-checkpoint",
        LogStart = "log-start-offset-checkpoint";

    /// <summary>Our own second copy of <see cref="LogStart"/>, once any log starts above 0.</summary>
    internal const string LogStartCopy = LogStart + ".copy";

    internal static readonly ImmutableArray<string> All = [RecoveryPoint, HighWatermark, LogStart];

    /// <summary>Reads the offsets from a checkpoint file. Returns an empty dictionary if the file is missing.</summary>
    /// <exception cref="CorruptFileException">The file has another format.</exception>
    public static Dictionary<PartitionId, long> Read(IDisk disk, string path)
    {
        var offsets = new Dictionary<PartitionId, long>();
        foreach (var (values, at) in CheckpointText.Read(disk, path))
        {
            if (values is not [var topic, var partition, var offset]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var p)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var o))
                throw CheckpointText.Corrupt(disk, path, at, "the line must have a topic, a partition and an offset");
            offsets[new(topic, p)] = o;
        }
        return offsets;
    }

    /// <summary>Returns the text of a checkpoint file with the given offsets.</summary>
    public static string Format(IEnumerable<KeyValuePair<PartitionId, long>> offsets) =>
        CheckpointText.Format(offsets.Select(entry =>
            string.Create(CultureInfo.InvariantCulture, $"{entry.Key.Topic} {entry.Key.Partition} {entry.Value}")));
}
