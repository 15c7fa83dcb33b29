using System.Buffers;
using System.Buffers.Binary;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The file <c>.index</c> of a segment, which maps offsets to positions in the log file.</summary>
/// <remarks>Each entry has 8 bytes: an int32 offset relative to the segment's first offset, and the int32 position of
/// the batch. Both numbers rise from entry to entry.</remarks>
public sealed class OffsetIndex(IFile file, long baseOffset) : SegmentIndex(file, entrySize: 8)
{
    /// <summary>Adds an entry for a batch: the last offset of the batch, and the position of the batch in the log
    /// file. An offset that is too large for an entry gets none.</summary>
    public void Add(long offset, int position)
    {
        if (offset - baseOffset > int.MaxValue) return;
        Span<byte> entry = stackalloc byte[8];
        BinaryPrimitives.WriteInt32BigEndian(entry, (int)(offset - baseOffset));
        BinaryPrimitives.WriteInt32BigEndian(entry[4..], position);
        Add(entry);
    }

    /// <summary>Returns the position in the log file from which a search for the given offset can start.</summary>
    public int PositionBefore(long offset) => PositionAt(EntryUpTo(offset));

    /// <summary>Returns the number of the last entry at or below an offset, or −1.</summary>
    internal int EntryUpTo(long offset) => LastNotAbove(offset - baseOffset);

    /// <summary>Returns where the last batch with an entry begins, at or before a position.</summary>
    internal int BatchStartUpTo(int position) => PositionAt(LastNotAbove(position, keyAt: sizeof(int)));

    internal (long Offset, int Position) At(int index)
    {
        Span<byte> entry = stackalloc byte[8];
        Read(index, entry);
        return (baseOffset + KeyOf(entry), BinaryPrimitives.ReadInt32BigEndian(entry[4..]));
    }

    private int PositionAt(int at) => at < 0 ? 0 : At(at).Position;

    /// <summary>Removes all index entries at or after the given offset.</summary>
    public void Truncate(long offset) => KeepFirst(LastNotAbove(offset - 1 - baseOffset) + 1);

    /// <summary>Returns whether the last index entry is plausible for a log file of the given size. If not, the index
    /// is damaged.</summary>
    public bool Fits(long logSize)
    {
        if (Count == 0) return true;
        Span<byte> entry = stackalloc byte[8];
        Read(Count - 1, entry);
        return BinaryPrimitives.ReadInt32BigEndian(entry) > 0
            && BinaryPrimitives.ReadUInt32BigEndian(entry[4..]) < logSize;
    }

    private protected override long KeyOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32BigEndian(entry);
}

/// <summary>The file <c>.timeindex</c> of a segment, which maps timestamps to offsets.</summary>
/// <remarks>Each entry has 12 bytes: an int64 timestamp, and an int32 offset relative to the segment's first offset. No
/// record up to this offset has a larger timestamp.</remarks>
public sealed class TimeIndex(IFile file, long baseOffset) : SegmentIndex(file, entrySize: 12)
{
    /// <summary>The largest timestamp in the index, and the last offset of the batch that has this timestamp. If the
    /// index is empty, the timestamp is −1.</summary>
    public (long Timestamp, long Offset) Last => Count == 0 ? (-1, baseOffset) : At(Count - 1);

    /// <summary>Adds an entry if the timestamp is larger than all earlier timestamps in the index.</summary>
    public void Add(long timestamp, long offset)
    {
        if (timestamp <= Last.Timestamp) return;
        Span<byte> entry = stackalloc byte[12];
        BinaryPrimitives.WriteInt64BigEndian(entry, timestamp);
        BinaryPrimitives.WriteInt32BigEndian(entry[8..], (int)Math.Min(offset - baseOffset, int.MaxValue));
        Add(entry);
    }

    /// <summary>Returns the offset at which to start searching the segment for records with the given
    /// timestamp.</summary>
    public long OffsetBefore(long timestamp) =>
        SafeOffsetOf(LastNotAbove(timestamp - 1), entry => entry.Timestamp < timestamp);

    /// <summary>Removes all index entries at or after the given offset.</summary>
    public void Truncate(long offset) => Truncate(offset, long.MaxValue);

    /// <summary>Also removes those after the largest timestamp that remains, in case their offset is damaged.</summary>
    internal void Truncate(long offset, long maxTimestamp)
    {
        var keep = Count;
        while (keep > 0 && At(keep - 1) is var last && (last.Offset >= offset || last.Timestamp > maxTimestamp)) keep--;
        KeepFirst(keep);
    }

