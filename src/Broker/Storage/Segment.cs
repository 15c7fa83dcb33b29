using System.Globalization;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>One segment of a partition log. It consists of a log file and two index files, whose names contain the
/// segment's first offset.</summary>
public sealed class Segment : IDisposable
{
    private const int MinReserveBytes = 2 << 20, MaxReserveBytes = 64 << 20, ReserveShare = 8;

    private readonly IDisk _disk;
    private int _sinceIndexed;          // bytes in the log file since the last index entry
    private long _maxTimestampOffset;   // last offset of the batch with the timestamp MaxTimestamp
    private bool _isPreallocated;
    private long _reservedUpTo;
    private long? _writtenMs;           // null after a change of the log file
    private long? _seenInFutureMs;      // by the monotonic clock

    private Segment(IDisk disk, string folder, long baseOffset, bool create, IFile? standIn = null)
    {
        _disk = disk;
        (Folder, BaseOffset, NextOffset, _maxTimestampOffset) = (folder, baseOffset, baseOffset, baseOffset);
        Log = standIn ?? disk.Open(PathOf(folder, baseOffset, LogSuffix), create);
        OffsetIndex = new(standIn ?? disk.Open(PathOf(folder, baseOffset, IndexSuffix), create: true), baseOffset);
        TimeIndex = new(standIn ?? disk.Open(PathOf(folder, baseOffset, TimeIndexSuffix), create: true), baseOffset);
    }

    internal const string LogSuffix = ".log", IndexSuffix = ".index", TimeIndexSuffix = ".timeindex";

    /// <summary>An empty file with this suffix says that the indexes may be torn. Kafka takes it for a leftover.
    /// </summary>
    internal const string IndexingSuffix = IndexSuffix + LogCompaction.Suffix;

    public string Folder { get; }

    /// <summary>The offset in the names of the segment's files. No record in the segment has a lower offset.</summary>
    public long BaseOffset { get; }

    /// <summary>The offset after the segment's last record.</summary>
    public long NextOffset { get; private set; }

    /// <summary>The size of all batches in the log file, in bytes.</summary>
    public int Size { get; private set; }

    /// <summary>The number of bytes that were already in the log file when the broker started. They never leave the
    /// broker unverified.</summary>
    public int SizeAtOpen { get; private set; }

    /// <summary>The largest timestamp of the segment's records, or −1 if no record has a timestamp.</summary>
    public long MaxTimestamp { get; private set; } = -1;

    /// <summary>The time of the last write to the log file. The log notes it with each append, so that a check of all
    /// segments' ages doesn't call the disk.</summary>
    internal long WrittenMs
    {
        get => _writtenMs ??= Log.ModifiedMs;
        set => _writtenMs = value;
    }

    /// <summary>The largest timestamp in the segment's first batch, or −1 if the timestamp is unknown. The setting
    /// <c>segment.ms</c> counts from this time.</summary>
    public long FirstTimestamp { get; private set; } = -1;

    public IFile Log { get; }

    /// <summary>The length of the log file without preallocated space.</summary>
    internal long Length => _isPreallocated ? Size : Log.Length;

    /// <summary>Whether <see cref="BeginIndexing()"/> has had no end yet, perhaps because of a crash.</summary>
    internal bool IsIndexing { get; private set; }

    /// <summary>The end of the bytes that a socket may still read from the log file.</summary>
    internal int LentUpTo { get; set; }

    /// <summary>The start of the committed bytes that were last lent unverified, or −1.</summary>
    internal int LentFrom { get; set; } = -1;

    public OffsetIndex OffsetIndex { get; }

    public TimeIndex TimeIndex { get; }

    /// <summary>The full path of the log file, for log lines and error messages.</summary>
    public string FullPath => Path.Combine(_disk.Root, PathOf(Folder, BaseOffset, LogSuffix));

