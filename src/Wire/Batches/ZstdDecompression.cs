using System.Buffers;
using System.Collections.Concurrent;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Reference.Wire.Batches;

/// <summary>Decompresses records that consist of one or several Zstandard frames.</summary>
/// <remarks>Most batches are small, and are decompressed in a single pass. For a batch of 10 KB, a single pass is three
/// times as fast as decompressing piece by piece.</remarks>
public sealed class ZstdDecompression : Decompression
{
    /// <summary>A batch is decompressed in a single pass if its decompressed size is at most this number of
    /// bytes.</summary>
    private const int OnePassBytes = 1024 * 1024;

    // Decompressors are reused: a new one needs about 100 KB, and more time than a small batch takes to read.
    private static readonly ConcurrentBag<Decompressor> Idle = [];

    private readonly Decompressor _codec;
    private readonly int _maxPieceBytes;
    private ReadOnlyMemory<byte> _rest;

    public ZstdDecompression(ReadOnlyMemory<byte> records, long maxBytes) : base(maxBytes)
    {
        var maxSize = MaxSizeOf(records.Span);
        IsOnePass = maxSize <= OnePassBytes;
        (_rest, _maxPieceBytes) = (records, IsOnePass ? (int)maxSize : PieceBytes);
        _codec = Idle.TryTake(out var idle) ? idle : new();
    }

    private bool IsOnePass { get; }

    /// <summary>Refuses a frame that asks for a window above 128 MiB. A single pass needs no window, but Java's
    /// consumers read piece by piece, and have this limit.</summary>
    internal static unsafe ZstdDecompression WithSmallWindows(ReadOnlyMemory<byte> records, long maxBytes)
    {
        const int singleSegmentBit = 0x20, largestWindow = (27 - 10) << 3;
        for (var rest = records.Span; !rest.IsEmpty;)
        {
            if (rest is [0x28, 0xB5, 0x2F, 0xFD, var flags, > largestWindow, ..] && (flags & singleSegmentBit) == 0)
                throw Malformed("a zstd frame asks for a window above 128 MiB");
            nuint length;
            fixed (byte* frame = rest) length = Methods.ZSTD_findFrameCompressedSize(frame, (nuint)rest.Length);
            if (length > (nuint)rest.Length) throw Malformed("they aren't whole zstd frames");
            rest = rest[(int)length..];
        }
        return new(records, maxBytes);
    }

    protected override int MaxPieceBytes() => _maxPieceBytes;

    protected override int Decompress(Span<byte> to) => IsOnePass ? DecompressAll(to) : DecompressPiece(to);

    protected override void Close()
    {
        if (Idle.Count >= Environment.ProcessorCount)
        {
            _codec.Dispose();
            return;
        }
        if (!IsOnePass) _codec.ResetStream();
        Idle.Add(_codec);
    }

    private int DecompressAll(Span<byte> to)
    {
        var all = _rest.Span;
        _rest = default;
        return all.IsEmpty ? 0 : InstalledZstd.TryDecompress(all, to) ?? _codec.Unwrap(all, to);
    }

    private int DecompressPiece(Span<byte> to)
    {
        while (!_rest.IsEmpty)
        {
            var status = _codec.UnwrapStream(_rest.Span, to, out var consumed, out var written);
            if (status == OperationStatus.InvalidData) throw Malformed("they aren't in zstd's format");
            _rest = _rest[consumed..];
            if (written > 0) return written;
            if (consumed == 0) throw Malformed("the zstd frame ends too early");
        }
        // bytes that the codec held back because `to` was full
        return _codec.UnwrapStream(default, to, out _, out var last) == OperationStatus.InvalidData
            ? throw Malformed("they aren't in zstd's format")
            : last;
    }

    /// <summary>Returns the largest size that the records can have after decompression. The codec calculates this size
    /// from the headers of frames and blocks.</summary>
    private static ulong MaxSizeOf(ReadOnlySpan<byte> records)
    {
        try
        {
            return Decompressor.GetDecompressedSize(records);
        }
        catch (ZstdException e)
        {
            throw Malformed(e.Message);
        }
    }
}
