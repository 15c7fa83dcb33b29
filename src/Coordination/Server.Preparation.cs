namespace Reference.Coordination;

/// <summary>The result of the leader's validation of a client's write request.</summary>
/// <param name="Operation">The operation that all servers apply, or a <see cref="Fail"/> for a refused write.</param>
/// <param name="BaseState">The state to which the leader applies the operation.</param>
public readonly record struct PreparedWrite(Operation Operation, ServiceState BaseState);

public partial class Server
{
    // Clients choose their next step by the error that they get. So the order of the checks in these methods matters.

    /// <summary>The leader checks whether a write will be valid once all earlier writes are applied. All servers can
    /// then apply the write without checking it again.</summary>
    [Rule("COORD-PREP-2")]
    private PreparedWrite PrepareWrite(ServerState s, Leadership l, Header header, ImmutableArray<Identity> callers,
        WriteRequest request) =>
        Access.ExpandsTooFar(request, callers) ? new(Refused(ErrorCode.InvalidAcl), l.Proposed)
        : request is MultiRequest multi ? PrepareMulti(l, ValidationState(s, l), header, callers, multi)
        : new(Prepare(ValidationState(s, l), header.Session, callers, request), l.Proposed);

    /// <summary>Returns the znodes and sessions as they will be once all proposed transactions are committed. The
    /// leader checks each new write against this state.</summary>
    [Rule("COORD-PREP-2")]
    protected virtual ServiceState ValidationState(ServerState s, Leadership l) => l.Proposed;

    /// <summary>The leader checks the operations of a multi request one after another. If one operation fails, none of
    /// them takes effect.</summary>
    /// <remarks>The leader checks each operation against the result of the operations before it.</remarks>
    [Rule("COORD-PREP-3")]
    protected virtual PreparedWrite PrepareMulti(Leadership l, ServiceState state, Header header,
        ImmutableArray<Identity> callers, MultiRequest request)
    {
        var partialState = state;
        var operations = ImmutableArray.CreateBuilder<Operation>(request.Operations.Length);
        foreach (var one in request.Operations)
        {
            var operation = one is CreateRequest or DeleteRequest or SetDataRequest or CheckRequest
                ? Prepare(partialState, header.Session, callers, one)
                : Refused(ErrorCode.Unimplemented);
            if (operation is Fail fail)
                return new(fail with { At = operations.Count }, StateAfterFailedMulti(l.Proposed, partialState));
            operations.Add(operation);
            partialState = Apply(partialState, partialState.LastZxid + 1, new(header, operation)).State;
        }
        return new(new Multi(operations.DrainToImmutable()), l.Proposed);
    }

    /// <summary>Returns the state from before a failed multi request, without the request's partial changes. The leader
    /// validates later writes against this state.</summary>
    [Rule("COORD-PREP-3")]
    protected virtual ServiceState StateAfterFailedMulti(ServiceState before, ServiceState partialState) => before;

    /// <summary>The leader turns a client's write request into an operation, which all servers will apply. If the
    /// leader refuses the request, the operation is a <see cref="Fail"/> with the reason.</summary>
    private Operation Prepare(ServiceState state, SessionId caller, ImmutableArray<Identity> callers,
        WriteRequest request) => request switch
        {
            CreateRequest r => PrepareCreate(state.Tree, caller, callers, r),
            DeleteRequest r => PrepareDelete(state.Tree, callers, r),
            SetDataRequest r => PrepareSetData(state.Tree, callers, r),
            SetAclRequest r => PrepareSetAcl(state.Tree, callers, r),
            CheckRequest r => PrepareCheck(state.Tree, callers, r),
            DeleteContainerRequest r => PrepareDeleteContainer(state.Tree, callers, r),
            ReconfigRequest r => PrepareReconfig(state.Tree, callers, r),
            SyncRequest => PrepareSync(),
            OpenSessionRequest r => PrepareOpenSession(state, caller, r),
            CloseSessionRequest => new CloseSession(),
            _ => Refused(ErrorCode.Unimplemented),
        };

