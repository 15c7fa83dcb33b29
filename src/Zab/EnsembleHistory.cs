namespace Reference.Zab;

/// <summary>A committed transaction that a server applied while it handled its latest input.</summary>
/// <param name="Position">The transaction's index in <see cref="EnsembleHistory.Log"/>. The value is -1 if the server
/// has loaded a snapshot whose last transaction isn't in that log.</param>
/// <param name="Entry">The transaction, with its zxid.</param>
/// <param name="IsFirst">Whether no server had applied the transaction before.</param>
public readonly record struct Delivery(int Position, Entry Entry, bool IsFirst);

/// <summary>Records what all servers have done. Some invariants need past events that the servers themselves
/// forget.</summary>
/// <remarks>The checker adds each step of a server with <see cref="After"/>, and then evaluates the invariants. When a
/// server restarts, the checker sees what the disk has kept: the server takes <see cref="Started"/> in a state that was
/// read from the disk.</remarks>
public sealed partial record EnsembleHistory : IFingerprinted
{
    /// <summary>The ensemble's initial voters. The configurations after a reconfig are in the servers'
    /// histories.</summary>
    [NotInFingerprint("they are the same in every state of a run")]
    public required ImmutableSortedSet<NodeId> Members { get; init; }

    /// <summary>For each server, the data that is certainly on its disk. A crash can't remove this data.</summary>
    public required ImmutableSortedDictionary<NodeId, Durable> Disks { get; init; }

    /// <summary>For each server that lost its disk, the contents of the disk just before the loss.</summary>
    public ImmutableSortedDictionary<NodeId, Durable> LostDisks { get; init; } =
        ImmutableSortedDictionary<NodeId, Durable>.Empty;

    /// <summary>All transactions that at least one server has applied, in the order in which they were
    /// applied.</summary>
    public Sequence<Entry> Log { get; init; } = [];

    /// <summary>The number of committed transactions that each server has applied.</summary>
    /// <remarks>The number is -1 if the service has loaded a snapshot whose last transaction isn't in
    /// <see cref="Log"/>.</remarks>
    public ImmutableSortedDictionary<NodeId, int> Applied { get; init; } = ImmutableSortedDictionary<NodeId, int>.Empty;

    /// <summary>For each epoch and leader, the servers that have promised to follow this leader in this
    /// epoch.</summary>
    /// <remarks>The entry is removed when a quorum has promised, or when the leader's term ends.</remarks>
    public ImmutableSortedDictionary<(int Epoch, NodeId Leader), ImmutableSortedSet<NodeId>> Promises { get; init; } =
        ImmutableSortedDictionary<(int Epoch, NodeId Leader), ImmutableSortedSet<NodeId>>.Empty;

    /// <summary>For each epoch, the leaders that have won a quorum for it. A leader wins a quorum when enough servers
    /// have promised to join its epoch. In a correct run, each epoch has at most one such leader.</summary>
    public ImmutableSortedDictionary<int, ImmutableSortedSet<NodeId>> PromisedLeaders { get; init; } =
        ImmutableSortedDictionary<int, ImmutableSortedSet<NodeId>>.Empty;

    /// <summary>Maps each epoch to its established leaders. In a correct run, each epoch has at most one.</summary>
    public ImmutableSortedDictionary<int, ImmutableSortedSet<NodeId>> Established { get; init; } =
        ImmutableSortedDictionary<int, ImmutableSortedSet<NodeId>>.Empty;

    /// <summary>For each server that currently acts as a leader, the transactions that it had when its epoch began.
    /// Leaders of different epochs can exist at the same time.</summary>
    public ImmutableSortedDictionary<(int Epoch, NodeId Leader), History> InitialHistories { get; init; } =
        ImmutableSortedDictionary<(int Epoch, NodeId Leader), History>.Empty;

    /// <summary>Whether the servers elect in rounds, as ZooKeeper does, so that other rounds' votes are void.</summary>
    [NotInFingerprint("it is the same in every state of a run")]
    internal bool HasRounds { get; init; }

