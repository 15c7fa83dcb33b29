using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Reference.Coordination;

namespace Reference.Ensemble.Import;

/// <summary>A znode as Apache ZooKeeper stores it.</summary>
internal sealed class ApacheZnode
{
    /// <summary>The highest 24 bits of an owner that holds a time to live in the others.</summary>
    public const long TtlMark = -1L << 56;

    public byte[]? Data { get; set; }

    /// <summary>Null if the ACL came into use while the snapshot was written. The log then sets it.</summary>
    public AclList? Acl { get; set; }

    public long Czxid { get; init; }

    public long Mzxid { get; set; }

    public long CtimeMs { get; init; }

    public long MtimeMs { get; set; }

    public int Version { get; set; }

    /// <summary>The stored <c>cversion</c>, which unlike the one in a Stat counts only creations.</summary>
    public int Creations { get; set; }

    public int Aversion { get; set; }

    public long Owner { get; init; }

    public long Pzxid { get; set; }

    /// <summary>The time to live, if the owner is no session. ZooKeeper 3.5.3 marked it like a container.</summary>
    public long TtlMs => (Owner & ~Node.MaxTtlMs) is TtlMark or Node.ContainerOwner ? Owner & Node.MaxTtlMs : 0;

    /// <summary>Returns this znode's share in version 2 of the digest of a tree: the CRC-32 of its path, its data and
    /// its numbers. The root's path counts as empty.</summary>
    public uint Digest(string path, Encoding encoding)
    {
        Span<byte> numbers = stackalloc byte[6 * sizeof(long) + 3 * sizeof(int)];
        var rest = numbers;
        foreach (var number in (ReadOnlySpan<long>)[Czxid, Mzxid, Pzxid, CtimeMs, MtimeMs])
        {
            BinaryPrimitives.WriteInt64BigEndian(rest, number);
            rest = rest[sizeof(long)..];
        }
        foreach (var number in (ReadOnlySpan<int>)[Version, Creations, Aversion])
        {
            BinaryPrimitives.WriteInt32BigEndian(rest, number);
            rest = rest[sizeof(int)..];
        }
        BinaryPrimitives.WriteInt64BigEndian(rest, Owner);

        var crc = new Crc32();
        crc.Append(encoding.GetBytes(path == "/" ? "" : path));
        crc.Append(Data.AsSpan());
        crc.Append(numbers);
        return crc.GetCurrentHashAsUInt32();
    }
}
