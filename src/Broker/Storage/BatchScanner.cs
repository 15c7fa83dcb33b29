using System.Buffers;
using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Reads the headers of a segment's batches, one after the other. The scanner needs only a buffer of fixed
/// size, even for large or damaged batches.</summary>
/// <remarks>The properties contain the header fields of the current batch. The scanner doesn't read single
/// records.</remarks>
public sealed class BatchScanner(Segment segment, int position) : IDisposable
{
    private const int WindowSize = 256 * 1024, FirstReadBytes = 16 * 1024;

    private readonly long _end = segment.Length;
    private readonly byte[] _window = ArrayPool<byte>.Shared.Rent(WindowSize);
    private int _windowStart, _windowLength;
    private long _expected = segment.BaseOffset;        // the end of the previous batch

    /// <summary>The position of the current batch in the file. When no valid batch is left, the position is at the end
    /// of the file, or where corrupt data begins.</summary>
    public int Position { get; private set; } = position;

    public int Size { get; private set; }
    public long BaseOffset { get; private set; }
    public long LastOffset { get; private set; }
    public int LeaderEpoch { get; private set; }
    public long MaxTimestamp { get; private set; }
    public ProducerBatch Producer { get; private set; }
    internal bool IsControl { get; private set; }

    /// <summary>Describes the damage that the scanner has found in the file, or null if it has found none.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether the file ends in the middle of a batch.</summary>
    public bool IsCutShort { get; private set; }

    /// <summary>How many offsets are missing before the current batch.</summary>
    internal long Gap => BaseOffset - _expected;

    /// <summary>Whether the fault lies with the previous batch, whose base offset is too high.</summary>
    internal bool FollowsMisplacedBatch { get; private set; }

    /// <summary>Whether the next header would consist of zeros, as in a preallocated file.</summary>
    internal bool IsAtZeros => !IsCutShort
        && !BytesAt(Position, RecordBatch.HeaderSize)[..RecordBatch.HeaderSize].ContainsAnyExcept((byte)0);

    /// <summary>Whether a batch only seems cut short, since the rest of the file has its checksum.</summary>
    internal bool HasWrongLength => IsCutShort && _end - Position >= RecordBatch.HeaderSize
        && new RecordBatch(BytesAt(Position, RecordBatch.HeaderSize)).Crc
            == CrcOf(Position + RecordBatch.AttributesAt, (int)_end);

    /// <summary>Starts near an offset, so that only batches below it are skipped. An index entry counts only if the
    /// log confirms it.</summary>
    [Rule("LOG-READ-6")]
    internal static BatchScanner Near(Segment segment, long offset)
    {
        var scanner = new BatchScanner(segment, 0);
        var at = segment.OffsetIndex.EntryUpTo(offset);
        // Kafka's followers index several batches at once, so their entries needn't match exactly.
        if (at >= 0 && !scanner.TryStartAt(at, offset, exactly: true) && at > 0)
            scanner.TryStartAt(at - 1, offset - 1, exactly: false);
        return scanner;
    }

    /// <summary>Verifies the batch at a position, before which the log ends at <paramref name="expected"/>.</summary>
    internal static void Verify(Segment segment, int position, long expected)
    {
        using var scanner = new BatchScanner(segment, position) { _expected = expected };
        scanner.MoveToIntact();
    }

    /// <summary>Moves to the next batch of a recovered segment. Returns false only at the segment's end.</summary>
    /// <exception cref="CorruptFileException">The batch is damaged or missing.</exception>
    [Rule("LOG-READ-2"), Rule("LOG-READ-5")]
    internal bool MoveToIntact()
    {
        var hasMoved = MoveNext(verify: true);
        if (Position >= segment.Size) return false;
        if (!hasMoved) throw SegmentRecovery.Corrupt(segment, Position, Fault ?? SegmentRecovery.Shortened);
        if (Gap == 0) return true;
        var next = Position + Size < segment.Size
            ? BinaryPrimitives.ReadInt64BigEndian(BytesAt(Position + Size, sizeof(long)))
            : segment.NextOffset;
        return LastOffset < next ? true : throw SegmentRecovery.Corrupt(segment, Position,
            $"a batch between the offsets {_expected} and {next} can't have the offsets {BaseOffset} to {LastOffset}");
    }

