using System.Diagnostics.CodeAnalysis;

namespace Reference.Coordination;

/// <summary>An immutable version of a znode. Each write to the znode creates a new version.</summary>
public sealed partial class Node : IFingerprinted
{
    /// <summary>The internal value of <see cref="EphemeralOwner"/> that marks a container znode. Responses to clients
    /// show 0 instead.</summary>
    public const long ContainerOwner = long.MinValue;

    /// <summary>The longest time to live that a znode can have, about 34 years.</summary>
    public const long MaxTtlMs = (1L << 40) - 1;

    // A TTL is stored in the field for the ephemeral owner, so that znodes need no extra field. The encoding leaves the
    // lowest bit clear. That bit is set in every session id that our servers create, so the two can't be confused.
    private const long TtlMark = -1L << 56, TtlBits = MaxTtlMs << 1;

    // A session imported from an Apache server with the id 255 can have an id that looks like an encoded TTL. As an
    // owner, such an id is stored with these bits set. A real id has them only after 34 years of uptime.
    private const long SessionMark = ~TtlBits & ~1L;

    private readonly ulong _dataHash;

    /// <summary>Creates a znode without children.</summary>
    public Node(
        Blob data, AclList acl, long czxid, long mzxid, long pzxid, long ctimeMs, long mtimeMs, int version,
        int aversion, int creations, long ephemeralOwner)
        : this(data, Fingerprint.Of(data), acl, czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, aversion, creations,
            ephemeralOwner, ChildMap.Empty)
    {
    }

    [SuppressMessage("Major Code Smell", "S107", Justification = "A znode has so many fields.")]
    internal Node(
        Blob data, ulong dataHash, AclList acl, long czxid, long mzxid, long pzxid, long ctimeMs, long mtimeMs,
        int version, int aversion, int creations, long ephemeralOwner, ChildMap childMap)
    {
        Data = data;
        _dataHash = dataHash;
        Acl = acl;
        Czxid = czxid;
        Mzxid = mzxid;
        Pzxid = pzxid;
        CtimeMs = ctimeMs;
        MtimeMs = mtimeMs;
        Version = version;
        Aversion = aversion;
        Creations = creations;
        EphemeralOwner = ephemeralOwner;
        ChildMap = childMap;
    }

    [NotInFingerprint("the hash of the data is computed once and stored with it")]
    public Blob Data { get; }

    public AclList Acl { get; }

    /// <summary>The zxid of the transaction that created the znode.</summary>
    public long Czxid { get; }

    /// <summary>The zxid of the last transaction that changed the znode's data.</summary>
    public long Mzxid { get; }

    /// <summary>The zxid of the last transaction that created or deleted a child of this znode.</summary>
    public long Pzxid { get; }

    /// <summary>The time when the znode was created, in milliseconds since 1970.</summary>
    public long CtimeMs { get; }

    /// <summary>The time when the znode last got new data, in milliseconds since 1970.</summary>
    public long MtimeMs { get; }

    /// <summary>The number of times that the znode's data has changed.</summary>
    public int Version { get; }

    /// <summary>The number of times that the znode's ACL has changed.</summary>
    public int Aversion { get; }

    /// <summary>The number of children that the znode has ever had, including deleted children. The name of the next
    /// sequential child ends in this number.</summary>
    public int Creations { get; }

    /// <summary>The id of the session that owns an ephemeral znode. The value is 0 for a persistent znode, and
    /// <see cref="ContainerOwner"/> for a container. It also encodes <see cref="TtlMs"/>.</summary>
    public long EphemeralOwner { get; }

    /// <summary>The names of the znode's children, in sorted order. Each call builds a new set, so use
    /// <see cref="Stat"/> if you need only the number of children.</summary>
    public ImmutableSortedSet<string> Children => ChildMap.ToImmutableSortedSet(StringComparer.Ordinal);

    [NotInFingerprint("each child is a znode of the tree, whose hash counts it with its path")]
    internal ChildMap ChildMap { get; }

    internal ulong DataHash => _dataHash;

    internal bool HasChildren => ChildMap.Count > 0;

    /// <summary>Whether the znode is ephemeral. An ephemeral znode is deleted when the session that created the znode
    /// ends.</summary>
    public bool IsEphemeral => EphemeralOwner is not (0 or ContainerOwner) && TtlMs == 0;

    /// <summary>Whether the leader deletes the znode after its last child is gone.</summary>
    public bool IsContainer => EphemeralOwner == ContainerOwner;

    /// <summary>The znode's TTL in milliseconds, or 0 if it has none. The leader deletes a TTL znode that has no
    /// children and whose data hasn't changed for this long.</summary>
    public long TtlMs => (EphemeralOwner & ~TtlBits) == TtlMark ? (EphemeralOwner & TtlBits) >> 1 : 0;

    /// <summary>The znode's metadata, such as its version and the size of its data.</summary>
    public Stat Stat =>
        new(Czxid, Mzxid, CtimeMs, MtimeMs, Version, 2 * Creations - ChildMap.Count, Aversion,
            IsEphemeral ? Session.Value : 0, Data.Length, ChildMap.Count, Pzxid);

    /// <summary>Returns the <see cref="EphemeralOwner"/> of a znode with this time to live.</summary>
    internal static long OwnerForTtl(long ttlMs) => TtlMark | ttlMs << 1;

    internal static long OwnerForSession(long id) => (id & ~TtlBits) == TtlMark ? id | SessionMark : id;

    /// <summary>The session that owns the znode, if it is ephemeral.</summary>
    internal SessionId Session =>
        new((EphemeralOwner & ~TtlBits) == SessionMark ? TtlMark | (EphemeralOwner & TtlBits) : EphemeralOwner);

    internal Node WithData(Blob data, int version, long zxid, long wallMs) =>
        new(data, Fingerprint.Of(data), Acl, Czxid, zxid, Pzxid, CtimeMs, wallMs, version, Aversion, Creations,
            EphemeralOwner, ChildMap);

    internal Node WithAcl(AclList acl, int aversion) =>
        new(Data, _dataHash, acl, Czxid, Mzxid, Pzxid, CtimeMs, MtimeMs, Version, aversion, Creations, EphemeralOwner,
            ChildMap);

    /// <summary>Returns a copy of this znode with one more child, and counts the creation in
    /// <c>Creations</c>.</summary>
    internal Node WithChild(ReadOnlySpan<char> name, Node child, Layout layout) =>
        new(Data, _dataHash, Acl, Czxid, Mzxid, child.Czxid, CtimeMs, MtimeMs, Version, Aversion, Creations + 1,
            EphemeralOwner, ChildMap.With(name, child, layout));

    internal Node WithoutChild(ReadOnlySpan<char> name, long zxid, Layout layout) =>
        new(Data, _dataHash, Acl, Czxid, Mzxid, zxid, CtimeMs, MtimeMs, Version, Aversion, Creations, EphemeralOwner,
            ChildMap.Without(name, layout));

    /// <summary>Returns a copy of this znode with the given children. Nothing else changes, not even the zxids or the
    /// count of created children.</summary>
    internal Node WithChildren(ChildMap children) => children == ChildMap
        ? this
        : new(Data, _dataHash, Acl, Czxid, Mzxid, Pzxid, CtimeMs, MtimeMs, Version, Aversion, Creations, EphemeralOwner,
            children);
}
