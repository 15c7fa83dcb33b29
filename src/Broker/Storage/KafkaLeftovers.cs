using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>
/// Cleans up what Apache Kafka has left in a log directory, such as an interrupted compaction, so that our own recovery
/// needs no special cases.
/// </summary>
internal static class KafkaLeftovers
{
    /// <summary>The suffix of a segment that Kafka's log cleaner has finished, but not swapped in yet.</summary>
    public const string SwapSuffix = ".swap";

    /// <summary>
    /// Kafka creates this file at each start, and our brokers delete it. Its offsets would be wrong if Kafka later took
    /// the logs back.
    /// </summary>
    public const string CleanerCheckpoint = "cleaner-offset-checkpoint";

    private const string SwappedLog = Segment.LogSuffix + SwapSuffix;

    /// <summary>Returns whether Kafka has run on a directory since our broker last wrote its ledger.</summary>
    public static bool HasRunSince(IDisk disk, long ledgerModifiedMs)
    {
        using IFile mark = OpenOrMissing(LogFolder.CleanShutdown), cleaner = OpenOrMissing(CleanerCheckpoint);

        // Our clean-shutdown file is empty, while Kafka's has content.
        return mark.Length > 0 || cleaner.ModifiedMs > ledgerModifiedMs;

        IFile OpenOrMissing(string name) => disk.Exists(name) ? disk.Open(name, create: false) : MissingFile.Instance;
    }

    /// <summary>Completes or undoes a compaction, as Kafka would. It renames the results from <c>.cleaned</c> to
    /// <c>.swap</c>, the last one first, and only then touches the old segments.</summary>
    [Rule("LOG-DIR-7")]
    public static void FinishCompaction(IDisk disk, string folder, ILogger log)
    {
        var files = FilesIn(disk, folder);
        var undecided = files.Where(file => file.Suffix.EndsWith(LogCompaction.Suffix, StringComparison.Ordinal))
            .Select(file => file.BaseOffset).Append(long.MaxValue).Min();
        var swaps = files.Where(file => file.Suffix.EndsWith(SwapSuffix, StringComparison.Ordinal))
            .ToLookup(file => file.BaseOffset, file => file.Suffix);
        foreach (var swap in swaps)
        {
            var (from, hasLog) = (swap.Key, swap.Contains(SwappedLog) && swap.Key < undecided);
            var end = Math.Max(from + 1, hasLog ? Walk(disk, folder, from, SwappedLog).End : 0);

            // Without its offset index, recovery rebuilds all indexes of a segment.
            foreach (var (baseOffset, suffix) in files.Where(file => file.BaseOffset >= from && file.BaseOffset < end))
                if (suffix is Segment.IndexSuffix or Segment.TimeIndexSuffix || (hasLog && suffix == Segment.LogSuffix))
                    disk.Delete(Segment.PathOf(folder, baseOffset, suffix));
            disk.FlushFolder(folder);
            if (hasLog)
            {
                var path = Segment.PathOf(folder, from, Segment.LogSuffix);
                disk.Rename(path + SwapSuffix, path);
                log.LogInformation("{File}: completed a compaction of Kafka's", Path.Combine(disk.Root, path));
            }
            foreach (var suffix in swap) disk.Delete(Segment.PathOf(folder, from, suffix));
            disk.FlushFolder(folder);
        }
    }

    /// <summary>
    /// Trims the trailing zeros of preallocated segments, unless the zeros stand where records should be.
    /// </summary>
    [Rule("LOG-DIR-7")]
    public static void TrimZeros(IDisk disk, string folder, long recoveryPoint)
    {
        var bases = BasesIn(disk, folder);
        foreach (var (index, baseOffset) in bases.Index())
        {
            ClearIfPreallocated(disk, Segment.PathOf(folder, baseOffset, Segment.TimeIndexSuffix));
            using var file = disk.Open(Segment.PathOf(folder, baseOffset, Segment.LogSuffix), create: false);

            // Test two bytes, because most batches end in one zero: their last record's header count.
            if (file.Length < 2 || !HasOnlyZeros(file, file.Length - 2)) continue;
            var (size, end) = KafkaLogs.Walk(file, baseOffset);
            var isComplete = index + 1 < bases.Count ? end == bases[index + 1] : end >= recoveryPoint;
            if (size == file.Length || !isComplete || !HasOnlyZeros(file, size)) continue;
            file.SetLength(size);
            file.Flush();
        }
    }

    /// <summary>
    /// Raises the recovery point over the segments that Kafka has compacted. Kafka flushes them, but checkpoints the
    /// recovery point only once a minute. Above that point, our recovery would mistake compaction's offset gaps for
    /// data lost in a power failure.
    /// </summary>
    [Rule("LOG-DIR-7")]
    public static long CompactedUpTo(IDisk disk, string folder, long recoveryPoint)
    {
        var bases = BasesIn(disk, folder);
        foreach (var (baseOffset, next) in bases.Zip(bases.Skip(1)))
        {
            if (next <= recoveryPoint) continue;
            var (isWhole, end) = Walk(disk, folder, baseOffset, Segment.LogSuffix);
            if (!isWhole || !HasRightChecksums(disk, Segment.PathOf(folder, baseOffset, Segment.LogSuffix))) break;
            if (end < next) recoveryPoint = next;
        }
        return recoveryPoint;
    }

    /// <summary>Verifies the CRCs, because a lost page can leave all batch lengths intact.</summary>
    public static bool HasRightChecksums(IDisk disk, string path)
    {
        using var file = disk.Open(path, create: false);
        var bytes = new byte[RecordBatch.HeaderSize];
        for (long at = 0; file.Read(at, bytes.AsSpan(0, RecordBatch.HeaderSize)) > 0; at += new RecordBatch(bytes).Size)
        {
            var size = new RecordBatch(bytes).Size;
            if (size > bytes.Length) bytes = new byte[size];
            if (BatchFraming.Check(bytes.AsSpan(0, file.Read(at, bytes.AsSpan(0, size)))) != BatchFault.None)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Empties a preallocated time index. Otherwise recovery would read its trailing zeros as the segment's largest
    /// timestamp.
    /// </summary>
    private static void ClearIfPreallocated(IDisk disk, string path)
    {
        const int EntryBytes = 12;
        if (!disk.Exists(path)) return;
        using var file = disk.Open(path, create: false);
        if (file.Length < EntryBytes || !HasOnlyZeros(file, file.Length - EntryBytes)) return;
        file.SetLength(0);
        file.Flush();
    }

    private static (bool IsWhole, long End) Walk(IDisk disk, string folder, long baseOffset, string suffix)
    {
        using var file = disk.Open(Segment.PathOf(folder, baseOffset, suffix), create: false);
        var (size, end) = KafkaLogs.Walk(file, baseOffset);
        return (size == file.Length, end);
    }

    private static bool HasOnlyZeros(IFile file, long from)
    {
        var buffer = new byte[Math.Min(file.Length - from, 1 << 20)];
        for (; file.Read(from, buffer) is > 0 and var count; from += count)
            if (buffer.AsSpan(0, count).ContainsAnyExcept((byte)0)) return false;
        return true;
    }

    private static List<long> BasesIn(IDisk disk, string folder) =>
        [.. FilesIn(disk, folder).Where(file => file.Suffix == Segment.LogSuffix).Select(file => file.BaseOffset)];

    private static List<(long BaseOffset, string Suffix)> FilesIn(IDisk disk, string folder) =>
        [.. disk.List(folder).Where(LogFiles.IsOfLog).Select(LogFiles.OfSegment).OfType<(long, string)>().Order()];
}
