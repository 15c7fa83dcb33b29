using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Finds batches that can go from the page cache to a socket without a copy.</summary>
public sealed partial class PartitionLog
{
    // Opening the file costs a few system calls, and each batch's header one more. For less, a copy is cheaper.
    private const int MinExcerptBytes = 128 * 1024, MinBytesPerBatch = 12 * 1024;

    /// <summary>Finds the batches that <see cref="Read(long, int, bool, long)"/> would return. Returns null if they are
    /// better copied, or if one of them isn't committed or needs its checksum verified.</summary>
    [Rule("LOG-READ-5")]
    internal LogExcerpt? TryExcerpt(long offset, int maxBytes, long below, long highWatermark)
    {
        if (offset >= Math.Min(below, highWatermark) || maxBytes < MinExcerptBytes) return null;
        var segment = _segments[IndexOf(offset)];
        if (!_cursors.TryFind(segment, offset, out var position)) position = PositionOf(segment, offset);
        if (position < segment.SizeAtOpen || segment.Size - position < MinExcerptBytes) return null;

        Span<byte> header = stackalloc byte[RecordBatch.HeaderSize];
        var (bytes, records, next) = (0, 0, offset);
        for (var batches = 1; position + bytes < segment.Size; batches++)
        {
            if (segment.Log.Read(position + bytes, header) < header.Length) return null;
            var batch = new RecordBatch(header);
            if (batch.NextOffset > below || batch.Size > maxBytes - bytes) break;
            if (batch.NextOffset > highWatermark || batch.Size < RecordBatch.HeaderSize) return null;
            (bytes, records, next) = (bytes + batch.Size, records + batch.Count, batch.NextOffset);
            if (bytes / batches < MinBytesPerBatch) return null;
        }
        var disk = FilePool.Beneath(_disk);
        if (bytes < MinExcerptBytes || position + bytes > segment.Size || !disk.HasRoomForFiles) return null;

        _cursors.Remember(segment, next, position + bytes);
        var truncations = _truncations;
        var file = disk.Open(Segment.PathOf(Folder, segment.BaseOffset, Segment.LogSuffix), create: false);
        return new(file, () => Volatile.Read(ref _truncations) == truncations)
        {
            Position = position,
            Bytes = bytes,
            Records = records,
            NextOffset = next,
        };
    }
}