    /// <summary>Returns the offset at which to start searching for the largest timestamp below an offset.</summary>
    internal long OffsetOfLatestBelow(long offset)
    {
        int low = -1, high = Count;
        while (high - low > 1)
        {
            var middle = low + (high - low) / 2;
            if (At(middle).Offset < offset) low = middle;
            else high = middle;
        }
        return SafeOffsetOf(low, entry => entry.Offset < offset);
    }

    /// <summary>Returns the lower offset of an entry and the one before it, which is early enough even if either is
    /// damaged.</summary>
    [Rule("LOG-READ-6")]
    private long SafeOffsetOf(int index, Func<(long Timestamp, long Offset), bool> isEarlyEnough) =>
        index > 0 && At(index - 1) is var before && isEarlyEnough(before)
            ? Math.Min(before.Offset, At(index).Offset)
            : baseOffset;

    private (long Timestamp, long Offset) At(int index)
    {
        Span<byte> entry = stackalloc byte[12];
        Read(index, entry);
        var timestamp = BinaryPrimitives.ReadInt64BigEndian(entry);
        return (timestamp, baseOffset + BinaryPrimitives.ReadInt32BigEndian(entry[8..]));
    }

    private protected override long KeyOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt64BigEndian(entry);
}

/// <summary>An index file of a segment. All entries have the same size and are sorted by key, so that a binary search
/// can find them.</summary>
public abstract class SegmentIndex(IFile file, int entrySize) : IDisposable
{
    private const int GatheredBytes = 4096;

    private readonly byte[] _last = new byte[entrySize];
    private int _lastAt = -1;       // the number of the entry in _last
    private byte[]? _gathered;
    private int _gatheredBytes;

    public int Count { get; private set; } = (int)(file.Length / entrySize);

    /// <summary>Whether the index file contains only complete entries.</summary>
    public bool HasWholeEntries => file.Length == (long)Count * entrySize;

    /// <summary>Whether the file may differ from what is on disk.</summary>
    internal bool IsUnflushed { get; set; }

    /// <summary>Keeps the given number of entries, and removes all later entries.</summary>
    public void KeepFirst(int count)
    {
        if (count == Count && HasWholeEntries) return;
        file.SetLength((long)count * entrySize);
        (Count, _lastAt, IsUnflushed) = (count, -1, true);
    }

    /// <summary>Flushes the index to disk.</summary>
    public void Flush()
    {
        file.Flush();
        IsUnflushed = false;
    }

    public void Dispose() => file.Dispose();

    /// <summary>Collects new entries for one write, until <see cref="EndGathering"/>. Meanwhile, only the last entry
    /// can be read.</summary>
    internal void BeginGathering() => _gathered ??= ArrayPool<byte>.Shared.Rent(GatheredBytes);

    internal void EndGathering()
    {
        if (_gathered is not { } buffer) return;
        WriteGathered();
        _gathered = null;
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Returns the key by which the index entries are sorted.</summary>
    private protected abstract long KeyOf(ReadOnlySpan<byte> entry);

    private protected void Add(ReadOnlySpan<byte> entry)
    {
        if (_gathered is null) file.Write((long)Count * entrySize, entry);
        else
        {
            if (_gathered.Length - _gatheredBytes < entrySize) WriteGathered();
            entry.CopyTo(_gathered.AsSpan(_gatheredBytes));
            _gatheredBytes += entrySize;
        }
        entry.CopyTo(_last);
        (_lastAt, IsUnflushed) = (Count++, true);
    }

    private protected void Read(int index, Span<byte> entry)
    {
        if (index == _lastAt) _last.CopyTo(entry);
        else file.Read((long)index * entrySize, entry);
        if (index == _lastAt || index != Count - 1) return;
        entry.CopyTo(_last);
        _lastAt = index;
    }

    private void WriteGathered()
    {
        var bytes = _gathered.AsSpan(0, _gatheredBytes);
        _gatheredBytes = 0;
        if (!bytes.IsEmpty) file.Write((long)Count * entrySize - bytes.Length, bytes);
    }

    /// <summary>Finds the last entry whose key isn't larger than the given key. Returns the entry's number, or −1 if
    /// there is no such entry.</summary>
    private protected int LastNotAbove(long key, int keyAt = 0)
    {
        Span<byte> entry = stackalloc byte[entrySize];
        int low = -1, high = Count;
        while (high - low > 1)
        {
            var middle = low + (high - low) / 2;
            Read(middle, entry);
            if (KeyOf(entry[keyAt..]) <= key) low = middle;
            else high = middle;
        }
        return low;
    }
}