    /// <summary>Moves to the next batch. Returns false at the end of the file or if the next batch is
    /// damaged.</summary>
    /// <param name="verify">Whether to verify the checksum of the batch.</param>
    public bool MoveNext(bool verify)
    {
        var earlierGap = Size > 0 ? Gap : 0;
        if (Size > 0) _expected = LastOffset + 1;
        Position += Size;
        Size = 0;
        if (Position == _end) return false;
        Fault = ReadAt(Position, verify);
        if (Fault is not null || !verify || Gap >= 0) return Fault is null;
        // The checksum doesn't cover the offset.
        Fault = $"offset {BaseOffset} again, after offset {_expected - 1}";
        FollowsMisplacedBatch = -Gap <= earlierGap;
        return false;
    }

    /// <summary>Returns the producer or marker of the current, verified batch, or null if it has neither.</summary>
    internal ProducerBatch? ReadProducer() => Producer.ProducerId < 0 ? null
        : IsControl ? ControlBatch.MarkerOf(new(BytesAt(Position, Math.Min(Size, WindowSize))))
        : Producer;

    /// <summary>Returns whether the rest of the file contains an undamaged batch whose base offset is at least
    /// <c>offset</c>. The search starts one byte after the current position.</summary>
    public bool HasLaterBatch(long offset)
    {
        for (var at = Position + 1; at <= _end - RecordBatch.HeaderSize; at++)
        {
            var header = BytesAt(at, RecordBatch.HeaderSize);
            if (header[RecordBatch.MagicAt] != RecordBatch.CurrentMagic)
            {
                var next = header[RecordBatch.MagicAt..].IndexOf((byte)RecordBatch.CurrentMagic);
                at += (next < 0 ? header.Length - RecordBatch.MagicAt : next) - 1;
                continue;
            }
            var baseOffset = BinaryPrimitives.ReadInt64BigEndian(header);
            var isInRange = baseOffset >= offset && baseOffset - segment.BaseOffset <= int.MaxValue;
            if (isInRange && ReadAt(at, verify: true) is null) return true;
        }
        return false;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_window);

    private bool TryStartAt(int entry, long upTo, bool exactly)
    {
        var (offset, at) = segment.OffsetIndex.At(entry);
        var fits = at > 0 && ReadAt(at, verify: !exactly) is null
            && (exactly ? LastOffset == offset : LastOffset <= upTo);
        if (fits) (Position, _expected) = (at, BaseOffset);
        (Size, IsCutShort) = (0, false);
        return fits;
    }

    private string? ReadAt(int position, bool verify)
    {
        IsCutShort = _end - position < RecordBatch.HeaderSize;
        if (IsCutShort) return "the file ends inside a batch header";
        var batch = new RecordBatch(BytesAt(position, RecordBatch.HeaderSize));
        if (batch.Magic != RecordBatch.CurrentMagic) return $"the batch has format {batch.Magic}, not 2";
        long size = (long)RecordBatch.LengthEnd
            + BinaryPrimitives.ReadInt32BigEndian(batch.Bytes[RecordBatch.LengthAt..]);
        if (size < RecordBatch.HeaderSize) return $"the batch can't have a length of {size} bytes";
        IsCutShort = size > _end - position;
        if (IsCutShort) return "the file ends inside a batch";
        if (batch.LastOffsetDelta < 0 || batch.BaseOffset < segment.BaseOffset)
            return $"the batch can't have the offsets {batch.BaseOffset} to {batch.LastOffset}";
        (Size, BaseOffset, LastOffset, LeaderEpoch, MaxTimestamp) =
            ((int)size, batch.BaseOffset, batch.LastOffset, batch.LeaderEpoch, batch.MaxTimestamp);
        (Producer, IsControl) = (batch.Producer, batch.IsControl);
        var crc = batch.Crc;
        return verify && crc != CrcOf(position + RecordBatch.AttributesAt, position + (int)size)
            ? "the batch has a wrong checksum"
            : null;
    }

    private uint CrcOf(int from, int to)
    {
        uint sum = 0;
        while (from < to)
        {
            var part = BytesAt(from, 1);
            part = part[..Math.Min(part.Length, to - from)];
            sum = Crc32C.Of(sum, part);
            from += part.Length;
        }
        return sum;
    }

    /// <summary>Returns the bytes from the given position in the file. The result contains at least the requested
    /// number of bytes.</summary>
    private ReadOnlySpan<byte> BytesAt(int position, int minBytes)
    {
        if (position < _windowStart || position + minBytes > _windowStart + _windowLength)
        {
            var wanted = _windowLength == 0 ? FirstReadBytes : WindowSize;      // A search rarely needs more.
            _windowStart = position;
            _windowLength = segment.Log.Read(position, _window.AsSpan(0, wanted));
            if (_windowLength < minBytes)
                throw new EndOfStreamException($"{segment.FullPath} became shorter while it was read");
        }
        return _window.AsSpan(position - _windowStart, _windowStart + _windowLength - position);
    }
}
