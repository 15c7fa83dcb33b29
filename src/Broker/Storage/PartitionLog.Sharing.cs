using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Verifies batches for consumers, once for all that want the same ones.</summary>
public sealed partial class PartitionLog
{
    /// <summary>Fewer bytes are verified about as fast as they are looked up.</summary>
    private const int MinSharedBytes = 16 * 1024;

    /// <summary>A scan of more bytes would take more reads than an event loop may make.</summary>
    private const int MaxScannedBytes = 16 << 20;

    private const int SharedForMs = 1000, MaxSharedReads = 256;

    private Dictionary<ReadKey, VerifiedRead>? _verified;
    private long _verifiedSinceMs;

    /// <summary>Returns what a read does. From <paramref name="minLentBytes"/> on, the batches stay in their file.
    /// </summary>
    [Rule("LOG-READ-7")]
    internal RecordSlice ReadShared(long offset, int maxBytes, bool minOneBatch, long below, int minLentBytes)
    {
        if (Locate(offset, maxBytes, minOneBatch, below) is not { } range) return RecordSlice.Empty;
        if (range.Length < Math.Min(MinSharedBytes, minLentBytes))
            return ReadBatches(range, below, readerVerifies: false);

        var segment = range.Segment;
        ReadKey key = new(range, Math.Min(below, segment.NextOffset), _truncations, segment.Log.ModifiedMs);
        if (_verified is not { Count: < MaxSharedReads } || _clock.NowMs - _verifiedSinceMs > SharedForMs)
            (_verified, _verifiedSinceMs) = ([], _clock.NowMs);
        if (_verified.TryGetValue(key, out var known)) return Serve(range, known, minLentBytes);
        if (range.Length / 2 >= minLentBytes && range.Length <= MaxScannedBytes)
            return Serve(range, _verified[key] = Scan(range, below), minLentBytes);

        var read = ReadBatches(range, below, readerVerifies: false);
        _verified[key] = new(read.Length, read.NextOffset, read.Records);
        return read.Length < minLentBytes ? read : LendInstead(read);
    }

    /// <summary>Verifies batches through a buffer that fits into the processor's cache, as a whole read wouldn't.
    /// </summary>
    [Rule("LOG-READ-2")]
    private VerifiedRead Scan(ReadRange range, long below)
    {
        var (segment, position, length, first) = range;
        if (segment.Log.Length < position + length)
            throw SegmentRecovery.Corrupt(segment, position, SegmentRecovery.Shortened);
        using var scanner = BatchScanner.Over(segment, position, length, first);
        VerifiedRead read = default;
        while (length - read.Length is >= RecordBatch.HeaderSize and var left
            && SizeIn(scanner.NextHeader, segment, position + read.Length) <= left
            && scanner.MoveToIntact() && scanner.LastOffset < below)
        {
            CheckEpoch(segment, scanner.Position, scanner.LastOffset, scanner.LeaderEpoch);
            read = new(read.Length + scanner.Size, scanner.LastOffset + 1, read.Records + scanner.RecordCount);
        }
        return read;
    }

    private RecordSlice Serve(ReadRange range, VerifiedRead read, int minLentBytes)
    {
        var (segment, position, length) = (range.Segment, range.Position, read.Length);
        if (length == 0) return RecordSlice.Empty;
        _cursors.Remember(segment, read.NextOffset, position + length);
        var slice = (length >= minLentBytes ? LendLoaded(segment, position, length) : null)
            ?? new(Load(segment, position, length), length);
        return slice with { NextOffset = read.NextOffset, Position = position, Records = read.Records };
    }

    /// <param name="ModifiedMs">Changes if anybody writes to the file.</param>
    private readonly record struct ReadKey(ReadRange Range, long Below, int Truncations, long ModifiedMs);

    /// <summary>The whole, intact batches with which a range begins.</summary>
    private readonly record struct VerifiedRead(int Length, long NextOffset, long Records);
}
