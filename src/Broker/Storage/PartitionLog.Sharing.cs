using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Caches recent CRC checks, so that consumers that fetch the same batches don't each verify them.</summary>
public sealed partial class PartitionLog
{
    /// <summary>Smaller reads aren't cached, because verifying them is about as fast as the lookup.</summary>
    private const int MinSharedBytes = 16 * 1024;

    private const int SharedForMs = 1000, MaxSharedReads = 256;

    private Dictionary<ReadKey, VerifiedRead>? _verified;
    private long _verifiedSinceMs;

    /// <summary>Reads for a consumer. If it finds only batches that compaction has emptied, such as the last one of a
    /// file, it returns the next ones instead.</summary>
    [Rule("LOG-READ-8")]
    internal RecordSlice ReadRecords(long offset, int maxBytes, bool minOneBatch, long below, int minLentBytes)
    {
        var read = ReadShared(offset, maxBytes, minOneBatch, below, minLentBytes);
        if (read is not { Length: > 0, Records: 0 } || read.NextOffset >= Math.Min(below, EndOffset)) return read;
        read.Release();
        return ReadShared(read.NextOffset, maxBytes, minOneBatch, below, minLentBytes);
    }

    /// <summary>Reads batches, and skips their CRC check if the same read was verified recently. A result of at least
    /// <paramref name="minLentBytes"/> refers to the file, for a zero-copy send.</summary>
    [Rule("LOG-READ-7")]
    internal RecordSlice ReadShared(long offset, int maxBytes, bool minOneBatch, long below, int minLentBytes)
    {
        var segment = _segments[IndexOf(offset)];
        ReadKey key = new(segment, _truncations, offset, maxBytes, Math.Min(below, segment.NextOffset));
        if (_verified is not null && _clock.NowMs - _verifiedSinceMs > SharedForMs) _verified = null;
        if (_verified?.GetValueOrDefault(key) is { } known && (minOneBatch || known.Length <= maxBytes)
            && known.ModifiedMs == segment.Log.ModifiedMs)
            return Repeat(segment, known, minLentBytes);

        var read = Read(offset, maxBytes, minOneBatch, below);
        if (read.Length >= Math.Min(MinSharedBytes, minLentBytes) && read.NextOffset <= segment.NextOffset)
        {
            if (_verified is not { Count: < MaxSharedReads }) (_verified, _verifiedSinceMs) = ([], _clock.NowMs);
            _verified[key] = new(read.Position, read.Length, read.NextOffset, read.Records, segment.Log.ModifiedMs);
        }
        return read.Length < minLentBytes ? read : LendInstead(read);
    }

    private RecordSlice Repeat(Segment segment, VerifiedRead read, int minLentBytes)
    {
        var (position, length, next, records, _) = read;
        _cursors.Remember(segment, next, position + length);
        var slice = (length >= minLentBytes ? LendLoaded(segment, position, length) : null)
            ?? new(Load(segment, position, length), length);
        return slice with { NextOffset = next, Position = position, Records = records };
    }

    private readonly record struct ReadKey(Segment Segment, int Truncations, long Offset, int MaxBytes, long Below);

    /// <param name="ModifiedMs">The file's modification time. If it changes, the batches are verified again.</param>
    private sealed record VerifiedRead(int Position, int Length, long NextOffset, long Records, long ModifiedMs);
}
