using Reference.Coordination;
using static Reference.Coordination.WatchEventType;

namespace Reference.Specifications.Services;

/// <summary>What the client of one connection has asked for, and what the map of znodes says that it may see.</summary>
/// <param name="Since">The index of the last proposal when the client connected.</param>
internal sealed record Client(ConnectRequested Hello, int Node, int Since, KnownCaller Caller)
{
    /// <summary>The request by which a server waits for a session's earlier connections. It has no response.</summary>
    public static readonly Pending ServersSync = new(0, new SyncRequest("/"));

    public ConnectionId Id => Hello.Connection;

    public SessionId Session => Caller.Session;

    public bool IsConfirmed { get; init; }

    /// <summary>The index in the log of the last write that the session has sent on an earlier connection.</summary>
    public int MustSee { get; init; }

    /// <summary>Whether the client has seen a transaction that a restore from a backup has lost.</summary>
    public bool HasSeenLostData { get; init; }

    /// <summary>Whether the present step has confirmed a session whose earlier writes are uncommitted.</summary>
    public bool HasJustReturned { get; init; }

    /// <summary>Whether the connection can't go on, so that the server must close it.</summary>
    public bool IsOver { get; init; }

    /// <summary>Whether the client has sent nothing since its read-only server last looked.</summary>
    public bool IsSilent { get; init; }

    /// <summary>The requests that have no response yet, oldest first.</summary>
    public ImmutableArray<Pending> Waiting { get; init; } = [];

    public ImmutableArray<Watch> Watches { get; init; } = [];

    /// <summary>The watch events that are due since the last response, and those that have arrived.</summary>
    public (ImmutableList<Notify> Due, ImmutableList<Notify> Got) Events { get; init; } = ([], []);

    public bool IsClosing => Waiting is [.., { Request: CloseSessionRequest }];

    public bool Awaits(Header header) => Waiting is [{ Request: WriteRequest } first, ..]
        && (Id, Session, first.Xid) == (header.Connection, header.Session, header.Xid);

    public Result Read(Specification data, Request request) => request switch
    {
        GetAclRequest r when data.Find(r.Path) is { } own && Caller.May(Permissions.Admin, own.Acl) =>
            new AclResult(own.Acl, own.Stat),
        GetAclRequest r => data.IfReadable(Caller, r.Path, z =>
            new AclResult(KnownCaller.WithoutHashes(z.Acl), z.Stat)),
        GetAllChildrenNumberRequest r => data.IfReadable(Caller, r.Path,
            _ => new CountResult(data.Znodes.Keys.Count(path => path != r.Path && Watch.IsInSubtree(path, r.Path)))),
        GetEphemeralsRequest r => new PathsResult(
            [.. data.OwnedBy(Session).Where(path =>
                r.Prefix?.Trim() is null or "" or "/" || path.StartsWith(r.Prefix, StringComparison.Ordinal))]),
        MultiReadRequest r => new MultiResult([.. r.Operations.Select(one =>
            one is GetDataRequest or GetChildrenRequest ? Read(data, one) : new ErrorResult(ErrorCode.Unimplemented))]),
        WhoAmIRequest => new WhoAmIResult(Caller.Names),
        AuthRequest { Outcome.Error: var e } => e == ErrorCode.Ok ? DoneResult.Instance : new ErrorResult(e),
        AuthRequest { Scheme: not (KnownCaller.Digest or KnownCaller.Ip) } => new ErrorResult(ErrorCode.AuthFailed),
        AddWatchRequest r => Enum.IsDefined(r.Mode)
            ? WatchAddedResult.Instance : new ErrorResult(ErrorCode.MarshallingError),
        CheckWatchesRequest r => LookForWatch(r.Path, r.Type),
        RemoveWatchesRequest r => LookForWatch(r.Path, r.Type),
        RefusedRequest r => new ErrorResult(r.Error),
        _ => data.Read(Caller, request),
    };

    /// <summary>Returns the client with the watches that it has after a response.</summary>
    public Client After(Specification data, Request request, Result result) => request switch
    {
        ExistsRequest { Watch: true } r when result is StatResult or ErrorResult { Error: ErrorCode.NoNode } =>
            With(WatchKind.Data, r.Path),
        _ when result is ErrorResult => this,
        GetDataRequest { Watch: true } r => With(WatchKind.Data, r.Path),
        GetChildrenRequest { Watch: true } r => With(WatchKind.Child, r.Path),
        AddWatchRequest r => With(r.Mode == WatchMode.Persistent ? WatchKind.Persistent : WatchKind.Recursive, r.Path),
        RemoveWatchesRequest r => this with { Watches = Watches.RemoveAll(w => w.Path == r.Path && w.HasType(r.Type)) },
        SetWatchesRequest r => WatchesOf(r, data).Aggregate(this, (client, watch) =>
            watch.Missed is { } type
                && (data.Find(watch.Path) is not { } znode || Caller.May(Permissions.Read, znode.Acl))
                ? client.Owed(type, watch.Path) : client.With(watch.Kind, watch.Path)),
        _ => this,
    };

    /// <summary>Returns the client with the events that a write owes to it.</summary>
    public Client After(Specification data, Specification.Written write)
    {
        var client = this;
        foreach (var part in write.Parts.DefaultIfEmpty(write))
        {
            foreach (var (type, path) in part.Changes)
            {
                var parent = Specification.ParentOf(path);
                client = client.Fire(type, path, (data.Find(path) ?? part.After.Znodes[path]).Acl);
                if (type != DataChanged) client = client.Fire(ChildrenChanged, parent, data.Znodes[parent].Acl);
            }
            data = part.After;
        }
        return client;
    }

    private static IEnumerable<(WatchKind Kind, string Path, WatchEventType? Missed)> WatchesOf(SetWatchesRequest r,
        Specification data)
    {
        foreach (var path in r.Data) yield return (WatchKind.Data, path,
            Since(data.Find(path)?.Stat.Mzxid, DataChanged));
        foreach (var path in r.Exist) yield return (WatchKind.Data, path, data.Find(path) is null ? null : Created);
        foreach (var path in r.Child) yield return (WatchKind.Child, path,
            Since(data.Find(path)?.Stat.Pzxid, ChildrenChanged));
        foreach (var path in r.Persistent) yield return (WatchKind.Persistent, path, null);
        foreach (var path in r.PersistentRecursive) yield return (WatchKind.Recursive, path, null);

        WatchEventType? Since(long? changedAt, WatchEventType change) =>
            changedAt is null ? Deleted : changedAt > r.SeenZxid ? change : null;
    }

    private Client Fire(WatchEventType type, string path, AclList acl) =>
        !Watches.Any(watch => watch.Reports(type, path)) ? this
            : (Caller.May(Permissions.Read, acl) ? Owed(type, path) : this) with
            {
                Watches = Watches.RemoveAll(watch => watch.FiresOnce && watch.Reports(type, path)),
            };

    private Client Owed(WatchEventType type, string path) =>
        this with { Events = (Events.Due.Add(new(Id, type, path)), Events.Got) };

    private Client With(WatchKind kind, string path) => this with { Watches = [.. Watches.Union([new(kind, path)])] };

    private Result LookForWatch(string path, WatcherType type) =>
        Watches.Any(watch => watch.Path == path && watch.HasType(type)) ? DoneResult.Instance
            : new ErrorResult(Enum.IsDefined(type) ? ErrorCode.NoWatcher : ErrorCode.MarshallingError);
}