    /// <summary>Creates an empty log segment, or opens the segment's existing file if <c>exists</c> is true.</summary>
    /// <remarks>If <paramref name="exists"/> is true, the log file must exist, and the caller must then call
    /// <see cref="IndexBatch"/> for each batch in it.</remarks>
    public static Segment Create(IDisk disk, string folder, long baseOffset, bool exists = false)
    {
        var segment = new Segment(disk, folder, baseOffset, create: !exists);
        if (!exists) segment.Log.SetLength(0);
        segment.OffsetIndex.KeepFirst(0);
        segment.TimeIndex.KeepFirst(0);
        return segment;
    }

    /// <summary>Opens the files of an existing segment. The segment can't be used before <see cref="SegmentRecovery"/>
    /// has checked it.</summary>
    public static Segment Open(IDisk disk, string folder, long baseOffset)
    {
        LoopBudget.AssertOutside("recover", folder);
        var segment = new Segment(disk, folder, baseOffset, create: false);
        (segment.SizeAtOpen, segment._writtenMs) = (checked((int)segment.Log.Length), segment.Log.ModifiedMs);
        segment.IsIndexing = disk.Exists(PathOf(folder, baseOffset, IndexingSuffix));
        return segment;
    }

    /// <summary>Returns the empty first segment of a log that has no folder yet.</summary>
    internal static Segment WithoutFiles(IDisk disk, string folder) =>
        new(disk, folder, 0, create: false, MissingFile.Instance);

    public static string PathOf(string folder, long baseOffset, string suffix) =>
        string.Create(CultureInfo.InvariantCulture, $"{folder}/{baseOffset:D20}{suffix}");

    /// <summary>Returns the time of the last append, or −1 if the segment is empty. A later timestamp that has passed
    /// counts instead, because the machine's date may have been behind when the file was written.</summary>
    /// <remarks>If the append seems to lie in the future, either its date or today's is wrong. The segment's age is
    /// then the time since that was noticed, which needs no date.</remarks>
    [Rule("LOG-RETAIN-4")]
    internal long AgedFromMs(IClock clock)
    {
        if (Size == 0) return -1;
        var dateMs = clock.WallMs;
        _seenInFutureMs = WrittenMs > dateMs ? _seenInFutureMs ?? clock.NowMs : null;
        var writtenMs = dateMs - (clock.NowMs - _seenInFutureMs) ?? WrittenMs;
        return MaxTimestamp <= dateMs ? Math.Max(writtenMs, MaxTimestamp) : writtenMs;
    }

    /// <summary>Sets the time of the last append.</summary>
    internal void Backdate(long writtenMs)
    {
        Log.Backdate(writtenMs);
        _writtenMs = writtenMs;
    }

    /// <summary>Appends complete batches to the segment. Also adds index entries at regular intervals.</summary>
    public void Append(ReadOnlySpan<byte> batches, int indexInterval)
    {
        Log.Write(Size, batches);
        _writtenMs = null;
        if (!batches.IsEmpty && new RecordBatch(batches).Size < batches.Length) BeginGathering();
        while (batches.Length > 0)
        {
            var batch = new RecordBatch(batches);
            var size = batch.Size;
            IndexBatch(batch.LastOffset, batch.MaxTimestamp, Size, size, indexInterval);
            batches = batches[size..];
        }
        EndGathering();
    }

    /// <inheritdoc cref="SegmentIndex.BeginGathering"/>
    internal void BeginGathering()
    {
        OffsetIndex.BeginGathering();
        TimeIndex.BeginGathering();
    }

    internal void EndGathering()
    {
        TimeIndex.EndGathering();
        OffsetIndex.EndGathering();
    }

    /// <summary>Precedes the rewriting of indexes that a start would otherwise trust.</summary>
    [Rule("LOG-RECOVER-6")]
    internal void BeginIndexing() => BeginIndexing([this]);

    /// <summary>Does that for segments of one log, with one flush.</summary>
    internal static void BeginIndexing(List<Segment> segments)
    {
        var (disk, folder) = (segments[0]._disk, segments[0].Folder);
        foreach (var one in segments) disk.Open(PathOf(folder, one.BaseOffset, IndexingSuffix), create: true).Dispose();
        disk.FlushFolder(folder);
        foreach (var one in segments) one.IsIndexing = true;
    }

