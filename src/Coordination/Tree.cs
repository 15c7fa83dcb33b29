namespace Reference.Coordination;

/// <summary>All znodes, by their paths. A tree never changes: a write creates a new tree, which shares most of its
/// memory with the old tree.</summary>
/// <remarks>Each znode holds its children, so a change copies the znode's ancestors, in O(log n) steps for each. Paths
/// are compared ordinally. The methods check no versions or permissions, because the leader has already checked the
/// request.</remarks>
public sealed partial class Tree : IFingerprinted
{
    /// <summary>A tree with more znodes than this saves memory by packing them (see <see cref="Pack"/>). A smaller tree
    /// leaves them unpacked, which is faster.</summary>
    private const int SmallCount = 10_000;

    private static readonly ImmutableSortedSet<string> NoPaths =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The tree of a new ensemble. It contains the root and ZooKeeper's own znodes.</summary>
    public static readonly Tree Initial = Of(
    [
        BuiltIn("/", AclList.Open),
        BuiltIn("/zookeeper", AclList.Open),
        BuiltIn("/zookeeper/config", AclList.ReadOnly),
        BuiltIn("/zookeeper/quota", AclList.Open),
    ]);

    [NotInFingerprint("the hash counts each znode")]
    private readonly Node _root;

    private Tree(
        Node root, ImmutableSortedDictionary<SessionId, ImmutableSortedSet<string>> ephemerals,
        ImmutableSortedSet<string> containers, ImmutableSortedSet<string> withTtl,
        ImmutableSortedDictionary<string, Quota> quotas, ulong hash, long approximateSize)
    {
        _root = root;
        Ephemerals = ephemerals;
        Containers = containers;
        WithTtl = withTtl;
        Quotas = quotas;
        Hash = hash;
        ApproximateSize = approximateSize;
    }

    /// <summary>The paths of each session's ephemeral znodes. Sessions without ephemeral znodes aren't
    /// listed.</summary>
    [NotInFingerprint("follows from the znodes")]
    public ImmutableSortedDictionary<SessionId, ImmutableSortedSet<string>> Ephemerals { get; }

    /// <summary>The paths of all containers. A container is a znode that the leader deletes after its last child is
    /// gone.</summary>
    [NotInFingerprint("follows from the znodes")]
    public ImmutableSortedSet<string> Containers { get; }

    /// <summary>The paths of all znodes that have a time to live.</summary>
    [NotInFingerprint("follows from the znodes")]
    internal ImmutableSortedSet<string> WithTtl { get; }

    /// <summary>The number of znodes, including the root.</summary>
    public int Count => 1 + _root.ChildMap.Descendants;

    public int EphemeralCount => Ephemerals.Sum(e => e.Value.Count);

    /// <summary>The number of characters in all paths, plus the number of bytes in the data of all znodes.</summary>
    [NotInFingerprint("follows from the znodes")]
    public long ApproximateSize { get; }

    /// <summary>The sum of the hashes of all znodes. Two trees with the same znodes have the same hash.</summary>
    public ulong Hash { get; }

    private Layout Layout => new(packs: Count > SmallCount);

    /// <summary>Returns the znode with this path, or null if it doesn't exist.</summary>
    public Node? Find(string path) => Find(_root, path);

    /// <summary>All znodes, in the same order on every server. Each parent comes before its children.</summary>
    public IEnumerable<KeyValuePair<string, Node>> Nodes => Subtree("/");

    /// <summary>Creates a znode and adds it to the children of its parent. Returns the new tree.</summary>
    internal Tree Create(string path, Blob data, AclList acl, long owner, long zxid, long wallMs) =>
        Create(path, data, acl, owner, zxid, wallMs, out _);

    internal Tree Create(string path, Blob data, AclList acl, long owner, long zxid, long wallMs, out Node created)
    {
        var above = Paths.Parent(path);
        var parent = Get(above);
        if (acl.Equals(parent.Acl)) acl = parent.Acl;       // share the parent's ACL object to save memory
        created = new Node(data, acl, zxid, zxid, zxid, wallMs, wallMs, 0, 0, 0, owner);
        var grown = parent.WithChild(NameIn(path), created, Layout);
        if (grown.ChildMap.Count == parent.ChildMap.Count || path == "/")
            throw new InvalidOperationException($"a transaction creates {path}, which already exists");
        return new Tree(
            With(_root, above, grown, Layout),
            created.IsEphemeral
                ? Ephemerals.SetItem(created.Session, Ephemerals.GetValueOrDefault(created.Session, NoPaths).Add(path))
                : Ephemerals,
            created.IsContainer ? Containers.Add(path) : Containers,
            created.TtlMs > 0 ? WithTtl.Add(path) : WithTtl,
            Quotas,
            Hash + HashOf(path, created) - HashOf(above, parent) + HashOf(above, grown),
            ApproximateSize + path.Length + data.Length).Counted(path, 1, data.Length);
    }

