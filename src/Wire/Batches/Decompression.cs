using System.Buffers;

namespace Reference.Wire.Batches;

/// <summary>Decompresses the records of one batch piece by piece, which needs little memory.</summary>
/// <param name="maxBytes">The largest size that the records may have after decompression.</param>
public abstract class Decompression(long maxBytes) : IDisposable
{
    /// <summary>The number of bytes that are decompressed at a time, unless the codec prescribes another
    /// number.</summary>
    protected const int PieceBytes = 64 * 1024;

    private byte[] _piece = [];
    private int _length;
    private long _total;

    /// <summary>Starts to decompress records. The compressed bytes must not change until all records are
    /// decompressed.</summary>
    /// <exception cref="UnreadableRecordsException">The codec is unknown, or it can't read the records.</exception>
    public static Decompression Of(Compression codec, ReadOnlyMemory<byte> records, long maxBytes) => codec switch
    {
        Compression.Gzip => new GzipDecompression(records, maxBytes),
        Compression.Snappy => new SnappyDecompression(records, maxBytes),
        Compression.Lz4 => new Lz4Decompression(records, maxBytes),
        Compression.Zstd => new ZstdDecompression(records, maxBytes),
        _ => throw new UnreadableRecordsException(BatchFault.UnsupportedCompressionType, -1,
            $"compression codec {(short)codec} is unknown"),
    };

    /// <summary>Starts to decompress a producer's records. Unlike <see cref="Of"/>, which reads whatever a log may
    /// hold, this refuses each frame that the consumers of Java or librdkafka can't read.</summary>
    /// <inheritdoc cref="Of"/>
    [Rule("LOG-BATCH-6")]
    internal static Decompression Strict(Compression codec, ReadOnlyMemory<byte> records, long maxBytes) => codec switch
    {
        Compression.Gzip => new GzipMember(records, maxBytes),
        Compression.Snappy => new SnappyDecompression(records, maxBytes) { IsStrict = true },
        Compression.Lz4 => new Lz4Decompression(records, maxBytes, isStrict: true),
        Compression.Zstd => ZstdDecompression.WithSmallWindows(records, maxBytes),
        _ => Of(codec, records, maxBytes),
    };

    /// <summary>Decompresses all records of a batch at once.</summary>
    /// <exception cref="UnreadableRecordsException">The records can't be decompressed, or have more than
    /// <paramref name="maxBytes"/> bytes after decompression.</exception>
    public static byte[] All(RecordBatch batch, int maxBytes) => batch.Compression == Compression.None
        ? batch.Records.ToArray()
        : All(batch.Compression, batch.Records.ToArray(), maxBytes);

    internal static byte[] All(Compression codec, ReadOnlyMemory<byte> compressed, int maxBytes)
    {
        using var pieces = Of(codec, compressed, maxBytes);
        var all = new ArrayBufferWriter<byte>();
        while (pieces.Next(unread: 0) is { Length: > 0 } piece)
        {
            piece.CopyTo(all.GetSpan(piece.Length));
            all.Advance(piece.Length);
        }
        return all.WrittenSpan.ToArray();
    }

    /// <summary>Decompresses the next piece of a batch. The result starts with the last <c>unread</c> bytes of the
    /// previous piece, because a record can span two pieces.</summary>
    /// <remarks>After the last piece, the result contains only the unread bytes.</remarks>
    /// <exception cref="UnreadableRecordsException">The records can't be decompressed, or become larger than
    /// allowed.</exception>
    public ReadOnlySpan<byte> Next(int unread)
    {
        try
        {
            MakeRoom(unread, MaxPieceBytes());
            var read = Decompress(_piece.AsSpan(unread));
            _total += read;
            _length = unread + read;
        }
        catch (Exception e) when (e is not (UnreadableRecordsException or OutOfMemoryException))
        {
            throw Malformed(e.Message);     // each codec throws its own exceptions for malformed bytes
        }
        if (_total > maxBytes) throw TooLarge();
        return _piece.AsSpan(0, _length);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Release(_piece);
        _piece = [];
        Close();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the largest number of bytes that the next step of decompression can produce.</summary>
    protected virtual int MaxPieceBytes() => PieceBytes;

    /// <summary>Decompresses the next piece of the records into a buffer. Returns the number of bytes, or 0 at the
    /// end.</summary>
    protected abstract int Decompress(Span<byte> to);

    /// <summary>Releases the codec's buffers and streams.</summary>
    protected virtual void Close()
    {
    }

    /// <summary>Creates the error for bytes that the codec can't read.</summary>
    protected static UnreadableRecordsException Malformed(string why) =>
        new(BatchFault.InvalidRecord, -1, $"the records can't be decompressed: {why}");

    /// <summary>Creates the error for records that are too large after decompression. Some producers send smaller
    /// batches after they receive this error.</summary>
    protected UnreadableRecordsException TooLarge() =>
        new(BatchFault.MessageTooLarge, -1, $"the records have more than {maxBytes} bytes after decompression");

    private void MakeRoom(int unread, int pieceBytes)
    {
        var rest = _piece.AsSpan(_length - unread, unread);
        if (_piece.Length >= unread + pieceBytes)
        {
            rest.CopyTo(_piece);
            return;
        }
        var larger = ArrayPool<byte>.Shared.Rent(unread + pieceBytes);
        rest.CopyTo(larger);
        Release(_piece);
        _piece = larger;
    }

    private static void Release(byte[] piece)
    {
        if (piece.Length > 0) ArrayPool<byte>.Shared.Return(piece);
    }
}
