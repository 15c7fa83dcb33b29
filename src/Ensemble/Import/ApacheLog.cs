using System.Buffers.Binary;
using Reference.Hosting;

namespace Reference.Ensemble.Import;

/// <summary>Replays a transaction log of Apache ZooKeeper.</summary>
/// <remarks>After the header, each record has the checksum of its transaction as int64, the length int32, the
/// transaction, and the letter <c>B</c>. The rest of the file is zeros, which were written in advance.</remarks>
internal static class ApacheLog
{
    private const int RecordHeader = sizeof(long) + sizeof(int), ShortestTransaction = 32;
    private const byte EndMark = (byte)'B';

    /// <returns>Whether the file ends with a write that a crash has interrupted, and that nobody has
    /// acknowledged.</returns>
    /// <exception cref="CorruptFileException">The file is damaged, or doesn't continue the tree.</exception>
    public static bool Replay(string file, ApacheTree tree)
    {
        using var stream = File.OpenRead(file);
        long offset = 0;
        try
        {
            // A crash can come between the creation of a file and its header.
            var used = EndOfData(stream);
            if (used == 0) return false;
            stream.Position = 0;
            new JuteStream(stream).Header("ZKLG");
            while ((offset = stream.Position) < used)
            {
                if (ReadRecord(stream) is not { } transaction)
                    return IsInterrupted(stream, offset, used)
                        ? true
                        : throw new InvalidDataException("a record fails its checksum, or is cut off");
                tree.Replay(transaction);
            }
            return false;
        }
        catch (InvalidDataException e)
        {
            throw new CorruptFileException(file, offset, e.Message, ApacheFolder.Remedy);
        }
    }

    /// <summary>Returns the transaction of the next record, or null if there is no whole and valid record.</summary>
    private static byte[]? ReadRecord(Stream stream)
    {
        if (ReadHeader(stream) is not var (checksum, length) || length < ShortestTransaction) return null;
        if (checksum >> 32 != 0 || length >= stream.Length - stream.Position) return null;
        var transaction = new byte[length];
        stream.ReadExactly(transaction);
        return stream.ReadByte() == EndMark && Adler32.Of(Adler32.Start, transaction) == checksum ? transaction : null;
    }

    private static (long Checksum, int Length)? ReadHeader(Stream stream)
    {
        Span<byte> header = stackalloc byte[RecordHeader];
        if (stream.ReadAtLeast(header, RecordHeader, throwOnEndOfStream: false) < RecordHeader) return null;
        return (BinaryPrimitives.ReadInt64BigEndian(header), BinaryPrimitives.ReadInt32BigEndian(header[8..]));
    }

    /// <summary>An interrupted write ends in the file's zeros. So does a record with a damaged length, but that one
    /// swallows valid records or is one itself. A file that just stops was copied only in part.</summary>
    private static bool IsInterrupted(Stream stream, long offset, long used)
    {
        stream.Position = offset;
        if (ReadHeader(stream) is not var (checksum, length)) return false;
        var end = offset + RecordHeader + length + 1;
        if (length < 0 || end <= used || end > stream.Length) return false;

        var written = new byte[Math.Max(0, used - stream.Position)];
        stream.ReadExactly(written);
        var (sum, summed) = (Adler32.Start, 0);
        for (var at = 0; at < written.Length; at++)
        {
            if (written[at] != EndMark) continue;
            (sum, summed) = (Adler32.Of(sum, written.AsSpan(summed..at)), at);
            if (sum == checksum || ReadRecord(new MemoryStream(written, at + 1, written.Length - at - 1)) is not null)
                return false;
        }
        return true;
    }

    /// <summary>Returns the offset after the last byte that isn't zero.</summary>
    private static long EndOfData(Stream stream)
    {
        var buffer = new byte[64 * 1024];
        for (var end = stream.Length; end > 0; end -= buffer.Length)
        {
            var start = stream.Position = Math.Max(0, end - buffer.Length);
            var piece = buffer.AsSpan(0, (int)(end - start));
            stream.ReadExactly(piece);
            if (piece.LastIndexOfAnyExcept((byte)0) is >= 0 and var last) return start + last + 1;
        }
        return 0;
    }
}