    [Rule("LOG-RECOVER-6")]
    internal void EndIndexing()
    {
        if (!IsIndexing) return;
        OffsetIndex.Flush();
        TimeIndex.Flush();
        _disk.Delete(PathOf(Folder, BaseOffset, IndexingSuffix));
        IsIndexing = false;
    }

    /// <summary>Updates the segment's end offset, timestamps and indexes after a batch has been written to the
    /// segment's file.</summary>
    public void IndexBatch(long lastOffset, long maxTimestamp, int position, int size, int indexInterval)
    {
        if (position == 0) FirstTimestamp = maxTimestamp;
        if (maxTimestamp > MaxTimestamp) (MaxTimestamp, _maxTimestampOffset) = (maxTimestamp, lastOffset);
        if (_sinceIndexed > indexInterval)
        {
            OffsetIndex.Add(lastOffset, position);
            TimeIndex.Add(MaxTimestamp, _maxTimestampOffset);
            _sinceIndexed = 0;
        }
        _sinceIndexed += size;
        Size = position + size;
        NextOffset = lastOffset + 1;
    }

    /// <summary>Restores the segment's size and end offset after a restart. Recovery calls this method instead of
    /// scanning the whole segment if the indexes are undamaged.</summary>
    public void Restore(int size, long nextOffset, long firstTimestamp)
    {
        (Size, NextOffset, FirstTimestamp) = (size, nextOffset, firstTimestamp);
        (MaxTimestamp, _maxTimestampOffset) = TimeIndex.Last;
    }

    /// <summary>Updates the segment's largest timestamp if the given timestamp is larger.</summary>
    public void RaiseMaxTimestamp(long maxTimestamp, long lastOffset)
    {
        if (maxTimestamp > MaxTimestamp) (MaxTimestamp, _maxTimestampOffset) = (maxTimestamp, lastOffset);
    }

    /// <summary>Clears the indexes and all counters of the segment, so that recovery can read the whole log file
    /// again.</summary>
    public void Reset()
    {
        (Size, NextOffset, MaxTimestamp, FirstTimestamp, _maxTimestampOffset, _sinceIndexed) =
            (0, BaseOffset, -1, -1, BaseOffset, 0);
        OffsetIndex.IsUnflushed = TimeIndex.IsUnflushed = true;     // even if a killed process has emptied them
        OffsetIndex.KeepFirst(0);
        TimeIndex.KeepFirst(0);
    }

    /// <summary>Removes incomplete data after the last complete batch of the log file.</summary>
    public void CutTail()
    {
        Log.SetLength(Size);
        SizeAtOpen = Math.Min(SizeAtOpen, Size);
        (_isPreallocated, _reservedUpTo, _writtenMs) = (false, 0, Log.ModifiedMs);
    }

    /// <summary>Gets a large segment the space for its next batches, in steps that grow with it. Otherwise ext4 lets
    /// an append wait while it finds space for the earlier ones, which takes up to a second on a busy disk.</summary>
    [Rule("LOG-ROLL-3")]
    internal void Reserve(int bytes, int maxSize)
    {
        var (end, ahead) = ((long)Size + bytes, Math.Min(Size / ReserveShare, MaxReserveBytes));
        if (end <= _reservedUpTo || end > maxSize || ahead < MinReserveBytes) return;
        _reservedUpTo = Math.Min(end + ahead, maxSize);
        Log.Reserve(Size, _reservedUpTo - Size);
    }

    /// <summary>Extends the log file with zeros, which <see cref="Seal"/> cuts off again.</summary>
    internal void Preallocate(int length)
    {
        if (_isPreallocated || length <= Size) return;
        Log.SetLength(length);
        (_isPreallocated, _writtenMs) = (true, null);
    }

    /// <summary>Returns the end of the last batch that lies wholly below an offset, or else the base offset.</summary>
    /// <exception cref="CorruptFileException">A batch on the way is damaged.</exception>
    internal long EndBelow(long offset)
    {
        var end = BaseOffset;
        using var scanner = BatchScanner.Near(this, offset - 1);
        while (scanner.MoveToIntact() && scanner.LastOffset < offset) end = scanner.LastOffset + 1;
        return end;
    }

