namespace Reference.Broker.Storage;

/// <summary>How much a log has for a fetch.</summary>
/// <param name="Position">Where the fetch's first batch begins in the segment.</param>
/// <param name="Below">The offset up to which the log was measured.</param>
/// <param name="Bytes">Is <see cref="int.MaxValue"/> if a later segment has records too. A read ends with its segment,
/// so no wait could add to it.</param>
internal readonly record struct LogExtent(Segment Segment, int Position, int FirstBatchBytes, long Below, int Bytes);

/// <summary>Finds out how much a read would return, without reading it.</summary>
public sealed partial class PartitionLog
{
    /// <summary>Measures the batches between two offsets, up to <paramref name="maxBytes"/> or one larger batch.
    /// </summary>
    /// <param name="earlier">The last result for this <paramref name="offset"/>, which saves the search.</param>
    [Rule("FETCH-WAIT-2")]
    internal LogExtent Measure(long offset, int maxBytes, long below, LogExtent? earlier)
    {
        var segment = _segments[IndexOf(offset)];
        if (below > segment.NextOffset) return new(segment, 0, 0, below, int.MaxValue);
        if (earlier is not { FirstBatchBytes: > 0 } start || start.Segment != segment)
        {
            var position = PositionOf(segment, offset);
            start = new(segment, position, position < segment.Size ? SizeAt(segment, position) : 0, offset, 0);
        }
        return Extended(start, maxBytes, below, PositionOf(segment, below));
    }

    /// <summary>Like <see cref="Measure"/>, but returns null if that needs the disk. It seldom does, since a high
    /// watermark is where the log or a follower's read has ended.</summary>
    internal LogExtent? TryExtend(LogExtent earlier, int maxBytes, long below) =>
        earlier.Below == below ? earlier
        : earlier.Segment == Active && KnownPositionOf(Active, below) is { } end
            ? Extended(earlier, maxBytes, below, end)
            : null;

    private static LogExtent Extended(LogExtent start, int maxBytes, long below, int end) => start with
    {
        Below = below,
        Bytes = Math.Clamp(end - start.Position, 0, Math.Max(maxBytes, start.FirstBatchBytes)),
    };

    private int? KnownPositionOf(Segment segment, long offset) => offset == segment.NextOffset ? segment.Size
        : _cursors.TryFind(segment, offset, out var position) ? position : null;

    private int PositionOf(Segment segment, long offset)
    {
        if (KnownPositionOf(segment, offset) is { } known) return known;
        var (position, first, _) = segment.Find(offset);
        if (first == offset) _cursors.Remember(segment, offset, position);      // for the other waiting fetches
        return position;
    }
}
