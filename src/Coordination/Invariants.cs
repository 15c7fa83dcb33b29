namespace Reference.Coordination;

/// <summary>The invariants about a single server of the ZooKeeper service.</summary>
public static class Invariants
{
    [Rule("COORD-INV-1")]
    public static readonly Invariant<ServerState> EphemeralsHaveASession = new("COORD-INV-1",
        "every ephemeral znode has a live session",
        s => s.Committed.Tree.Ephemerals.Keys.All(s.Committed.Sessions.ContainsKey));

    [Rule("COORD-INV-2")]
    public static readonly Invariant<ServerState> EveryParentNamesItsChildren = new("COORD-INV-2",
        "parents and children agree, and the tree's counters match its znodes",
        s =>
        {
            var tree = s.Committed.Tree;
            var named = 0;
            ulong hash = 0;
            long size = 0;
            foreach (var (path, node) in tree.Nodes)
            {
                named++;
                hash += Tree.HashOf(path, node);
                size += path.Length + node.Data.Length;
                if (path != "/" && tree.Find(Paths.Parent(path))?.ChildMap.Find(Paths.Name(path)) is null)
                    return false;
                if (node.Creations < node.ChildMap.Count && path is not ("/" or "/zookeeper")) return false;
            }
            return named == tree.Count && hash == tree.Hash && size == tree.ApproximateSize;
        });

    [Rule("COORD-INV-3")]
    public static readonly Invariant<ServerState> NoClientIsAheadOfItsServer = new("COORD-INV-3",
        "a server serves no client that has seen a later zxid than the server has",
        s => s.Connections.Values.All(c => c.SeenZxid <= s.Committed.LastZxid));

    [Rule("COORD-INV-4")]
    public static readonly Invariant<ServerState> SessionsAreAttachedOnce = new("COORD-INV-4",
        "each served connection has its own session, and only served connections have watches",
        s => s.Attached.All(a =>
                s.Connections.TryGetValue(a.Value, out var c)
                && c.Session == a.Key && c.Phase != ConnectionPhase.Opening)
            && s.Connections.Values.Count(c => c.Phase != ConnectionPhase.Opening) == s.Attached.Count
            && s.Watches.ByConnection.Keys.All(s.Connections.ContainsKey));

    [Rule("COORD-INV-5")]
    public static readonly Invariant<ServerState> OnlyWritesBlockAConnection = new("COORD-INV-5",
        "requests of a connection wait only for a write",
        s => s.Connections.Values.All(c => c.Waiting.IsEmpty || c.Waiting[0].Request is WriteRequest));

    [Rule("COORD-INV-6")]
    public static readonly Invariant<ServerState> ProposedStateIsUpToDate = new("COORD-INV-6",
        "the leader checks new requests against the committed state with all outstanding proposals applied",
        s =>
        {
            if (s.Leadership is not { } l || HasMispredictedZxids(s)) return true;
            var expected = l.Outstanding.Aggregate(s.Committed,
                (state, p) => state.Apply(p.Applied.State.LastZxid, p.Transaction).State);
            return expected.Hash == l.Proposed.Hash;
        });

    [Rule("COORD-INV-28")]
    public static readonly Invariant<ServerState> QuotasCountTheirSubtrees = new("COORD-INV-28",
        "a quota's usage is the number of znodes in its subtree, and the size of their data",
        s => s.Committed.Tree.Quotas.All(quota =>
        {
            var sizes = s.Committed.Tree.Nodes.Where(n => IsWithin(n.Key, quota.Key)).Select(n => n.Value.Data.Length);
            return quota.Value.Used == new Amount(sizes.Count(), sizes.Sum(size => (long)size));

            static bool IsWithin(string path, string root) =>
                (path + "/").StartsWith(root + "/", StringComparison.Ordinal);
        }));

    /// <summary>After each step of a server, every ephemeral znode still has an open session.</summary>
    [Rule("COORD-INV-1")]
    public static readonly Invariant<(ServerState Before, ServerState After)> EphemeralsKeepASession = new(
        "COORD-INV-1",
        "every ephemeral znode has a live session",
        step => ReferenceEquals(step.Before.Committed.Tree.Ephemerals, step.After.Committed.Tree.Ephemerals)
                && ReferenceEquals(step.Before.Committed.Sessions, step.After.Committed.Sessions)
            || EphemeralsHaveASession.Holds(step.After));

    /// <summary>Checks that a newly created znode appears in its parent's list of children, and that a deleted znode
    /// disappears from that list.</summary>
    [Rule("COORD-INV-2")]
    public static readonly Invariant<(ServerState Before, ServerState After)> ChangesKeepTheTree = new("COORD-INV-2",
        "a transaction adds each created znode to its parent's children, and removes each deleted one",
        step => Changes(step).All(change =>
        {
            var tree = step.After.Committed.Tree;
            var isThere = tree.Find(change.Path) is not null;
            if (change.Path == "/") return true;
            var isListed = tree.Find(Paths.Parent(change.Path))?.ChildMap.Find(Paths.Name(change.Path)) is not null;
            return isListed == isThere;
        }));