    /// <summary>Finds the first batch that ends at or after an offset, or else returns the segment's end. The batch's
    /// position and base offset are certain, but its checksum may be unverified.</summary>
    /// <exception cref="CorruptFileException">A batch on the way is damaged.</exception>
    [Rule("LOG-READ-5")]
    internal (int Position, long BaseOffset, int LeaderEpoch) Find(long offset)
    {
        // A batch that adjoins the one before it confirms that one's length and offsets, which saves the checksum.
        using (var headers = BatchScanner.Near(this, offset))
        {
            while (headers.MoveNext(verify: false) && headers.Gap == 0)
                if (headers.LastOffset >= offset) return (headers.Position, headers.BaseOffset, headers.LeaderEpoch);
        }
        using var scanner = BatchScanner.Near(this, offset);
        while (scanner.MoveToIntact())
            if (scanner.LastOffset >= offset) return (scanner.Position, scanner.BaseOffset, scanner.LeaderEpoch);
        return (Size, NextOffset, -1);
    }

    /// <summary>Returns the largest timestamp of the batches that end between two offsets, or −1, and the last offset
    /// of the first batch that has it.</summary>
    /// <exception cref="CorruptFileException">A batch on the way is damaged.</exception>
    internal (long Timestamp, long Offset) LatestIn(long from, long below)
    {
        var latest = (Timestamp: -1L, Offset: BaseOffset);
        using var scanner = BatchScanner.Near(this, from > BaseOffset ? from : TimeIndex.OffsetOfLatestBelow(below));
        while (scanner.MoveToIntact() && scanner.LastOffset < below)
            if (scanner.LastOffset >= from && scanner.MaxTimestamp > latest.Timestamp)
                latest = (scanner.MaxTimestamp, scanner.LastOffset);
        return latest;
    }

    /// <summary>Removes all batches that contain the given offset or later offsets.</summary>
    public void Truncate(long offset)
    {
        (MaxTimestamp, _maxTimestampOffset) = LatestIn(BaseOffset, offset);
        var (size, firstRemoved, _) = Find(offset);
        var next = firstRemoved >= offset ? offset : EndBelow(offset);      // Compaction may have left a gap.
        OffsetIndex.Truncate(offset);
        TimeIndex.Truncate(offset, MaxTimestamp);
        (Size, NextOffset) = (size, next);
        if (Size == 0) FirstTimestamp = -1;
        CutTail();
    }

    /// <summary>Adds the segment's largest timestamp to the time index. This method is called when the segment gets no
    /// more records.</summary>
    public void Seal()
    {
        TimeIndex.Add(MaxTimestamp, _maxTimestampOffset);
        var (hasZeros, writtenMs) = (_isPreallocated, WrittenMs);
        if (!hasZeros && _reservedUpTo <= Size) return;
        CutTail();
        Backdate(writtenMs);
        if (hasZeros) Log.Flush();        // Recovery takes zeros at the end of a sealed segment for damage.
    }

    /// <summary>Flushes all files of the segment to disk.</summary>
    public void Flush()
    {
        Log.Flush();
        OffsetIndex.Flush();
        TimeIndex.Flush();
    }

    /// <summary>Takes the log file out of the log by renaming it, and returns its new path.</summary>
    internal string SetAside()
    {
        var path = PathOf(Folder, BaseOffset, LogSuffix);
        Dispose();      // Otherwise a flush in the background could look for the file under its old name.
        _disk.Rename(path, path + LogFiles.DeletedSuffix);
        return path + LogFiles.DeletedSuffix;
    }

    /// <summary>Closes and deletes the files of the segment.</summary>
    public void Delete()
    {
        LoopBudget.AssertOutside("delete a segment of", Folder);
        Dispose();
        foreach (var suffix in (ReadOnlySpan<string>)[LogSuffix, IndexSuffix, TimeIndexSuffix])
            _disk.Delete(PathOf(Folder, BaseOffset, suffix));
    }

    public void Dispose()
    {
        Log.Dispose();
        OffsetIndex.Dispose();
        TimeIndex.Dispose();
    }
}