    /// <summary>The leader checks whether a client is allowed to create a znode. If several checks fail, the client
    /// gets the error of the first failed check.</summary>
    [Rule("COORD-PREP-4")]
    protected virtual Operation PrepareCreate(Tree tree, SessionId caller, ImmutableArray<Identity> callers,
        CreateRequest r)
    {
        if (r.HasTtl && CheckTtl(r.TtlMs) is var error and not ErrorCode.Ok) return Refused(error);
        if (!Enum.IsDefined(r.Mode) || !NamesParent(r.Path)) return Refused(ErrorCode.BadArguments);
        if (Access.Resolve(r.Acl, callers) is not { } acl) return Refused(ErrorCode.InvalidAcl);
        if (tree.Find(Paths.Parent(r.Path)) is not { } parent) return Refused(ErrorCode.NoNode);
        if (!Access.Allows(parent.Acl, Permissions.Create, callers)) return Refused(ErrorCode.NoAuth);

        var sequential = r.Mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential
            or CreateMode.PersistentSequentialWithTtl;
        var path = sequential ? Paths.Sequential(r.Path, SequenceNumber(parent)) : r.Path;
        if (!Paths.IsValid(path)) return Refused(ErrorCode.BadArguments);
        if (tree.Find(path) is not null) return Refused(ErrorCode.NodeExists);
        if (parent.IsEphemeral) return Refused(ErrorCode.NoChildrenForEphemerals);
        if (ExceedsQuota(tree, path, 1, r.Data.Length)) return Refused(ErrorCode.QuotaExceeded);

        var owner = r.Mode switch
        {
            CreateMode.Ephemeral or CreateMode.EphemeralSequential => Node.OwnerForSession(caller.Value),
            CreateMode.Container => Node.ContainerOwner,
            _ => r.HasTtl ? Node.OwnerForTtl(r.TtlMs) : 0,
        };
        return new Create(path, r.Data, acl, owner, sequential);
    }

    /// <summary>Validates the TTL of a new znode. Returns Ok if the TTL is allowed.</summary>
    [Rule("COORD-TTL-1")]
    protected virtual ErrorCode CheckTtl(long ttlMs) =>
        !settings.AllowsTtl ? ErrorCode.Unimplemented
        : ttlMs is <= 0 or > Node.MaxTtlMs ? ErrorCode.BadArguments
        : ErrorCode.Ok;

    /// <summary>Returns whether the leader must refuse to add znodes or bytes at a path, because of the hard quota of
    /// that znode or of an ancestor.</summary>
    [Rule("COORD-QUOTA-2")]
    protected virtual bool ExceedsQuota(Tree tree, string path, int znodes, int bytes)
    {
        if (!settings.EnforcesQuotas || tree.Quotas.IsEmpty) return false;
        foreach (var (_, quota) in tree.QuotasOver(path))
            if (quota.Forbids(new(znodes, bytes))) return true;
        return false;
    }

    /// <summary>Returns the number at the end of a new sequential znode's name. The number counts all children that the
    /// parent has ever had, so that no name is used twice.</summary>
    [Rule("COORD-PREP-5")]
    protected virtual int SequenceNumber(Node parent) => parent.Creations;

    /// <summary>The leader checks whether a client is allowed to delete a znode. The znode must have the expected
    /// version and no children.</summary>
    /// <remarks>The parent's ACL must also allow the deletion.</remarks>
    [Rule("COORD-PREP-6")]
    protected virtual Operation PrepareDelete(Tree tree, ImmutableArray<Identity> callers, DeleteRequest r)
    {
        if (!NamesParent(r.Path) || Paths.IsReserved(r.Path)) return Refused(ErrorCode.BadArguments);
        if (tree.Find(Paths.Parent(r.Path)) is not { } parent) return Refused(ErrorCode.NoNode);
        if (!Access.Allows(parent.Acl, Permissions.Delete, callers)) return Refused(ErrorCode.NoAuth);
        if (tree.Find(r.Path) is not { } node) return Refused(ErrorCode.NoNode);
        if (!IsExpected(r.Version, node.Version)) return Refused(ErrorCode.BadVersion);
        if (node.HasChildren) return Refused(ErrorCode.NotEmpty);
        return new Delete(r.Path);
    }

    /// <summary>Validates a client's <c>setData</c> request on the leader. The client needs write permission, and the
    /// znode must have the expected version. A successful write increments the version.</summary>
    [Rule("COORD-PREP-7")]
    protected virtual Operation PrepareSetData(Tree tree, ImmutableArray<Identity> callers, SetDataRequest r)
    {
        if (FindPermitted(tree, callers, r.Path, Permissions.Write, out var refused) is not { } node) return refused!;
        if (r.Path == Paths.Config && (settings.AllowsReconfig || IsReconfigured(tree)))
            return Refused(ErrorCode.BadArguments);
        if (ExceedsQuota(tree, r.Path, 0, r.Data.Length - node.Data.Length)) return Refused(ErrorCode.QuotaExceeded);
        return IsExpected(r.Version, node.Version)
            ? new SetData(r.Path, r.Data, node.Version + 1)
            : Refused(ErrorCode.BadVersion);
    }

