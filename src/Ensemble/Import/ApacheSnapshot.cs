using System.Buffers.Binary;
using System.IO.Compression;
using Reference.Coordination;
using Reference.Wire.Batches;

namespace Reference.Ensemble.Import;

/// <summary>Reads a snapshot of Apache ZooKeeper, which may be compressed with gzip or Snappy.</summary>
/// <remarks>After the header come the sessions, the numbered ACLs, and the znodes up to the path <c>/</c>, since the
/// root's own path is empty. Then comes a seal: the checksum of all bytes before it as int64, and the text <c>/</c>.
/// Version 3.6 adds a digest with a second seal, and version 3.9 the last zxid with a third.</remarks>
internal static class ApacheSnapshot
{
    private const long OpenAcl = -1;
    private const int SealBytes = 13, DigestBytes = 20, ZxidBytes = 8;

    /// <exception cref="InvalidDataException">The file is incomplete or damaged.</exception>
    public static ApacheTree Read(string file, long zxid)
    {
        using var stream = Open(file);
        var (fields, tree) = (new JuteStream(stream), new ApacheTree { Zxid = zxid });
        fields.Header("ZKSN");
        foreach (var (id, timeoutMs) in fields.List(() => (fields.Long(), fields.Int()))) tree.Sessions[id] = timeoutMs;
        Dictionary<long, AclList> acls = new() { [OpenAcl] = AclList.Open };
        foreach (var (number, acl) in fields.List(() => (fields.Long(), fields.Acl()))) acls[number] = acl;
        while (fields.Text() is var path and not "/")
            tree.Put(path == "" ? "/" : path, new()
            {
                Data = fields.Bytes(),
                Acl = acls.GetValueOrDefault(fields.Long()),
                Czxid = fields.Long(),
                Mzxid = fields.Long(),
                CtimeMs = fields.Long(),
                MtimeMs = fields.Long(),
                Version = fields.Int(),
                Creations = fields.Int(),
                Aversion = fields.Int(),
                Owner = fields.Long(),
                Pzxid = fields.Long(),
            });
        var checksum = fields.Checksum;
        if (fields.Long() != checksum || fields.Text() != "/") throw new InvalidDataException("it fails its checksum");
        ReadEnding(stream, fields.Checksum, tree);
        return tree;
    }

    /// <summary>Reads the optional parts, which only their lengths tell apart.</summary>
    private static void ReadEnding(Stream stream, uint checksum, ApacheTree tree)
    {
        Span<byte> rest = new byte[DigestBytes + ZxidBytes + 2 * SealBytes + 1];
        rest = rest[..stream.ReadAtLeast(rest, rest.Length, throwOnEndOfStream: false)];
        while (!rest.IsEmpty)
        {
            var length = rest.Length >= DigestBytes + SealBytes ? DigestBytes : ZxidBytes;
            if (rest.Length < length + SealBytes
                || BinaryPrimitives.ReadInt64BigEndian(rest[length..]) != Adler32.Of(checksum, rest[..length]))
                throw new InvalidDataException("its end fails its checksum");
            var fields = new JuteStream(new MemoryStream(rest.ToArray()));
            if (length == DigestBytes) tree.NoteDigest(fields.Long(), fields.Int(), fields.Long());
            checksum = Adler32.Of(checksum, rest[..(length + SealBytes)]);
            rest = rest[(length + SealBytes)..];
        }
    }

    private static Stream Open(string file) => Path.GetExtension(file) switch
    {
        ".gz" => new BufferedStream(new GZipStream(File.OpenRead(file), CompressionMode.Decompress)),
        ".snappy" => FromSnappy(File.ReadAllBytes(file)),
        _ => File.OpenRead(file),
    };

    private static MemoryStream FromSnappy(byte[] compressed)
    {
        try
        {
            using var pieces = new SnappyDecompression(compressed, Array.MaxLength);
            var all = new MemoryStream();
            while (pieces.Next(unread: 0) is { IsEmpty: false } piece) all.Write(piece);
            all.Position = 0;
            return all;
        }
        catch (UnreadableRecordsException e)
        {
            throw new InvalidDataException("Snappy can't decompress it", e);
        }
    }
}
