using Reference.Hosting;

namespace Reference.Wire.Traces;

/// <summary>Reads the frames of a trace file, and verifies their checksums.</summary>
internal sealed class TraceFrames
{
    private readonly Stream _trace;
    private readonly long _length;
    private byte[] _buffer = [];
    private long _position;
    private uint _checksum;

    /// <summary>Prepares to read a trace from its start, up to the given number of bytes.</summary>
    /// <exception cref="InvalidDataException">The stream doesn't contain a trace.</exception>
    public TraceFrames(Stream trace, long length)
    {
        (_trace, _length) = (trace, Math.Min(length, trace.Length));
        Span<byte> magic = stackalloc byte[TraceFormat.Magic.Length];
        _position = trace.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        Format = TraceFormat.Of(magic);
    }

    public int Format { get; }

    /// <summary>The number of bytes after the last frame that was read.</summary>
    public long RemainingBytes => _length - _position;

    /// <summary>Reads the content of the next frame, which stays valid until the next call. Returns false if no
    /// complete frame is left.</summary>
    /// <exception cref="InvalidDataException">The frame is damaged.</exception>
    public bool TryRead(out Memory<byte> content)
    {
        content = default;
        Span<byte> header = stackalloc byte[TraceFormat.HeaderBytes];
        if (RemainingBytes < header.Length) return false;
        _trace.ReadExactly(header);
        if (!TraceFormat.TryReadHeader(header, out var length, out var checksum)) throw Damaged();
        if (RemainingBytes - header.Length < length) return false;

        if (_buffer.Length < length) _buffer = new byte[length];
        content = _buffer.AsMemory(0, length);
        _trace.ReadExactly(content.Span);
        _checksum = Crc32C.Of(_checksum, content.Span);
        if (_checksum != checksum) throw Damaged();
        _position += header.Length + length;
        return true;
    }

    private InvalidDataException Damaged() => new($"the file is damaged in the frame that begins at byte {_position}");
}