    /// <summary>The leader checks whether a client may set a znode's ACL. The current ACL version must match the
    /// version in the request. A successful request increments the ACL version.</summary>
    [Rule("COORD-PREP-7")]
    protected virtual Operation PrepareSetAcl(Tree tree, ImmutableArray<Identity> callers, SetAclRequest r)
    {
        if (!Paths.IsValid(r.Path)) return Refused(ErrorCode.BadArguments);
        if (Access.Resolve(r.Acl, callers) is not { } acl) return Refused(ErrorCode.InvalidAcl);
        if (FindPermitted(tree, callers, r.Path, Permissions.Admin, out var refused) is not { } node) return refused!;
        return IsExpected(r.Version, node.Aversion)
            ? new SetAcl(r.Path, acl, node.Aversion + 1)
            : Refused(ErrorCode.BadVersion);
    }

    /// <summary>The leader checks whether a znode has the version that the client expects. In a multi request, a wrong
    /// version makes the whole request fail.</summary>
    [Rule("COORD-PREP-7")]
    protected virtual Operation PrepareCheck(Tree tree, ImmutableArray<Identity> callers, CheckRequest r)
    {
        if (FindPermitted(tree, callers, r.Path, Permissions.Read, out var refused) is not { } node) return refused!;
        return IsExpected(r.Version, node.Version) ? new Check(r.Path) : Refused(ErrorCode.BadVersion);
    }

    /// <summary>The leader checks whether a container znode can be deleted. The znode must have no children, and its
    /// parent's ACL must allow the deletion.</summary>
    [Rule("COORD-PREP-8")]
    protected virtual Operation PrepareDeleteContainer(Tree tree, ImmutableArray<Identity> callers,
        DeleteContainerRequest r)
    {
        if (!NamesParent(r.Path) || Paths.IsReserved(r.Path)) return Refused(ErrorCode.BadArguments);
        if (tree.Find(Paths.Parent(r.Path)) is not { } parent || tree.Find(r.Path) is not { } node)
            return Refused(ErrorCode.NoNode);
        if (!Access.Allows(parent.Acl, Permissions.Delete, callers)) return Refused(ErrorCode.NoAuth);
        if (!node.IsContainer) return Refused(ErrorCode.BadVersion);
        return node.HasChildren ? Refused(ErrorCode.NotEmpty) : new DeleteContainer(r.Path);
    }

    /// <summary>A client's <c>sync</c> becomes a transaction that changes nothing. The client gets the response after
    /// this transaction is committed.</summary>
    /// <remarks>A deposed leader can't commit the transaction. After the <c>sync</c>, the client therefore reads no
    /// data that is older than the <c>sync</c>.</remarks>
    [Rule("COORD-SYNC-1")]
    protected virtual Operation PrepareSync() => new Barrier();

    /// <summary>The leader turns a client's request for a new session into a transaction. It refuses the request if the
    /// session id is already in use.</summary>
    [Rule("COORD-SESSION-1")]
    protected virtual Operation PrepareOpenSession(ServiceState state, SessionId session, OpenSessionRequest r) =>
        state.Sessions.ContainsKey(session)
            ? Refused(ErrorCode.SessionExpired)
            : new CreateSession(r.TimeoutMs, r.Password);

    /// <summary>Creates a <c>Fail</c> operation, which the leader proposes in place of a rejected write. Applying this
    /// operation changes no data.</summary>
    [Rule("COORD-PREP-9")]
    private static Fail Refused(ErrorCode error) => new(error, -1);

    private static bool NamesParent(string path) => path.Contains('/') && !path.Contains('\0');

    private static bool IsExpected(int expected, int actual) => expected == -1 || expected == actual;

    private static Node? FindPermitted(Tree tree, ImmutableArray<Identity> callers, string path, Permissions wanted,
        out Fail? refused)
    {
        var node = tree.Find(path);
        refused = !Paths.IsValid(path) ? Refused(ErrorCode.BadArguments)
            : node is null ? Refused(ErrorCode.NoNode)
            : !Access.Allows(node.Acl, wanted, callers) ? Refused(ErrorCode.NoAuth)
            : null;
        return refused is null ? node : null;
    }
}
