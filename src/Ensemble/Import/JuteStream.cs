using System.Buffers.Binary;
using System.Text;
using Reference.Coordination;

namespace Reference.Ensemble.Import;

/// <summary>Reads the values of Apache ZooKeeper's files: big-endian numbers, and bytes after their int32 length, which
/// is −1 for null.</summary>
/// <remarks>Each method throws <see cref="InvalidDataException"/> if the bytes can't be such a value.</remarks>
internal sealed class JuteStream(Stream stream)
{
    private const int PieceBytes = 1 << 20;

    private readonly byte[] _number = new byte[sizeof(long)];

    public long Position { get; private set; }

    /// <summary>The checksum of all bytes so far.</summary>
    public uint Checksum { get; private set; } = Adler32.Start;

    public bool Bool() => Take(_number, 1)[0] != 0;

    public int Int() => BinaryPrimitives.ReadInt32BigEndian(Take(_number, sizeof(int)));

    public long Long() => BinaryPrimitives.ReadInt64BigEndian(Take(_number, sizeof(long)));

    public string Text() => Encoding.UTF8.GetString(Bytes() ?? throw new InvalidDataException("a text is null"));

    public byte[]? Bytes()
    {
        var length = Int();
        if (length == -1) return null;
        if (length < 0) throw new InvalidDataException($"a value has the length {length}");

        // The array grows with what the file really has, so a damaged length can't exhaust the memory.
        var bytes = new byte[Math.Min(length, PieceBytes)];
        Take(bytes, bytes.Length);
        while (bytes.Length < length)
        {
            var read = bytes.Length;
            Array.Resize(ref bytes, (int)Math.Min(length, 2L * read));
            Take(bytes.AsSpan(read), bytes.Length - read);
        }
        return bytes;
    }

    /// <summary>Reads a count and as many items. A null list is an empty one.</summary>
    public List<T> List<T>(Func<T> item)
    {
        List<T> items = [];
        for (var left = Int(); left > 0; left--) items.Add(item());
        return items;
    }

    public AclList Acl()
    {
        var acl = new AclList([.. List(() => new Acl((Permissions)Int(), Text(), Text()))]);
        return acl.Equals(AclList.Open) ? AclList.Open : acl;
    }

    /// <summary>Reads the header of a file: four letters, the version 2 as int32, and an unused int64.</summary>
    public void Header(string letters)
    {
        if (Encoding.ASCII.GetString(Take(_number, letters.Length)) != letters)
            throw new InvalidDataException($"it doesn't begin with {letters}, so Apache ZooKeeper hasn't written it");
        if (Int() is var version and not 2) throw new InvalidDataException($"its format {version} is unknown");
        Long();
    }

    private Span<byte> Take(Span<byte> buffer, int count)
    {
        buffer = buffer[..count];
        if (stream.ReadAtLeast(buffer, count, throwOnEndOfStream: false) < count)
            throw new InvalidDataException("it ends too early");
        (Position, Checksum) = (Position + count, Adler32.Of(Checksum, buffer));
        return buffer;
    }
}
