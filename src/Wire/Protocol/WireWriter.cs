using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Reference.Hosting;

namespace Reference.Wire.Protocol;

/// <summary>Writes one or several frames of Kafka's protocol. Large record batches aren't copied into the writer's
/// buffer.</summary>
/// <remarks><see cref="WireReader"/> describes the bytes. A writer isn't thread-safe.</remarks>
public sealed class WireWriter : IDisposable
{
    /// <summary>Record batches of up to this many bytes are copied into the writer's buffer. Copying them costs less
    /// than sending them with a separate write.</summary>
    private const int MaxCopyBytes = 4096;

    /// <summary>If the writer's buffer is larger than this number of bytes, <see cref="Clear"/> replaces it with a
    /// small buffer.</summary>
    private const int MaxKeptBytes = 256 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(1024);
    private int _length;
    private int _frameStart;
    private readonly List<(int At, Records Records)> _slices = [];
    private long _sliceBytes;
    private long _frameSliceBytes;

    /// <summary>The total number of bytes to send. This includes large record batches, which the writer references
    /// instead of copying.</summary>
    public long Length => _length + _sliceBytes;

    /// <summary>The number of bytes in the writer's buffer. Large record batches aren't included, because the writer
    /// doesn't copy them.</summary>
    public int BufferedBytes => _length;

    /// <summary>Begins a frame and leaves room for its length.</summary>
    public void BeginFrame()
    {
        _frameStart = _length;
        _frameSliceBytes = _sliceBytes;
        Int32(0);
    }

    /// <summary>Ends the frame and writes its length at the beginning.</summary>
    public void EndFrame() =>
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(_frameStart),
            checked((int)(_length - _frameStart - 4 + _sliceBytes - _frameSliceBytes)));

    /// <summary>Removes the frame that <see cref="BeginFrame"/> started last.</summary>
    public void DropFrame()
    {
        _slices.RemoveAll(slice => slice.At > _frameStart);
        _length = _frameStart;
        _sliceBytes = _frameSliceBytes;
    }

    public void Boolean(bool value) => Reserve(1)[0] = value ? (byte)1 : (byte)0;

    public void Int8(sbyte value) => Reserve(1)[0] = (byte)value;

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(Reserve(2), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(Reserve(4), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(Reserve(8), value);

    public void Uuid(Guid value) => value.TryWriteBytes(Reserve(16), bigEndian: true, out _);

    /// <summary>Writes a number in one to five bytes. Each byte holds seven bits, the lowest bits first.</summary>
    public void UnsignedVarint(uint value)
    {
        for (; value >= 0x80; value >>= 7) Reserve(1)[0] = (byte)(value | 0x80);
        Reserve(1)[0] = (byte)value;
    }

    public void String(string? value, bool compact)
    {
        var bytes = value is null ? -1 : Encoding.UTF8.GetByteCount(value);
        if (compact) UnsignedVarint((uint)(bytes + 1));
        else Int16(checked((short)bytes));
        if (bytes > 0) Encoding.UTF8.GetBytes(value, Reserve(bytes));
    }

    /// <summary>Writes the number of elements of an array, or −1 for null.</summary>
    public void Count(int count, bool compact)
    {
        if (compact) UnsignedVarint((uint)(count + 1));
        else Int32(count);
    }

    /// <summary>Writes a field that contains record batches. The field can be null. Large batches aren't copied into
    /// the writer's buffer.</summary>
    public void Records(Records records, bool compact)
    {
        Count(records.IsNull ? -1 : records.Length, compact);
        if (records.Length == 0) return;
        if (records.File is null && records.Length <= MaxCopyBytes) records.Memory.Span.CopyTo(Reserve(records.Length));
        else if (records.File is { } file && records.Length <= MaxCopyBytes)
            ReadInto(file, records.FileOffset, Reserve(records.Length));
        else
        {
            _slices.Add((_length, records));
            _sliceBytes += records.Length;
        }
    }

    /// <summary>Writes bytes without their length.</summary>
    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Reserve(bytes.Length));

    /// <summary>Returns the written bytes as a sequence of chunks. Large record batches are chunks of their own,
    /// because the writer doesn't copy them into its buffer.</summary>
    public IEnumerable<Records> Parts()
    {
        var from = 0;
        foreach (var (at, records) in _slices)
        {
            if (at > from) yield return new(_buffer.AsMemory(from..at));
            yield return records;
            from = at;
        }
        if (_length > from) yield return new(_buffer.AsMemory(from.._length));
    }

    /// <summary>Copies everything that was written into one array. Only tests and small messages should need this
    /// copy.</summary>
    public byte[] ToArray()
    {
        var all = new byte[Length];
        var at = 0;
        foreach (var part in Parts())
        {
            if (part.File is { } file) ReadInto(file, part.FileOffset, all.AsSpan(at, part.Length));
            else part.Memory.Span.CopyTo(all.AsSpan(at));
            at += part.Length;
        }
        return all;
    }

    /// <summary>Removes all frames, so that the writer can be used again.</summary>
    public void Clear()
    {
        _slices.Clear();
        _length = 0;
        _sliceBytes = 0;
        if (_buffer.Length <= MaxKeptBytes) return;
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = ArrayPool<byte>.Shared.Rent(1024);
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _length = 0;
        _slices.Clear();
    }

    /// <summary>Fills a buffer with bytes of a file. Throws if the file ends too early.</summary>
    internal static void ReadInto(IFile file, long offset, Span<byte> into)
    {
        var read = file.Read(offset, into);
        if (read != into.Length)
            throw new EndOfStreamException($"{file.Path} ends at byte {offset + read}, "
                + $"{into.Length - read} bytes before the end of the records to send");
    }

    private Span<byte> Reserve(int bytes)
    {
        if (_buffer.Length - _length < bytes) Grow(bytes);
        _length += bytes;
        return _buffer.AsSpan(_length - bytes, bytes);
    }

    private void Grow(int bytes)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(checked(_length + bytes), _buffer.Length * 2));
        _buffer.AsSpan(.._length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
    }
}