    /// <summary>The history that a server had when it last voted for a less recent candidate, although it reached a
    /// quorum and had no more failures. A correct run has no such vote.</summary>
    public ImmutableSortedDictionary<(NodeId Node, int Round), Vote> OwnVotes { get; init; } =
        ImmutableSortedDictionary<(NodeId Node, int Round), Vote>.Empty;

    /// <summary>The latest step of the run: which server acted, its previous state, its input, and the result. Null
    /// before the first step.</summary>
    [NotInFingerprint("the invariants read this field only directly after the step")]
    public (NodeId Node, NodeState Before, Input Input, Step Step)? Latest { get; init; }

    /// <summary>The transactions that a server applied in the latest step of the run.</summary>
    [NotInFingerprint("the invariants read this field only directly after the step")]
    public ImmutableArray<Delivery> Deliveries { get; init; } = [];

    /// <summary>Returns an empty history for an ensemble that has never run.</summary>
    public static EnsembleHistory New(ImmutableSortedSet<NodeId> members) =>
        new() { Members = members, Disks = members.ToImmutableSortedDictionary(m => m, _ => Durable.New) };

    /// <summary>Adds one step of a server to this history, and returns the new history.</summary>
    public EnsembleHistory After(NodeId node, NodeState before, Input input, Step step)
    {
        var next = this with { Latest = (node, before, input, step), Deliveries = [] };
        var written = before.Durable;
        if (input is Started) next = next.AfterRestart(node, written);
        if (input is Persisted persisted) next = next.AfterSync(node, before.Outstanding.Writes, persisted.Count);
        if (input is SnapshotTaken taken)
            next = next with { Disks = next.Disks.SetItem(node, next.Disks[node].WithSnapshot(taken.Zxid, written)) };
        if (step.State.Phase == Phase.Election && step.State.Vote.Candidate != node)
            next = next.WithOwnVote(node, step.State);
        if (input is Started || (before.Leading is not null && step.State.Leading is null))
            next = next.AfterTermEnd(node);
        foreach (var effect in step.Effects) next = next.AfterEffect(node, step.State, effect);
        if (step.State.Leading is { } term) next = next.AfterLeaderStep(node, before, step.State, term);
        return next;
    }

    private EnsembleHistory WithOwnVote(NodeId node, NodeState state)
    {
        var own = new Vote(node, state.Durable.CurrentEpoch, state.LastZxid);
        var reached = state.Ballots.Where(b => b.Value is { Standing: not Standing.Joining, CanVote: not false }
            && b.Value.Members?.Counts(b.Key) != false).Select(b => b.Key);
        var couldWin = state.Failures <= state.Vote.Failures
            && (HasRounds || IsQuorum(state.Durable.History.Members, reached.Append(node)));
        return couldWin && RecencyOf(own).CompareTo(RecencyOf(state.Vote)) > 0
            ? this with { OwnVotes = OwnVotes.SetItem((node, state.Round), own) }
            : this;
    }

    private bool IsQuorum(MemberConfig? changed, IEnumerable<NodeId> servers) =>
        changed?.HasQuorum(servers) ?? Quorum.Holds(servers, Members);

    private static bool IsIntact(Durable disk) => disk is { HasVote: true, IsRestored: false };

    private EnsembleHistory AfterRestart(NodeId node, Durable disk)
    {
        var lost = IsIntact(Disks[node]) && !disk.HasVote ? LostDisks.SetItem(node, Disks[node]) : LostDisks;
        var restarted = this with { Disks = Disks.SetItem(node, disk), LostDisks = lost };
        return restarted.AfterRestore(node, disk.History.Base);
    }

    private EnsembleHistory AfterSync(NodeId node, Sequence<Write> writes, int count)
    {
        var disk = Disks[node];
        for (var i = 0; i < count; i++) disk = disk.After(writes[i]);
        return this with
        {
            Disks = Disks.SetItem(node, disk),
            LostDisks = IsIntact(disk) ? LostDisks.Remove(node) : LostDisks,
        };
    }