    [Rule("COORD-INV-7")]
    public static readonly Invariant<(ServerState Before, ServerState After)> VersionsCountChanges = new("COORD-INV-7",
        "a znode's version rises by one with each change of its data",
        step => Changes(step).All(change =>
            change.Type != WatchEventType.DataChanged
            || step.Before.Committed.Tree.Find(change.Path) is not { } before
            || step.After.Committed.Tree.Find(change.Path) is not { } after
            || before.Czxid != after.Czxid
            || (change.Path, after.Version) is (Paths.Config, Reconfigure.ZnodeVersion)
            || after.Version == before.Version
                + Changes(step).Count(c => c.Path == change.Path && c.Type == WatchEventType.DataChanged)));

    [Rule("COORD-INV-8")]
    public static readonly Invariant<(ServerState Before, ServerState After)> SequenceNumbersCountCreations = new(
        "COORD-INV-8",
        "a sequential name has the number of children that its parent created before, and the counter rises by one "
            + "each time",
        step =>
        {
            if (step.After.LastApplied is not { } applied || ReferenceEquals(step.Before.LastApplied, applied))
                return true;
            var parents = applied.Changes.Where(c => c.Type == WatchEventType.Created)
                .Select(c => Paths.Parent(c.Path));
            foreach (var parent in parents.Distinct())
            {
                if (step.After.Committed.Tree.Find(parent) is not { } after) continue;
                // A multi can delete the parent and create it again, which restarts the parent's counter.
                var deletion = applied.Changes.LastIndexOf(new(WatchEventType.Deleted, parent, false));
                var creations = applied.Changes.Skip(deletion + 1)
                    .Where(c => c.Type == WatchEventType.Created && Paths.Parent(c.Path) == parent)
                    .ToImmutableArray();
                var first = after.Creations - creations.Length;
                var before = step.Before.Committed.Tree.Find(parent);
                if (before is not null && before.Czxid == after.Czxid && before.Creations != first) return false;
                for (var i = 0; i < creations.Length; i++)
                    if (creations[i].Sequential
                        && !creations[i].Path.EndsWith(Paths.Sequential("", first + i), StringComparison.Ordinal))
                        return false;
            }
            return true;
        });

    [Rule("COORD-INV-9")]
    public static readonly Invariant<(ServerState Before, ServerState After)> AppliedTransactionsStay = new(
        "COORD-INV-9",
        "an applied transaction stays applied",
        step => step.Before.Committed.LastZxid <= step.After.Committed.LastZxid);

    /// <summary>Checks that the leader applies each transaction to <c>Proposed</c> as soon as it proposes the
    /// transaction. <c>Proposed</c> is the state that includes uncommitted changes, and the leader uses it to validate
    /// later writes.</summary>
    [Rule("COORD-INV-6")]
    public static readonly Invariant<(ServerState Before, ServerState After)> ProposalsUpdateTheProposedState = new(
        "COORD-INV-6",
        "a step applies its new proposals, and nothing else, to the proposed state",
        step =>
        {
            if (step.After.Leadership is not { } after) return true;
            if (after.Outstanding.IsEmpty) return ReferenceEquals(after.Proposed, step.After.Committed);
            if (step.Before.Leadership is not { } before || ReferenceEquals(before.Outstanding, after.Outstanding))
                return true;
            if (step.After.LastApplied != step.Before.LastApplied) return true;
            var proposed = before.Proposed;
            for (var i = before.Outstanding.Count; i < after.Outstanding.Count; i++)
            {
                var proposal = after.Outstanding[i];
                proposed = proposed.Apply(proposal.Applied.State.LastZxid, proposal.Transaction).State;
            }
            return proposed.Hash == after.Proposed.Hash;
        });

    /// <summary>The invariants about the state of one server. Running servers don't check these invariants, because
    /// some checks look at every znode.</summary>
    public static readonly ImmutableArray<Invariant<ServerState>> OfServers =
    [
        EphemeralsHaveASession, EveryParentNamesItsChildren, NoClientIsAheadOfItsServer, SessionsAreAttachedOnce,
        OnlyWritesBlockAConnection, ProposedStateIsUpToDate, QuotasCountTheirSubtrees,
    ];

    /// <summary>The invariants that compare a server's state before and after one step. They don't visit every znode,
    /// so they are cheap enough to check in a running server.</summary>
    public static readonly ImmutableArray<Invariant<(ServerState Before, ServerState After)>> OfSteps =
    [
        EphemeralsKeepASession, ChangesKeepTheTree, VersionsCountChanges, SequenceNumbersCountCreations,
        AppliedTransactionsStay, ProposalsUpdateTheProposedState,
    ];

    /// <summary>Returns whether the leader has predicted a zxid that another transaction has since taken. The leader
    /// validates each write before ZAB numbers it, so the leader has to predict the write's zxid. ZAB can use up that
    /// zxid for an empty transaction of its own. A wrong prediction is harmless, because validation doesn't depend on
    /// zxids.</summary>
    private static bool HasMispredictedZxids(ServerState s) =>
        s.Leadership is { Outstanding: [var oldest, ..] } && oldest.Applied.State.LastZxid <= s.Committed.LastZxid;

    private static ImmutableArray<Change> Changes((ServerState Before, ServerState After) step) =>
        step.After.LastApplied is { } applied && !ReferenceEquals(step.Before.LastApplied, applied)
            ? applied.Changes
            : [];
}
