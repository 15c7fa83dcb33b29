namespace Reference.Coordination;

/// <summary>The part of a response that tests can predict with a simple model of the service.</summary>
/// <param name="Error">The reason for a refusal, or Ok.</param>
/// <param name="Told">The path, version or data in the response. The text is empty if the response has none of
/// these.</param>
public readonly partial record struct Outcome(ErrorCode Error, string Told) : IFingerprinted
{
    /// <summary>The result of a successful request whose response contains no data.</summary>
    public static readonly Outcome Done = new(ErrorCode.Ok, "");

    /// <summary>Returns the part of a server's response that tests can predict with a simple model of the
    /// service.</summary>
    public static Outcome Of(Result result) => result switch
    {
        ErrorResult r => new(r.Error, ""),
        CreatedResult r => new(ErrorCode.Ok, r.Path),
        StatResult r => new(ErrorCode.Ok, Specification.Versioned(r.Stat.Version)),
        DataResult r =>
            new(ErrorCode.Ok, Specification.Versioned(r.Stat.Version) + " " + Convert.ToHexString(r.Data.Span)),
        ChildrenResult r => new(ErrorCode.Ok, string.Join(',', r.Names)),
        MultiResult r => new(ErrorCode.Ok, string.Join("; ", r.Results.Select(Of))),
        _ => Done,
    };

    /// <inheritdoc/>
    public override string ToString() => Error != ErrorCode.Ok ? Error.ToString() : Told.Length == 0 ? "done" : Told;
}

/// <summary>A znode in the <see cref="Specification"/>.</summary>
/// <param name="Data">The znode's data.</param>
/// <param name="Version">The number of times that the data has changed.</param>
/// <param name="Creations">The number of children that the znode has ever had.</param>
/// <param name="Owner">The session whose end deletes the znode, or none.</param>
/// <param name="Changed">The zxid at which the znode was created or last got new data.</param>
public sealed partial record Thing(Blob Data, int Version, int Creations, SessionId Owner, long Changed)
    : IFingerprinted;

