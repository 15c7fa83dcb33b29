namespace Reference.Coordination;

public sealed partial record ServiceHistory
{
    [Rule("COORD-INV-10")]
    public static readonly Invariant<ServiceHistory> ReplicasAreEqual = new("COORD-INV-10",
        "after the same transaction, every server has the same state", w => w.DivergedAtZxid == 0);

    [Rule("COORD-INV-11")]
    public static readonly Invariant<ServiceHistory> SequentialNamesNeverRepeat = new("COORD-INV-11",
        "a znode never gets two children with the same sequential name", w => w.RepeatedPath is null);

    [Rule("COORD-INV-12")]
    public static readonly Invariant<ServiceHistory> ReadsNeverGoBack = new("COORD-INV-12",
        "a session never reads an older state than before", w => w.StaleReader == SessionId.None);

    [Rule("COORD-INV-13")]
    public static readonly Invariant<ServiceHistory> ResponsesKeepTheRequestOrder = new("COORD-INV-13",
        "a connection gets its responses in the order of its requests",
        w => w.Conversations.Values.All(c => c.InOrder));

    [Rule("COORD-INV-14")]
    public static readonly Invariant<ServiceHistory> OnlySilentSessionsExpire = new("COORD-INV-14",
        "a leader expires a session only after the session was silent for its whole timeout under this leader",
        w => w.Latest is not { Input: AlarmFired { Alarm: Alarm.Heartbeat } alarm } latest
            || latest.Step.Effects.OfType<Propose>().All(p =>
                p.Transaction.Operation is not CloseSession
                || !w.LastHeardMs.TryGetValue((latest.Server, p.Transaction.Header.Session), out var heardMs)
                || alarm.At.NowMs - heardMs
                    >= latest.Before.Leadership!.Proposed.Sessions[p.Transaction.Header.Session].TimeoutMs));

    [Rule("COORD-INV-15")]
    public static readonly Invariant<ServiceHistory> NoWatchEventIsMissed = new("COORD-INV-15",
        "a client that sets a watch again gets an event at once if the znode has changed since, and otherwise the "
            + "watch",
        w =>
        {
            if (w.Latest is not { Input: Requested { Request: SetWatchesRequest r } i, Step: { Ignored: null } step })
                return true;
            if (!step.Effects.OfType<Reply>().Any()) return true;
            var tree = step.State.Committed.Tree;
            return r.Data.All(p => IsSettled(p) || tree.Find(p)?.Mzxid <= r.SeenZxid && Has(WatchKind.Data, p))
                && r.Exist.All(p => IsSettled(p) || tree.Find(p) is null && Has(WatchKind.Data, p))
                && r.Child.All(p => IsSettled(p) || tree.Find(p)?.Pzxid <= r.SeenZxid && Has(WatchKind.Child, p));

            bool IsSettled(string path) => IsNotified(path) || !MayRead(step.State, i.Connection, tree.Find(path)?.Acl);
            bool IsNotified(string path) =>
                step.Effects.Any(e => e is Notify n && n.Path == path && n.Connection == i.Connection);
            bool Has(WatchKind kind, string path) => step.State.Watches.Has(kind, path, i.Connection);
        });

    [Rule("COORD-INV-16")]
    public static readonly Invariant<ServiceHistory> EventsComeBeforeResponses = new("COORD-INV-16",
        "a server sends a transaction's watch events before any response that shows the transaction",
        w =>
        {
            if (w.Latest is not { Input: Delivered d, Step: { Ignored: null } step, Before: var before }) return true;
            var events = ImmutableArray.CreateBuilder<Effect>();
            step.State.LastApplied!.Changes.Aggregate(before.Watches,
                (watches, change) => watches.Fire(change, events));
            var due = events.Where(IsDue).ToImmutableArray();
            return step.Effects.Where(IsDue).Take(due.Length).SequenceEqual(due);

            // A watch event is required only if the client has read permission under every ACL that the znode had
            // during this transaction.
            bool IsDue(Effect e) => e is not Notify n
                || MayRead(before, n.Connection, before.Committed.Tree.Find(n.Path)?.Acl)
                && (d.Transaction.Operation is Multi m ? m.Operations : [d.Transaction.Operation]).OfType<Create>()
                    .All(create => create.Path != n.Path || MayRead(before, n.Connection, create.Acl));
        });

    [Rule("COORD-INV-29")]
    public static readonly Invariant<ServiceHistory> NoZnodeExpiresEarly = new("COORD-INV-29",
        "a znode expires only without children, and after its data has stayed the same for its time to live",
        w => w.Latest is not { Input: Delivered { Transaction: { Operation: DeleteContainer o } t } } latest
            || latest.Step.Ignored is not null
            || latest.Before.Committed.Tree.Find(o.Path) is not { TtlMs: > 0 } node
            || (!node.HasChildren && t.Header.WallMs - node.MtimeMs > node.TtlMs));

