using System.Globalization;

namespace Reference.Coordination;

public sealed partial record Specification
{
    /// <summary>The result of a write: the model's new state, the response, and the changes that can trigger
    /// watches.</summary>
    public sealed record Written(Specification After, Result Result,
        params ImmutableArray<(WatchEventType Type, string Path)> Changes)
    {
        /// <summary>For a successful multi, the result of each operation. Empty for all other writes.</summary>
        internal ImmutableArray<Written> Parts { get; init; } = [];
    }

    /// <summary>Applies a write without checking the client's permissions. Returns the new state, and the main parts of
    /// the response, such as the error code and the path of a created znode.</summary>
    public (Specification After, Outcome Outcome) Apply(SessionId session, WriteRequest request, long zxid,
        long wallMs = 0)
    {
        var written = Write(new(session), request, zxid, wallMs);
        return (written.After, Outcome.Of(written.Result));
    }

    /// <summary>Applies a client's write in a transaction with the given zxid and timestamp.</summary>
    public Written Write(Caller caller, WriteRequest request, long zxid, long wallMs)
    {
        if (ErrorOf(caller, request) is { } error) return new(this, new ErrorResult(error));
        return request switch
        {
            OpenSessionRequest => new(this with { Sessions = Sessions.Add(caller.Session) }, DoneResult.Instance),
            CloseSessionRequest => EndSession(caller.Session, zxid),
            CreateRequest r => Create(caller, r, zxid, wallMs),
            DeleteRequest r => Delete(r.Path, zxid),
            DeleteContainerRequest r => Delete(r.Path, zxid),
            SetDataRequest r => SetData(r.Path, r.Data, zxid, wallMs),
            SetAclRequest r => SetAcl(r.Path, caller.ResolveAcl(r.Acl)!),
            CheckRequest r => new(this, new StatResult(Znodes[r.Path].Stat)),
            MultiRequest r => AllOrNothing(caller, r.Operations, zxid, wallMs),
            SyncRequest r => new(this, new SyncResult(r.Path)),
            _ => throw new NotSupportedException($"the specification doesn't support {request}"),
        };
    }

    /// <summary>Ends a session and deletes its ephemeral znodes.</summary>
    public Written EndSession(SessionId session, long zxid)
    {
        var after = OwnedBy(session).Aggregate(this, (model, path) => model.Delete(path, zxid).After);
        return new(after with { Sessions = Sessions.Remove(session) }, DoneResult.Instance,
            [.. OwnedBy(session).Select(path => (WatchEventType.Deleted, path))]);
    }

    /// <summary>Deletes a znode without any checks.</summary>
    public Written Delete(string path, long zxid)
    {
        var after = (this with { Znodes = Znodes.Remove(path) }).AdjustChildCount(ParentOf(path), -1, zxid);
        return new(after, DoneResult.Instance, (WatchEventType.Deleted, path));
    }

    private Written Create(Caller caller, CreateRequest r, long zxid, long wallMs)
    {
        var path = PathOf(r);
        var owner = r.Mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential ? caller.Session.Value : 0;
        var stat = new Stat(Czxid: zxid, Mzxid: zxid, CtimeMs: wallMs, MtimeMs: wallMs, Version: 0, Cversion: 0,
            Aversion: 0, EphemeralOwner: owner, DataLength: r.Data.Span.Length, NumChildren: 0, Pzxid: zxid);
        var znode = new Znode(r.Data, caller.ResolveAcl(r.Acl)!, stat, Creations: 0, r.Mode == CreateMode.Container);
        return new(With(path, znode).AdjustChildCount(ParentOf(path), +1, zxid),
            new CreatedResult(path, r.WantsStat ? stat : null), (WatchEventType.Created, path));
    }

    private Written SetData(string path, Blob data, long zxid, long wallMs)
    {
        var (old, length) = (Znodes[path].Stat, data.Span.Length);
        var stat = old with { Version = old.Version + 1, Mzxid = zxid, MtimeMs = wallMs, DataLength = length };
        return new(With(path, Znodes[path] with { Data = data, Stat = stat }), new StatResult(stat),
            (WatchEventType.DataChanged, path));
    }

    private Written SetAcl(string path, AclList acl)
    {
        var znode = Znodes[path];
        var stat = znode.Stat with { Aversion = znode.Stat.Aversion + 1 };
        return new(With(path, znode with { Acl = acl, Stat = stat }), new StatResult(stat));
    }

    private Written AllOrNothing(Caller caller, ImmutableArray<WriteRequest> operations, long zxid, long wallMs)
    {
        var (after, results, changes) = (this, new List<Result>(), new List<(WatchEventType, string)>());
        var parts = ImmutableArray<Written>.Empty;
        foreach (var operation in operations)
        {
            var one = operation is CreateRequest or DeleteRequest or SetDataRequest or CheckRequest
                ? after.Write(caller, operation, zxid, wallMs)
                : new(after, new ErrorResult(ErrorCode.Unimplemented));
            if (one.Result is ErrorResult error)
                return new(this, FailedMulti(results.Count, error, operations.Length - results.Count - 1));
            (after, parts) = (one.After, parts.Add(one));
            results.Add(operation is CheckRequest ? DoneResult.Instance : one.Result);
            changes.AddRange(one.Changes);
        }
        return new(after, new MultiResult([.. results]), [.. changes]) { Parts = parts };
    }

    private static MultiResult FailedMulti(int operationsBefore, ErrorResult error, int operationsAfter) => new(
    [
        .. Enumerable.Repeat(new ErrorResult(ErrorCode.Ok), operationsBefore),
        error,
        .. Enumerable.Repeat(new ErrorResult(ErrorCode.RuntimeInconsistency), operationsAfter),
    ]);

    /// <summary>Updates the metadata of a znode that has gained a child (+1) or lost a child (−1).</summary>
    private Specification AdjustChildCount(string path, int added, long zxid)
    {
        var (znode, old) = (Znodes[path], Znodes[path].Stat);
        var stat = old with { NumChildren = old.NumChildren + added, Cversion = old.Cversion + 1, Pzxid = zxid };
        return With(path, znode with { Stat = stat, Creations = znode.Creations + Math.Max(added, 0) });
    }

    /// <summary>Returns the path of a new znode, including its sequence number if the client asks for one.</summary>
    private string PathOf(CreateRequest r) =>
        r.Mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential
            ? string.Create(CultureInfo.InvariantCulture, $"{r.Path}{Find(ParentOf(r.Path))?.Creations:D10}")
            : r.Path;

    private Specification With(string path, Znode znode) => this with { Znodes = Znodes.SetItem(path, znode) };
}
