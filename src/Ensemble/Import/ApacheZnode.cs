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

    /// <summary>No machine starts ZooKeeper sooner after its boot.</summary>
    private const long ShortestUptimeMs = 2000;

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

    /// <summary>Returns the time to live that <see cref="Owner"/> holds, given that no session has this id. Returns 0
    /// if it holds none.</summary>
    /// <remarks>Apache decides by settings that its files don't name. Version 3.5.3 marked a time to live like a
    /// session of server 128, and later ones like a session of server 255. Such a session may have ended and left its
    /// znode behind. But its id holds the machine's uptime times 65,536, which is large and seldom round.</remarks>
    /// <param name="hasServer255">Whether that server has opened a session which still exists.</param>
    public long TtlMs(bool hasServer255)
    {
        var (mark, ttlMs) = (Owner & ~Node.MaxTtlMs, Owner & Node.MaxTtlMs);
        if (mark is not (TtlMark or Node.ContainerOwner)) return 0;
        return (mark == TtlMark && !hasServer255) || ttlMs < ShortestUptimeMs << 16 || ttlMs % 100 == 0 ? ttlMs : 0;
    }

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
