namespace Reference.Coordination;

/// <summary>All znodes, by their paths. A tree never changes: a write creates a new tree, which shares most of its
/// memory with the old tree.</summary>
/// <remarks>A change takes O(log n) steps. Paths are compared ordinally. The methods check no versions or permissions,
/// because the leader has already checked the request.</remarks>
public sealed partial class Tree : IFingerprinted
{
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
    private readonly PathMap<RandomizedHash> _nodes;

    private Tree(
        PathMap<RandomizedHash> nodes, ImmutableSortedDictionary<SessionId, ImmutableSortedSet<string>> ephemerals,
        ImmutableSortedSet<string> containers, ImmutableSortedSet<string> withTtl,
        ImmutableSortedDictionary<string, Quota> quotas, ulong hash, long approximateSize)
    {
        _nodes = nodes;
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
    public int Count => _nodes.Count;

    public int EphemeralCount => Ephemerals.Sum(e => e.Value.Count);

    /// <summary>The number of characters in all paths, plus the number of bytes in the data of all znodes.</summary>
    [NotInFingerprint("follows from the znodes")]
    public long ApproximateSize { get; }

    /// <summary>The sum of the hashes of all znodes. Two trees with the same znodes have the same hash.</summary>
    public ulong Hash { get; }

    /// <summary>Returns the znode with this path, or null if it doesn't exist.</summary>
    public Node? Find(string path) => _nodes.Find(path)?.Node;

    /// <summary>All znodes, in the same order on every server. Each parent comes before its children.</summary>
    public IEnumerable<KeyValuePair<string, Node>> Nodes => Subtree("/");

    /// <summary>Builds a tree from a list of znodes. In this list, each parent must come before its children.</summary>
    /// <exception cref="ArgumentException">A znode comes before its parent, or two znodes have the same
    /// path.</exception>
    public static Tree Of(IEnumerable<KeyValuePair<string, Node>> nodes)
    {
        var given = ImmutableArray.CreateBuilder<KeyValuePair<string, Node>>();
        var children =
            ImmutableDictionary.CreateBuilder<string, ImmutableSortedSet<string>.Builder>(StringComparer.Ordinal);
        var ephemerals = ImmutableSortedDictionary.CreateBuilder<SessionId, ImmutableSortedSet<string>>();
        var (containers, withTtl) = (NoPaths.ToBuilder(), NoPaths.ToBuilder());
        long size = 0;
        foreach (var (path, node) in nodes)
        {
            given.Add(new(path, node));
            if (!children.TryAdd(path, Node.NoChildren.ToBuilder()))
                throw new ArgumentException($"The znode {path} occurs twice.", nameof(nodes));
            size += path.Length + node.Data.Length;
            if (node.IsEphemeral)
                ephemerals[new(node.EphemeralOwner)] =
                    ephemerals.GetValueOrDefault(new(node.EphemeralOwner), NoPaths).Add(path);
            if (node.IsContainer) containers.Add(path);
            if (node.TtlMs > 0) withTtl.Add(path);
            if (path == "/") continue;

            if (!children.TryGetValue(Paths.Parent(path), out var siblings))
                throw new ArgumentException($"The znode {path} comes before its parent.", nameof(nodes));
            siblings.Add(Paths.Name(path));
        }

        var all = PathMap<RandomizedHash>.Empty;
        ulong hash = 0;
        foreach (var (path, node) in given)
        {
            var entry = new Entry(path, node.WithChildren(children[path].ToImmutable()));
            all = all.With(entry);
            hash += entry.Fingerprint;
        }
        return new Tree(all, ephemerals.ToImmutable(), containers.ToImmutable(), withTtl.ToImmutable(), Quota.None,
            hash, size).Recounted();
    }

    /// <summary>Creates a znode and adds it to the children of its parent. Returns the new tree.</summary>
    internal Tree Create(string path, Blob data, AclList acl, long owner, long zxid, long wallMs)
    {
        var parent = GetEntry(Paths.Parent(path));
        var grown = new Entry(parent.Path, parent.Node.WithChild(Paths.Name(path), zxid));
        var created = new Entry(path, new(data, acl, zxid, zxid, zxid, wallMs, wallMs, 0, 0, 0, owner));
        if (_nodes.Find(path) is not null)
            throw new InvalidOperationException($"a transaction creates {path}, which already exists");
        return new Tree(
            _nodes.With(created).With(grown),
            created.Node.IsEphemeral
                ? Ephemerals.SetItem(new(owner), Ephemerals.GetValueOrDefault(new(owner), NoPaths).Add(path))
                : Ephemerals,
            created.Node.IsContainer ? Containers.Add(path) : Containers,
            created.Node.TtlMs > 0 ? WithTtl.Add(path) : WithTtl,
            Quotas,
            Hash + created.Fingerprint - parent.Fingerprint + grown.Fingerprint,
            ApproximateSize + path.Length + data.Length).Counted(path, 1, data.Length);
    }

    /// <summary>Deletes a znode, and returns the new tree. The znode must have no children.</summary>
    internal Tree Delete(string path, long zxid)
    {
        var gone = GetEntry(path);
        var parent = GetEntry(Paths.Parent(path));
        var shrunk = new Entry(parent.Path, parent.Node.WithoutChild(Paths.Name(path), zxid));
        return new Tree(
            _nodes.Without(path).With(shrunk),
            gone.Node.IsEphemeral ? WithoutEphemeral(new(gone.Node.EphemeralOwner), path) : Ephemerals,
            gone.Node.IsContainer ? Containers.Remove(path) : Containers,
            gone.Node.TtlMs > 0 ? WithTtl.Remove(path) : WithTtl,
            Quotas,
            Hash - gone.Fingerprint - parent.Fingerprint + shrunk.Fingerprint,
            ApproximateSize - path.Length - gone.Node.Data.Length).Counted(path, -1, -gone.Node.Data.Length);
    }

    internal Tree SetData(string path, Blob data, int version, long zxid, long wallMs)
    {
        var entry = GetEntry(path);
        return Replace(entry, entry.Node.WithData(data, version, zxid, wallMs))
            .Counted(path, 0, data.Length - entry.Node.Data.Length);
    }

    internal Tree SetAcl(string path, AclList acl, int aversion)
    {
        var entry = GetEntry(path);
        return Replace(entry, entry.Node.WithAcl(acl, aversion));
    }

    /// <summary>Counts all znodes below a znode.</summary>
    public int CountBelow(string path) => path == "/" ? Count - 1 : Subtree(path).Count() - 1;

    /// <summary>Creates one of ZooKeeper's built-in znodes. Its zxids and timestamps are 0, because it exists before
    /// the first transaction.</summary>
    private static KeyValuePair<string, Node> BuiltIn(string path, AclList acl) =>
        new(path, new(Blob.Of([]), acl, 0, 0, 0, 0, 0, 0, 0, 0, 0));

    [Rule("COORD-INV-21")]
    private Entry GetEntry(string path) => _nodes.Find(path)
        ?? throw new InvalidOperationException($"a transaction needs {path}, which doesn't exist");

    private Tree Replace(Entry before, Node node)
    {
        var after = new Entry(before.Path, node);
        return new(_nodes.With(after), Ephemerals, Containers, WithTtl, Quotas,
            Hash - before.Fingerprint + after.Fingerprint,
            ApproximateSize - before.Node.Data.Length + node.Data.Length);
    }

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

    private IEnumerable<KeyValuePair<string, Node>> Subtree(string path)
    {
        var node = GetEntry(path).Node;
        yield return new(path, node);
        foreach (var name in node.Children)
            foreach (var below in Subtree(Paths.Child(path, name)))
                yield return below;
    }
}
