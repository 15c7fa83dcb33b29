using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>A file that contains a snapshot of all znodes and sessions. It is named <c>snapshot.ZXID</c>, after the
/// last transaction in the snapshot.</summary>
/// <remarks>The format has big-endian numbers: <c>RFZSNP</c>, version int16 (1), zxid int64, content, content length
/// int64, CRC-32C of everything before. The file gets its final name only when it is complete and on disk.</remarks>
public sealed class SnapshotFile : IDisposable
{
    private const int Header = 16, Footer = 12;

    private readonly IDisk _disk;
    private readonly IFile _file;
    private readonly string _name;
    private long _length;
    private uint _checksum;

    private SnapshotFile(IDisk disk, Zxid zxid, string suffix)
    {
        (_disk, _name) = (disk, NameOf(zxid));
        Temporary = _name + suffix;
        _file = disk.Open(Temporary, create: true);
        _file.SetLength(0);
        Span<byte> header = stackalloc byte[Header];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt64BigEndian(header[8..], zxid.Value);
        Put(header);
    }

    /// <summary>The temporary path of the file. <see cref="Publish"/> gives the file its final name.</summary>
    public string Temporary { get; }

    private static ReadOnlySpan<byte> Magic => "RFZSNP\0\u0001"u8;

    /// <summary>Returns the path of the snapshot that contains all transactions up to a given zxid.</summary>
    public static string NameOf(Zxid zxid) => $"{StorageNames.Folder}/snapshot.{zxid.Value:x}";

    /// <summary>Creates a file for a snapshot of this server's own state.</summary>
    public static SnapshotFile Begin(IDisk disk, Zxid zxid) => new(disk, zxid, StorageNames.Temporary);

    /// <summary>Creates a temporary file for a snapshot that the leader sends. The file's name has a special suffix,
    /// because this server may be writing its own snapshot at the same time.</summary>
    public static SnapshotFile BeginInstall(IDisk disk, Zxid zxid) =>
        new(disk, zxid, ".install" + StorageNames.Temporary);

    public void Write(ReadOnlySpan<byte> part) => Put(part);

    /// <summary>Completes the snapshot, and waits until it is on disk. The file still has its temporary name.</summary>
    public async Task CompleteAsync()
    {
        var footer = new byte[Footer];
        BinaryPrimitives.WriteInt64BigEndian(footer, _length - Header);
        Put(footer.AsSpan(0, 8));
        BinaryPrimitives.WriteUInt32BigEndian(footer, _checksum);
        Put(footer.AsSpan(0, 4));
        await _file.FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Renames the finished snapshot file to its final name, and makes sure that the new name survives a
    /// crash.</summary>
    public void Publish()
    {
        _disk.Rename(Temporary, _name);
        _disk.FlushFolder(StorageNames.Folder);
    }

    /// <summary>Reads the content of the snapshot that contains all transactions up to a given zxid.</summary>
    /// <exception cref="CorruptFileException">The snapshot is damaged.</exception>
    public static ReadOnlyMemory<byte> Read(IDisk disk, Zxid zxid)
    {
        var name = NameOf(zxid);
        using var file = disk.Open(name, create: false);
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        if (bytes.Length < Header + Footer || !bytes.AsSpan().StartsWith(Magic))
            throw LogContent.Corrupt(disk, name, 0, "this file isn't a snapshot");
        var body = bytes.AsSpan(0, bytes.Length - 4);
        if (BinaryPrimitives.ReadInt64BigEndian(body[^8..]) != body.Length - Header - 8
            || BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(body.Length)) != Crc32C.Of(body))
            throw LogContent.Corrupt(disk, name, Header, "the snapshot fails its checksum");
        if (BinaryPrimitives.ReadInt64BigEndian(body[8..]) != zxid.Value)
            throw LogContent.Corrupt(disk, name, 8, "the snapshot's zxid differs from the one in its name");
        return bytes.AsMemory(Header, bytes.Length - Header - Footer);
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private void Put(ReadOnlySpan<byte> bytes)
    {
        _file.Write(_length, bytes);
        _checksum = Crc32C.Of(_checksum, bytes);
        _length += bytes.Length;
    }
}