    [Rule("COORD-INV-30")]
    public static readonly Invariant<ServiceHistory> ReadOnlyServersChangeNothing = new("COORD-INV-30",
        "a read-only server sends nothing to others, keeps its data unless ZAB delivers more, and confirms no write",
        w => w.Latest is not { Before.Role: Role.ReadOnly, Input: not (Delivered or Restored) } latest
            || (latest.Step.State.Committed.Hash == latest.Before.Committed.Hash
                && !latest.Step.Effects.Any(e => e is Propose or SendServer)
                && (latest.Input is not Requested { Request: WriteRequest and not CloseSessionRequest }
                    || latest.Step.Effects.OfType<Reply>().All(reply => reply.Result is ErrorResult))));

    [Rule("COORD-INV-31")]
    public static readonly Invariant<ServiceHistory> ReadOnlyClientsKnowIt = new("COORD-INV-31",
        "a read-only server admits only a client that allows it and owns no ephemeral znode, and tells it",
        w => w.Latest is not { Before.Role: Role.ReadOnly, Input: ConnectRequested i } latest
            || latest.Step.Effects.OfType<AnswerConnect>().All(answer => answer.IsReadOnly && i.AcceptsReadOnly
                && !latest.Before.Committed.Tree.Ephemerals.ContainsKey(answer.Session)));

    /// <summary>The invariants that involve more than one server, or more than one step of a simulated run.</summary>
    public static readonly ImmutableArray<Invariant<ServiceHistory>> Invariants =
    [
        ReplicasAreEqual, SequentialNamesNeverRepeat, ReadsNeverGoBack, ResponsesKeepTheRequestOrder,
        OnlySilentSessionsExpire, NoWatchEventIsMissed, EventsComeBeforeResponses, NoZnodeExpiresEarly,
        ReadOnlyServersChangeNothing, ReadOnlyClientsKnowIt,
    ];

    /// <summary>Events that must each happen in at least one simulated run, such as the expiry of a session. Without
    /// these events, some invariants would never be tested.</summary>
    public static readonly ImmutableArray<Reachable<ServiceHistory>> Goals =
    [
        new("a watch fired", w => w.Latest is { Input: Delivered } l && l.Step.Effects.Any(e => e is Notify)),
        new("a reconnected client got a missed event",
            w => w.Latest is { Input: Requested { Request: SetWatchesRequest } } l
                && l.Step.Effects.Any(e => e is Notify)),
        new("a session expired",
            w => w.Latest is { Input: AlarmFired } l
                && l.Step.Effects.Any(e => e is Propose { Transaction.Operation: CloseSession })),
        new("a session closed",
            w => w.Latest is { Input: Delivered d, Step.Ignored: null }
                && d.Transaction is { Operation: CloseSession, Header.Xid: not 0 }),
        new("a session moved",
            w => w.Latest is { Before.Leadership: { } before, Step.State.Leadership: { } after }
                && before.Owners.Any(o => after.Owners.GetValueOrDefault(o.Key, o.Value) != o.Value)),
        new("a multi failed",
            w => w.Latest is { Input: Delivered { Transaction.Operation: Fail { At: >= 0 } }, Step.Ignored: null }),
        new("a multi succeeded",
            w => w.Latest is { Input: Delivered { Transaction.Operation: Multi }, Step.Ignored: null }),
        new("a read waited for a write",
            w => w.Latest is { Input: Requested { Request: not WriteRequest } i } l
                && l.Step.State.Connections.TryGetValue(i.Connection, out var c) && c.Waiting.Count > 1),
        new("a leader had several outstanding transactions",
            w => w.Latest?.Step.State.Leadership is { Outstanding.Count: > 1 }),
        new("a client had seen newer data than its server",
            w => w.Latest is { Input: ConnectRequested i } l
                && i.LastZxidSeen > l.Before.Committed.LastZxid && l.Before.Role != Role.Inactive),
        new("a container was deleted",
            w => w.Latest is { Input: Delivered { Transaction.Operation: DeleteContainer }, Step.Ignored: null }),
        new("a sequential znode was created", w => w.CreatedAt.Count > 0),
        new("a deposed server closed its connections",
            w => w.Latest is { Input: Deposed } l && !l.Step.Effects.IsEmpty),
    ];

    private static bool MayRead(ServerState s, ConnectionId connection, AclList? acl) =>
        acl is null || Access.Allows(acl, Permissions.Read, s.Connections[connection].Identities);
}
