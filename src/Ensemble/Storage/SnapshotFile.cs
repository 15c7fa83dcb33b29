using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Wire.Peers;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>A file that contains a snapshot of all znodes and sessions. It is named <c>snapshot.ZXID</c>, after the
/// last transaction in the snapshot.</summary>
/// <remarks>The format has big-endian numbers: <c>RFZSNP</c>, version int16 (1), zxid int64, content, content length
/// int64, CRC-32C of everything before. Once the members have changed, the version is 2, and the content begins with
/// their length, an int32, and the members. The file gets its final name only when it is complete and on
/// disk.</remarks>
public sealed class SnapshotFile : IDisposable
{
    private const int Header = 16, Footer = 12, PartBytes = 1 << 20, VersionAt = 7, WithMembers = 2;

    private readonly IDisk _disk;
    private readonly IFile _file;
    private readonly string _name;
    private long _length;
    private uint _checksum;

    private SnapshotFile(IDisk disk, Zxid zxid, string suffix, MemberConfig? members)
    {
        (_disk, _name) = (disk, NameOf(zxid));
        Temporary = _name + suffix;
        _file = disk.Open(Temporary, create: true);
        _file.SetLength(0);
        Span<byte> header = stackalloc byte[Header];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt64BigEndian(header[8..], zxid.Value);
        if (members is not null) header[VersionAt] = WithMembers;
        Put(header);
        if (members is null) return;
        var packed = MemberConfigCodec.Pack(members);
        BinaryPrimitives.WriteInt32BigEndian(header, packed.Length);
        Put([.. header[..sizeof(int)], .. packed]);
    }

    /// <summary>The temporary path of the file. <see cref="Publish"/> gives the file its final name.</summary>
    public string Temporary { get; }

    private static ReadOnlySpan<byte> Magic => "RFZSNP\0\u0001"u8;

    /// <summary>Returns the path of the snapshot that contains all transactions up to a given zxid.</summary>
    public static string NameOf(Zxid zxid) => $"{StorageNames.Folder}/snapshot.{zxid.Value:x}";

    /// <summary>Creates a file for a snapshot of this server's own state.</summary>
    public static SnapshotFile Begin(IDisk disk, Zxid zxid) => Begin(disk, zxid, null);

    internal static SnapshotFile Begin(IDisk disk, Zxid zxid, MemberConfig? members) =>
        new(disk, zxid, StorageNames.Temporary, members);

    /// <summary>Creates a temporary file for a snapshot that the leader sends. The file's name has a special suffix,
    /// because this server may be writing its own snapshot at the same time.</summary>
    public static SnapshotFile BeginInstall(IDisk disk, Zxid zxid) => BeginInstall(disk, zxid, null);

    internal static SnapshotFile BeginInstall(IDisk disk, Zxid zxid, MemberConfig? members) =>
        new(disk, zxid, ".install" + StorageNames.Temporary, members);

    public void Write(ReadOnlySpan<byte> part) => Put(part);

    /// <summary>Waits until the parts so far are on disk.</summary>
    internal async Task FlushAsync() => await _file.FlushAsync().ConfigureAwait(false);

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

    /// <summary>Deletes the unfinished file.</summary>
    internal void Discard() => _disk.Delete(Temporary);

    /// <summary>Reads the content of the snapshot that contains all transactions up to a given zxid.</summary>
    /// <exception cref="CorruptFileException">The snapshot is damaged.</exception>
    public static ReadOnlyMemory<byte> Read(IDisk disk, Zxid zxid)
    {
        var bytes = new byte[Check(disk, zxid)];
        using var file = disk.Open(NameOf(zxid), create: false);
        file.Read(StartOfService(file), bytes);
        return bytes;
    }

    /// <summary>Checks a snapshot without keeping it in memory, and returns the length of its content.</summary>
    /// <exception cref="CorruptFileException">The snapshot is damaged.</exception>
    internal static long Check(IDisk disk, Zxid zxid)
    {
        var name = NameOf(zxid);
        using var file = disk.Open(name, create: false);
        var (header, footer, length) = (new byte[Header], new byte[Footer], file.Length - Header - Footer);
        file.Read(0, header);
        if (length < 0 || !header.AsSpan().StartsWith(Magic[..VersionAt]) || header[VersionAt] is 0 or > WithMembers)
            throw LogContent.Corrupt(disk, name, 0, "this file isn't a snapshot");
        file.Read(Header + length, footer);
        var checksum = Parts(file, Header).Aggregate(Crc32C.Of(header), (sum, part) => Crc32C.Of(sum, part.Span));
        if (BinaryPrimitives.ReadInt64BigEndian(footer) != length
            || BinaryPrimitives.ReadUInt32BigEndian(footer.AsSpan(8)) != Crc32C.Of(checksum, footer.AsSpan(0, 8)))
            throw LogContent.Corrupt(disk, name, Header, "the snapshot fails its checksum");
        if (BinaryPrimitives.ReadInt64BigEndian(header.AsSpan(8)) != zxid.Value)
            throw LogContent.Corrupt(disk, name, 8, "the snapshot's zxid differs from the one in its name");
        return Header + length - StartOfService(file);
    }

    /// <summary>Returns the members in a snapshot that has passed <see cref="Check"/>, if it has any.</summary>
    internal static MemberConfig? MembersOf(IDisk disk, Zxid zxid)
    {
        using var file = disk.Open(NameOf(zxid), create: false);
        var bytes = new byte[StartOfService(file)];
        file.Read(0, bytes);
        return bytes.Length == Header ? null : MemberConfigCodec.Unpack(bytes.AsMemory(Header + sizeof(int))).Members;
    }

    /// <summary>Reads the content of a snapshot that has passed <see cref="Check"/>. The memory of each part is reused
    /// for the next.</summary>
    internal static IEnumerable<ReadOnlyMemory<byte>> ReadParts(IDisk disk, Zxid zxid)
    {
        using var file = disk.Open(NameOf(zxid), create: false);
        foreach (var part in Parts(file, StartOfService(file))) yield return part;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static int StartOfService(IFile file)
    {
        Span<byte> start = stackalloc byte[Header + sizeof(int)];
        file.Read(0, start);
        return start[VersionAt] == WithMembers
            ? start.Length + BinaryPrimitives.ReadInt32BigEndian(start[Header..])
            : Header;
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Parts(IFile file, long start)
    {
        var end = file.Length - Footer;
        var buffer = new byte[Math.Min(PartBytes, end - start)];
        for (var at = start; at < end; at += buffer.Length)
            yield return buffer.AsMemory(0, file.Read(at, buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at))));
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        _file.Write(_length, bytes);
        _checksum = Crc32C.Of(_checksum, bytes);
        _length += bytes.Length;
    }
}