/// <summary>A simple model of the service: a single server that carries out one request after another. Tests compare
/// the real service with this model.</summary>
/// <remarks>The model has no replicas, no outstanding transactions and no clocks. It supports only the requests of
/// simulated clients: <c>create</c> (without containers), <c>setData</c>, <c>delete</c>, <c>check</c>, multi,
/// <c>sync</c>, plain reads, and the beginning and end of sessions. Every ACL is open.</remarks>
public sealed partial record Specification(ImmutableSortedDictionary<string, Thing> Things,
    ImmutableSortedSet<SessionId> Sessions) : IFingerprinted
{
    /// <summary>Returns a model with the znodes and the sessions of the given state.</summary>
    /// <remarks>The model doesn't contain ZooKeeper's own znodes.</remarks>
    public static Specification Of(ServiceState service) => new(
        service.Tree.Nodes.Where(n => !IsOwn(n.Key))
            .ToImmutableSortedDictionary(n => n.Key,
                n =>
                new Thing(n.Value.Data, n.Value.Version, n.Value.Creations, new(n.Value.EphemeralOwner), n.Value.Mzxid),
                    StringComparer.Ordinal),
        [.. service.Sessions.Keys]);

    /// <summary>Returns whether the real service has the same znodes and sessions as this model.</summary>
    public bool Describes(ServiceState service)
    {
        var count = 0;
        foreach (var (path, node) in service.Tree.Nodes)
        {
            if (IsOwn(path)) continue;
            count++;
            if (!Things.TryGetValue(path, out var thing) || thing.Version != node.Version
                || thing.Creations != node.Creations || thing.Owner.Value != node.EphemeralOwner
                || thing.Changed != node.Mzxid || thing.Data != node.Data) return false;
        }
        return count == Things.Count && service.Sessions.Count == Sessions.Count
            && service.Sessions.Keys.All(Sessions.Contains);
    }

    /// <summary>Applies a client's write to this model of the ZooKeeper service. The parameter <c>place</c> is the zxid
    /// of the write's transaction.</summary>
    public (Specification After, Outcome Outcome) Do(SessionId session, WriteRequest request, long place)
    {
        if (request is OpenSessionRequest) return (this with { Sessions = Sessions.Add(session) }, Outcome.Done);
        if (!Sessions.Contains(session)) return (this, new(ErrorCode.SessionExpired, ""));
        if (request is CloseSessionRequest) return (Without(session), Outcome.Done);
        if (request is not MultiRequest multi) return One(session, request, place);

        var after = this;
        var told = new Outcome[multi.Operations.Length];
        for (var i = 0; i < told.Length; i++)
        {
            (after, told[i]) = after.One(session, multi.Operations[i], place);
            if (told[i].Error == ErrorCode.Ok) continue;
            for (var j = 0; j < told.Length; j++)
                if (j != i) told[j] = new(j < i ? ErrorCode.Ok : ErrorCode.RuntimeInconsistency, "");
            return (this, new(ErrorCode.Ok, string.Join("; ", told)));
        }
        return (after, new(ErrorCode.Ok, string.Join("; ", told)));
    }

    /// <summary>Ends a session and deletes its ephemeral znodes.</summary>
    public Specification Without(SessionId session) =>
        new(Things.RemoveRange(Things.Where(t => t.Value.Owner == session).Select(t => t.Key)),
            Sessions.Remove(session));

    /// <summary>Returns the result that a correct server would give for a read request.</summary>
    public Outcome Read(Request request) => request switch
    {
        GetDataRequest r => Things.TryGetValue(r.Path, out var thing)
            ? new(ErrorCode.Ok, Versioned(thing.Version) + " " + Convert.ToHexString(thing.Data.Span))
            : new(ErrorCode.NoNode, ""),
        ExistsRequest r => Things.TryGetValue(r.Path, out var thing) ? new(ErrorCode.Ok, Versioned(thing.Version))
            : new(ErrorCode.NoNode, ""),
        GetChildrenRequest r => Things.ContainsKey(r.Path) ? new(ErrorCode.Ok, string.Join(',', ChildrenOf(r.Path)))
            : new(ErrorCode.NoNode, ""),
        _ => Outcome.Done,
    };

    /// <summary>Returns the zxid of the transaction that created a znode or last changed its data. Returns 0 if the
    /// znode doesn't exist.</summary>
    public long ChangedAt(string path) => Things.TryGetValue(path, out var thing) ? thing.Changed : 0;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Join(", ", Things.Where(t => t.Key != "/").Select(t => $"{t.Key} {Versioned(t.Value.Version)}"
            + (t.Value.Owner == SessionId.None ? "" : $" of {t.Value.Owner}")))
        + $" with sessions {string.Join(", ", Sessions)}";

    internal static string Versioned(int version) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"v{version}");

    private (Specification, Outcome) One(SessionId session, WriteRequest request, long place)
    {
        switch (request)
        {
            case CreateRequest r:
                if (!Things.TryGetValue(Paths.Parent(r.Path), out var parent)) return Refused(ErrorCode.NoNode);
                var path = r.Mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential
                    ? Paths.Sequential(r.Path, parent.Creations) : r.Path;
                if (Things.ContainsKey(path)) return Refused(ErrorCode.NodeExists);
                if (parent.Owner != SessionId.None) return Refused(ErrorCode.NoChildrenForEphemerals);
                var owner = r.Mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential ? session : SessionId.None;
                return (With(Paths.Parent(path), parent with { Creations = parent.Creations + 1 })
                    .With(path, new(r.Data, 0, 0, owner, place)), new(ErrorCode.Ok, path));
            case SetDataRequest r:
                if (!Things.TryGetValue(r.Path, out var thing)) return Refused(ErrorCode.NoNode);
                if (!Expects(r.Version, thing)) return Refused(ErrorCode.BadVersion);
                return (With(r.Path, thing with { Data = r.Data, Version = thing.Version + 1, Changed = place }),
                    new(ErrorCode.Ok, Versioned(thing.Version + 1)));
            case DeleteRequest r:
                if (!Things.TryGetValue(r.Path, out var gone)) return Refused(ErrorCode.NoNode);
                if (!Expects(r.Version, gone)) return Refused(ErrorCode.BadVersion);
                return ChildrenOf(r.Path).Any() ? Refused(ErrorCode.NotEmpty)
                    : (this with { Things = Things.Remove(r.Path) }, Outcome.Done);
            case CheckRequest r:
                if (!Things.TryGetValue(r.Path, out var looked)) return Refused(ErrorCode.NoNode);
                return (this, Expects(r.Version, looked) ? Outcome.Done : new(ErrorCode.BadVersion, ""));
            case SyncRequest:
                return (this, Outcome.Done);
            default:
                throw new NotSupportedException($"the specification doesn't support {request}");
        }

        (Specification, Outcome) Refused(ErrorCode error) => (this, new(error, ""));
    }

    private Specification With(string path, Thing thing) => this with { Things = Things.SetItem(path, thing) };

    private IEnumerable<string> ChildrenOf(string path) =>
        Things.Keys.Where(p => p != "/" && Paths.Parent(p) == path).Select(Paths.Name);

    private static bool Expects(int version, Thing thing) => version == -1 || version == thing.Version;

    private static bool IsOwn(string path) =>
        path == "/zookeeper" || path.StartsWith("/zookeeper/", StringComparison.Ordinal);
}
