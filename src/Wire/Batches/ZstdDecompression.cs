using System.Buffers;
using System.Collections.Concurrent;
using ZstdSharp;

namespace Reference.Wire.Batches;

/// <summary>Decompresses records that consist of one or several Zstandard frames.</summary>
/// <remarks>Most batches are small, and are decompressed at once. For a batch of 10 KB, this takes a third of the time
/// that the same batch needs piece by piece.</remarks>
public sealed class ZstdDecompression : Decompression
{
    /// <summary>A batch is decompressed in a single pass if its decompressed size is at most this number of
    /// bytes.</summary>
    private const int OnePassBytes = 1024 * 1024;

    // Decompressors are reused: a new one needs about 100 KB, and more time than a small batch takes to read.
    private static readonly ConcurrentBag<Decompressor> Idle = [];

    private readonly Decompressor _codec;
    private readonly int _nextBytes;
    private ReadOnlyMemory<byte> _rest;

    public ZstdDecompression(ReadOnlyMemory<byte> records, long maxBytes) : base(maxBytes)
    {
        var most = MostBytes(records.Span);
        IsOnePass = most <= OnePassBytes;
        (_rest, _nextBytes) = (records, IsOnePass ? (int)most : PieceBytes);
        _codec = Idle.TryTake(out var idle) ? idle : new();
    }

    /// <summary>Whether the batch is decompressed in a single pass instead of piece by piece.</summary>
    private bool IsOnePass { get; }

    protected override int NextBytes() => _nextBytes;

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
        _codec.UnwrapStream(default, to, out _, out var last);
        return last;
    }

    /// <summary>Returns the largest size that the records can have after decompression. The codec calculates this size
    /// from the headers of frames and blocks.</summary>
    private static ulong MostBytes(ReadOnlySpan<byte> records)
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