    private EnsembleHistory AfterEffect(NodeId node, NodeState after, Effect effect) => effect switch
    {
        Deliver e => AfterDelivery(node, new(e.Zxid, e.Txn)),
        Restore e => AfterRestore(node, e.Zxid),
        Send { Message: AckEpoch { Promised: true } } e when Promises.ContainsKey((after.Epoch, e.To))
            && !KnowsLaterMembers(Disks[node], Disks[e.To]) => AfterPromise(after.Epoch, e.To, node),
        Send { Message: NewEpoch m } => AfterPromise(m.Epoch, node, node),
        _ => this,
    };

    /// <summary>A leader that has missed a reconfig can get promises from a majority of the old voters, and another
    /// leader from the new ones. But one of the old voters has the reconfig, and its promise doesn't count
    /// (ZAB-DISC-7).</summary>
    private static bool KnowsLaterMembers(Durable follower, Durable leader) =>
        !Equals(follower.History.Members, leader.History.Members)
        && RecencyOf(follower).CompareTo(RecencyOf(leader)) > 0;

    private EnsembleHistory AfterPromise(int epoch, NodeId leader, NodeId who)
    {
        if (PromisedLeaders.TryGetValue(epoch, out var holders) && holders.Contains(leader)) return this;
        var promises = Promises.GetValueOrDefault((epoch, leader), []).Add(who);
        if (!IsQuorum(Disks[leader].History.Members, promises))
            return this with { Promises = Promises.SetItem((epoch, leader), promises) };
        return this with
        {
            Promises = Promises.Remove((epoch, leader)),
            PromisedLeaders = PromisedLeaders.SetItem(epoch, PromisedLeaders.GetValueOrDefault(epoch, []).Add(leader)),
        };
    }

    /// <summary>Forgets two facts about a leader that has stepped down: which transactions it had at the start of its
    /// epoch, and which followers accepted that epoch.</summary>
    private EnsembleHistory AfterTermEnd(NodeId node) => this with
    {
        Promises = Promises.RemoveRange(Promises.Keys.Where(p => p.Leader == node)),
        InitialHistories = InitialHistories.RemoveRange(InitialHistories.Keys.Where(h => h.Leader == node)),
    };

    private EnsembleHistory AfterDelivery(NodeId node, Entry entry)
    {
        var at = Applied[node];
        var next = this with { Deliveries = Deliveries.Add(new(at, entry, at == Log.Count)) };
        if (at < 0 || at > Log.Count) return next;
        return next with { Log = at == Log.Count ? Log.Add(entry) : Log, Applied = Applied.SetItem(node, at + 1) };
    }

    private EnsembleHistory AfterRestore(NodeId node, Zxid zxid)
    {
        var at = PositionAfter(zxid);
        return this with
        {
            Applied = Applied.SetItem(node, at),
            Deliveries = at < 0 ? Deliveries.Add(new(at, new(zxid, Payload.Empty), false)) : Deliveries,
        };
    }

    /// <summary>Counts the transactions in the log up to and including this zxid. Returns -1 if the log doesn't contain
    /// the zxid.</summary>
    private int PositionAfter(Zxid zxid)
    {
        if (zxid == Zxid.Zero) return 0;
        for (var i = Log.Count - 1; i >= 0; i--)
        {
            if (Log[i].Zxid == zxid) return i + 1;
        }

        return -1;
    }

    private EnsembleHistory AfterLeaderStep(NodeId node, NodeState before, NodeState after, Leading term)
    {
        var next = this;
        if (before.Phase < Phase.Synchronization && after.Phase >= Phase.Synchronization)
            next = next with
            {
                InitialHistories = next.InitialHistories.SetItem((term.Epoch, node), after.Durable.History),
            };
        if (!before.IsEstablished && after.IsEstablished)
            next = next with
            {
                Established =
                    next.Established.SetItem(term.Epoch, next.Established.GetValueOrDefault(term.Epoch, []).Add(node)),
            };
        return next;
    }
}