    /// <summary>Deletes a znode, and returns the new tree. The znode must have no children.</summary>
    internal Tree Delete(string path, long zxid)
    {
        var above = Paths.Parent(path);
        var (gone, parent) = (Get(path), Get(above));
        var shrunk = parent.WithoutChild(NameIn(path), zxid, Layout);
        return new Tree(
            With(_root, above, shrunk, Layout),
            gone.IsEphemeral ? WithoutEphemeral(gone.Session, path) : Ephemerals,
            gone.IsContainer ? Containers.Remove(path) : Containers,
            gone.TtlMs > 0 ? WithTtl.Remove(path) : WithTtl,
            Quotas,
            Hash - HashOf(path, gone) - HashOf(above, parent) + HashOf(above, shrunk),
            ApproximateSize - path.Length - gone.Data.Length).Counted(path, -1, -gone.Data.Length);
    }

    internal Tree SetData(string path, Blob data, int version, long zxid, long wallMs) =>
        SetData(path, data, version, zxid, wallMs, out _);

    internal Tree SetData(string path, Blob data, int version, long zxid, long wallMs, out Node changed)
    {
        var node = Get(path);
        changed = node.WithData(data, version, zxid, wallMs);
        return Replace(path, node, changed).Counted(path, 0, data.Length - node.Data.Length);
    }

    internal Tree SetAcl(string path, AclList acl, int aversion)
    {
        var node = Get(path);
        return Replace(path, node, node.WithAcl(acl, aversion));
    }

    /// <summary>Counts all znodes below a znode.</summary>
    public int CountBelow(string path) => Get(path).ChildMap.Descendants;

    /// <summary>Creates one of ZooKeeper's built-in znodes. Its zxids and timestamps are 0, because it exists before
    /// the first transaction.</summary>
    private static KeyValuePair<string, Node> BuiltIn(string path, AclList acl) =>
        new(path, new(Blob.Of([]), acl, 0, 0, 0, 0, 0, 0, 0, 0, 0));

    private static ReadOnlySpan<char> NameIn(ReadOnlySpan<char> path) => path[(path.LastIndexOf('/') + 1)..];

    private static Node? Find(Node root, ReadOnlySpan<char> path)
    {
        if (path is not ['/', .. var rest]) return null;
        if (rest.IsEmpty) return root;
        var node = root;
        for (int slash; node is not null && (slash = rest.IndexOf('/')) >= 0; rest = rest[(slash + 1)..])
            node = node.ChildMap.Find(rest[..slash]);
        return node?.ChildMap.Find(rest);
    }

    /// <summary>Replaces an existing znode, copies its ancestors, and returns the new root. It doesn't recurse, because
    /// a client can make the tree deeper than a thread's stack.</summary>
    private static Node With(Node root, ReadOnlySpan<char> path, Node node, Layout layout)
    {
        if (path is "/") return node;
        var ancestors = new Node[path.Count('/')];
        ancestors[0] = root;
        var rest = path[1..];
        for (var i = 1; i < ancestors.Length; i++)
        {
            var slash = rest.IndexOf('/');
            ancestors[i] = ancestors[i - 1].ChildMap.Find(rest[..slash])!;
            rest = rest[(slash + 1)..];
        }
        for (var i = ancestors.Length - 1; i >= 0; i--)
        {
            var name = NameIn(path);
            node = ancestors[i].WithChildren(ancestors[i].ChildMap.With(name, node, layout));
            path = path[..^(name.Length + 1)];
        }
        return node;
    }

    [Rule("COORD-INV-21")]
    private Node Get(string path) =>
        Find(path) ?? throw new InvalidOperationException($"a transaction needs {path}, which doesn't exist");

    private Tree Replace(string path, Node before, Node after) => new(
        With(_root, path, after, Layout), Ephemerals, Containers, WithTtl, Quotas,
        Hash - HashOf(path, before) + HashOf(path, after), ApproximateSize - before.Data.Length + after.Data.Length);

    private ImmutableSortedDictionary<SessionId, ImmutableSortedSet<string>> WithoutEphemeral(SessionId owner,
        string path)
    {
        var left = Ephemerals[owner].Remove(path);
        return left.IsEmpty ? Ephemerals.Remove(owner) : Ephemerals.SetItem(owner, left);
    }

    /// <summary>Returns the hash of one znode and its path. The hash of the tree is the sum of the hashes of all
    /// znodes.</summary>
    internal static ulong HashOf(string path, Node node)
    {
        var fingerprint = new Fingerprint();
        fingerprint.Add(path);
        node.AddTo(ref fingerprint);
        return fingerprint.Value;
    }

    private IEnumerable<KeyValuePair<string, Node>> Subtree(string top)
    {
        var node = Get(top);
        yield return new(top, node);
        for (var walk = new TreeWalk(top, node); walk.MoveNext();) yield return new(walk.Path.ToString(), walk.Node);
    }
}
