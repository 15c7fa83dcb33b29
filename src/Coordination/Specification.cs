namespace Reference.Coordination;

/// <summary>A simple model of the coordination service: a map of znodes that handles one request at a time. Simulations
/// compare the real service with this model.</summary>
/// <remarks>The model has no replicas, no connections and no clocks. The model doesn't call the real service's request
/// handling, so it doesn't inherit the service's bugs.</remarks>
public sealed partial record Specification(ImmutableSortedDictionary<string, Specification.Znode> Znodes,
    ImmutableSortedSet<SessionId> Sessions) : IFingerprinted
{
    /// <summary>A znode in <see cref="Specification"/>, the simple model of ZooKeeper that tests compare with the
    /// servers. <c>Creations</c> counts all children that the znode has ever had.</summary>
    public sealed partial record Znode(Blob Data, AclList Acl, Stat Stat, int Creations, bool IsContainer)
        : IFingerprinted
    {
        /// <summary>Converts a znode from the server's representation to the one that the specification uses.</summary>
        public static Znode Of(Node node) => new(node.Data, node.Acl, node.Stat, node.Creations, node.IsContainer);
    }

    /// <summary>Represents the client that sent a request. This base class grants the client every permission, and is
    /// meant for simulations without access control.</summary>
    public record Caller(SessionId Session)
    {
        /// <summary>Returns whether an ACL gives this client a permission.</summary>
        public virtual bool May(Permissions permission, AclList acl) => true;

        /// <summary>Converts an ACL from this client's request into the ACL that the server stores. Returns null if the
        /// ACL is invalid.</summary>
        public virtual AclList? ResolveAcl(AclList acl) => acl;
    }

    /// <summary>Creates a simple model of ZooKeeper that starts with the same znodes and sessions as
    /// <c>service</c>.</summary>
    /// <remarks>The model omits <c>/zookeeper</c> and the znodes below it, so that an exhaustive search needs less
    /// memory.</remarks>
    public static Specification Of(ServiceState service) => new(
        service.Tree.Nodes.Where(n => !IsBuiltIn(n.Key))
            .ToImmutableSortedDictionary(n => n.Key, n => Znode.Of(n.Value), StringComparer.Ordinal),
        [.. service.Sessions.Keys]);

    /// <summary>Returns the part of a path before its last slash, or the root if this part is empty.</summary>
    public static string ParentOf(string path) => path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : "/";

    /// <summary>Returns whether a znode may have this path (COORD-PATH-1).</summary>
    public static bool IsPath(string path) =>
        path == "/" || path.StartsWith('/') && path[1..].Split('/').All(IsName);

    /// <summary>Returns whether the real service has the same znodes and sessions as this model. The comparison ignores
    /// <c>/zookeeper</c> and the znodes below it.</summary>
    public bool Matches(ServiceState service)
    {
        var count = 0;
        foreach (var (path, node) in service.Tree.Nodes)
        {
            if (IsBuiltIn(path)) continue;
            count++;
            if (Find(path) != Znode.Of(node)) return false;
        }
        return count == Znodes.Count && service.Sessions.Count == Sessions.Count
            && service.Sessions.Keys.All(Sessions.Contains);
    }

    public Znode? Find(string path) => Znodes.GetValueOrDefault(path);

    /// <summary>Answers a read request without checking permissions. Returns only the essentials of the response, such
    /// as the error code or the data, and leaves out zxids and timestamps.</summary>
    public Outcome Read(Request request) => Outcome.Of(Read(new(SessionId.None), request));

    /// <summary>Returns the response to <c>exists</c>, <c>getData</c> or <c>getChildren</c>. All other requests get an
    /// empty response.</summary>
    public Result Read(Caller caller, Request request) => request switch
    {
        ExistsRequest r when r.Path.Contains('\0') => new ErrorResult(ErrorCode.BadArguments),
        ExistsRequest r => IfReadable(caller, r.Path, znode => new StatResult(znode.Stat)),
        GetDataRequest r => IfReadable(caller, r.Path, znode => new DataResult(znode.Data, znode.Stat)),
        GetChildrenRequest r => IfReadable(caller, r.Path,
            znode => new ChildrenResult(ChildrenOf(r.Path), r.WantsStat ? znode.Stat : null)),
        _ => DoneResult.Instance,
    };

    /// <summary>Reads a znode with the given function. Returns an error instead if the znode doesn't exist, or if the
    /// client isn't allowed to read it.</summary>
    public Result IfReadable(Caller caller, string path, Func<Znode, Result> read)
    {
        if (Find(path) is not { } znode) return new ErrorResult(ErrorCode.NoNode);
        return caller.May(Permissions.Read, znode.Acl) ? read(znode) : new ErrorResult(ErrorCode.NoAuth);
    }

    /// <summary>Returns the sorted paths of a session's ephemeral znodes.</summary>
    public IEnumerable<string> OwnedBy(SessionId session) =>
        Znodes.Where(z => z.Value.Stat.EphemeralOwner == session.Value).Select(z => z.Key);

    /// <summary>Returns the zxid of the transaction that created a znode or last changed its data. Returns 0 if the
    /// znode doesn't exist.</summary>
    public long ChangedAt(string path) => Find(path)?.Stat.Mzxid ?? 0;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Join(", ", Znodes.Where(z => z.Key != "/").Select(z =>
            $"{z.Key} {VersionText(z.Value.Stat.Version)}"
            + (z.Value.Stat.EphemeralOwner == 0 ? "" : $" of {new SessionId(z.Value.Stat.EphemeralOwner)}")))
        + $" with sessions {string.Join(", ", Sessions)}";

    internal static string VersionText(int version) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"v{version}");

    private string[] ChildrenOf(string path) =>
        [.. Znodes.Keys.Where(child => child != "/" && ParentOf(child) == path).Select(child => child.Split('/')[^1])];

    private static bool IsName(string name) => name is not ("" or "." or "..") && !name.Any(IsForbidden);

    private static bool IsForbidden(char c) => char.IsControl(c) || char.IsSurrogate(c) || c >= '\ufff0'
        || char.GetUnicodeCategory(c) == System.Globalization.UnicodeCategory.PrivateUse;

    private static bool IsBuiltIn(string path) =>
        path == "/zookeeper" || path.StartsWith("/zookeeper/", StringComparison.Ordinal);
}
