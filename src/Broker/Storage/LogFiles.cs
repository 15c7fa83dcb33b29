using System.Buffers;
using System.Globalization;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Knows the names that brokers give to files and folders. A broker changes nothing that has another name.
/// </summary>
internal static class LogFiles
{
    /// <summary>Marks the file of a deleted segment, while it waits for <c>file.delete.delay.ms</c>.</summary>
    public const string DeletedSuffix = ".deleted";

    public const string DeletedFolderSuffix = "-delete", FutureFolderSuffix = "-future", StrayFolderSuffix = "-stray";

    private const int OffsetDigits = 20, GuidDigits = 32, MaxNameLength = 255;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    private static readonly SearchValues<char> TopicCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    /// <summary>Splits the name of a segment's file, such as <c>00000000000000000042.log</c>. Returns null for any
    /// other name.</summary>
    public static (long BaseOffset, string Suffix)? OfSegment(string name) =>
        name.Length > OffsetDigits
        && long.TryParse(name.AsSpan(0, OffsetDigits), NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            ? (offset, name[OffsetDigits..])
            : null;

    /// <summary>Returns whether a broker, ours or Kafka's, keeps a file of this name in a partition's folder.</summary>
    public static bool IsOfLog(string name) =>
        name is LeaderEpochFile.Name or PartitionMetadata.Name || GapMarks.IsMark(name)
        || IsLeftOver(name) || SegmentRemoval.IsIntent(name) || OfSegment(name) is (_, AbortedIndex.ChecksumSuffix)
        || (OfSegment(name) is var (_, suffix) && (IsKind(suffix) || (Path.GetExtension(suffix)
            is KafkaLeftovers.SwapSuffix && IsKind(Path.GetFileNameWithoutExtension(suffix)))));

    /// <summary>Returns whether a file remains from a deletion, a compaction or a replacement.</summary>
    public static bool IsLeftOver(string name) =>
        name is LeaderEpochFile.Name + ".tmp" or PartitionMetadata.Name + ".tmp"
        || (OfSegment(name) is var (_, suffix)
            && Path.GetExtension(suffix) is DeletedSuffix or LogCompaction.Suffix
            && IsKind(Path.GetFileNameWithoutExtension(suffix)));

    /// <summary>Returns the partition whose folder has exactly this name, or null if there can be none.</summary>
    public static PartitionId? PartitionOf(string name) =>
        LogFolder.TryParse(name) is { } partition && partition.ToString() == name
        && !name.AsSpan().ContainsAnyExcept(TopicCharacters)
            ? partition
            : null;

    /// <summary>Returns whether any file system can have the partition's folder.</summary>
    public static bool HasPlainName(PartitionId partition) => partition.Partition >= 0 && partition.Topic.Length > 0
        && !partition.Topic.AsSpan().ContainsAnyExcept(TopicCharacters) && partition.ToString().Length <= MaxNameLength;

    /// <summary>Returns a new name for a folder that isn't the partition's log: a deleted, future or stray one.
    /// </summary>
    public static string NameAside(PartitionId partition, string kind)
    {
        var (name, suffix) = (partition.ToString(), $".{Guid.NewGuid():N}{kind}");
        return name[..Math.Min(name.Length, MaxNameLength - suffix.Length)] + suffix;
    }

    /// <summary>Returns whether a name is that of a deleted partition's folder.</summary>
    public static bool IsNameForDeletion(string name) => StemOf(name, DeletedFolderSuffix) is { } stem
        && (name.Length == MaxNameLength || PartitionOf(stem) is not null);

    /// <summary>Returns whether a partition's whole name fits into that of a future folder.</summary>
    public static bool CanHaveFuture(PartitionId partition) =>
        PartitionOfFuture(NameAside(partition, FutureFolderSuffix)) == partition;

    /// <summary>Returns the partition whose copy has this name, or null if it isn't the name of a copy.</summary>
    public static PartitionId? PartitionOfFuture(string name) =>
        StemOf(name, FutureFolderSuffix) is { } stem ? PartitionOf(stem) : null;

    /// <summary>Returns the name that a log's folder gets when this copy replaces it.</summary>
    public static string OriginalOf(string future) => future[..^FutureFolderSuffix.Length] + DeletedFolderSuffix;

    /// <summary>Deletes the files of a log, and then its folder. Returns false if the folder has to stay, because it
    /// holds something else too.</summary>
    [Rule("LOG-DIR-3")]
    public static bool DeleteLog(IDisk disk, string folder)
    {
        foreach (var name in disk.List(folder).Where(IsOfLog)) disk.Delete($"{folder}/{name}");
        if (disk.List(folder).Count > 0) return false;
        disk.DeleteFolder(folder);
        return true;
    }

    /// <summary>Makes a name that somebody else chose safe for a terminal.</summary>
    public static string Shown(IDisk disk, string name) => Path.Combine(disk.Root, Properties.Shown(name));

    private static string? StemOf(string name, string kind)
    {
        var dot = name.Length - kind.Length - GuidDigits - 1;
        return dot > 0 && name[dot] == '.' && name.EndsWith(kind, StringComparison.Ordinal)
            && !name.AsSpan(dot + 1, GuidDigits).ContainsAnyExcept(HexDigits)
                ? name[..dot]
                : null;
    }

    /// <summary>Returns whether one of a segment's files has this suffix.</summary>
    public static bool IsKind(string suffix) =>
        suffix is Segment.LogSuffix or Segment.IndexSuffix or Segment.TimeIndexSuffix or AbortedIndex.Suffix
            or ProducerSnapshot.Suffix;
}
