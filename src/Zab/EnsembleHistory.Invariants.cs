namespace Reference.Zab;

public sealed partial record EnsembleHistory
{
    /// <summary>All servers apply the same transactions in the same order.</summary>
    [Rule("ZAB-INV-7")]
    public static readonly Invariant<EnsembleHistory> AllDeliverTheSameLog = new("ZAB-INV-7",
        "all services apply the same transactions in the same order",
        e => e.Deliveries.All(d => d.Position >= 0 && d.Position < e.Log.Count && e.Log[d.Position] == d.Entry));

    /// <summary>A server applies a transaction only if no later election can remove this transaction.</summary>
    [Rule("ZAB-INV-8")]
    public static readonly Invariant<EnsembleHistory> DeliveredWasCommitted = new("ZAB-INV-8",
        "when a service is the first to apply a transaction, a quorum has it on disk and has entered the epoch that "
            + "committed it",
        e => !e.Deliveries.Any(d => d.IsFirst)
            || e.HoldsOnQuorum(disk =>
                disk.CurrentEpoch >= e.Latest!.Value.Step.State.Epoch
                && Has(disk, e.Deliveries.Last(d => d.IsFirst).Entry.Zxid)));

    /// <summary>A new leader has every transaction that earlier leaders committed.</summary>
    /// <remarks>An outdated leader may lack transactions of later epochs. This does no harm, because such a leader
    /// can't commit anything.</remarks>
    [Rule("ZAB-INV-9")]
    public static readonly Invariant<EnsembleHistory> LeadersHaveEveryCommittedTransaction = new("ZAB-INV-9",
        "an established leader has every transaction that was committed up to its epoch",
        e => e.NewlyEstablished is not { } leader
            || e.Log.All(entry =>
                entry.Zxid.Epoch > leader.Epoch
                || entry.Zxid <= leader.Durable.History.Base
                || HasEntry(leader.Durable.History, entry)));

    /// <summary>A server that lacks a committed transaction can't win an election. If such a server became the leader,
    /// the transaction would be lost.</summary>
    [Rule("ZAB-INV-10")]
    public static readonly Invariant<EnsembleHistory> ServersWithoutCommittedDataCannotWin = new("ZAB-INV-10",
        "a server that lacks a committed transaction can't win an election: a quorum of voters has a later epoch or "
            + "zxid",
        e =>
        {
            if (e.Log.IsEmpty) return true;
            var last = e.Log[e.Log.Count - 1].Zxid;
            return e.Disks.Values.All(disk => !disk.HasVote || Has(disk, last) || !e.CanElect(disk));
        });

    [Rule("ZAB-INV-11")]
    public static readonly Invariant<EnsembleHistory> OneLeaderPerEpoch = new("ZAB-INV-11",
        "at most one leader is established in an epoch",
        e => e.NewlyEstablished is not { } leader || e.Established[leader.Epoch].Count == 1);

    [Rule("ZAB-INV-12")]
    public static readonly Invariant<EnsembleHistory> OnePromisedLeaderPerEpoch = new("ZAB-INV-12",
        "a quorum promises an epoch to at most one leader",
        e => e.Latest is not { } latest
            || !e.PromisedLeaders.TryGetValue(latest.Step.State.Epoch, out var holders)
            || holders.Count == 1);

    [Rule("ZAB-INV-13")]
    public static readonly Invariant<EnsembleHistory> EstablishedOnAQuorumOfDisks = new("ZAB-INV-13",
        "when a leader is established, a quorum has its epoch and its initial history on disk",
        e => e.NewlyEstablished is not { Leading: { } term }
            || e.HoldsOnQuorum(disk => disk.CurrentEpoch >= term.Epoch && Has(disk, term.Initial)));

    /// <summary>A follower acknowledges NEWLEADER only after it has copied the leader's history to disk. The copy must
    /// begin with the whole history that the leader had when its epoch began.</summary>
    [Rule("ZAB-INV-14")]
    public static readonly Invariant<EnsembleHistory> FollowersAcknowledgeTheWholeInitialHistory = new("ZAB-INV-14",
        "a follower that acknowledges NEWLEADER has the leader's epoch "
            + "and exactly the leader's initial history on disk",
        e => e.Latest is not { } latest
            || !latest.Step.Effects.Any(x => x is Send { Message: AckNewLeader })
            || e.HasInitialHistory(latest.Node, latest.Step.State));

    /// <summary>A server that reaches a quorum never votes for a candidate whose history is less recent than its
    /// own, unless that candidate has fewer failures.</summary>
    /// <remarks>The invariant compares the histories at the time of the vote.</remarks>
    [Rule("ZAB-INV-15")]
    public static readonly Invariant<EnsembleHistory> NoVoterIsAheadOfItsLeader = new("ZAB-INV-15",
        "a new leader has the votes of a quorum, and no voter that reached a quorum was ahead of it",
        e => e.NewlyElected is not { } leader || e.WasElected(leader));

    [Rule("ZAB-INV-31")]
    public static readonly Invariant<EnsembleHistory> SnapshotsKeepTheMembers = new("ZAB-INV-31",
        "a server that loads a snapshot knows the members that were committed up to it",
        e => e.Latest is not { Input: Started or Received { Message: Snap }, Step.State.Durable.History: var history }
            || history.MembersAt(history.Base) == e.MembersAt(history.Base));

    /// <summary>All invariants that compare several servers.</summary>
    public static readonly ImmutableArray<Invariant<EnsembleHistory>> Invariants =
    [
        AllDeliverTheSameLog, DeliveredWasCommitted, LeadersHaveEveryCommittedTransaction,
        ServersWithoutCommittedDataCannotWin, OneLeaderPerEpoch, OnePromisedLeaderPerEpoch,
        EstablishedOnAQuorumOfDisks, FollowersAcknowledgeTheWholeInitialHistory, NoVoterIsAheadOfItsLeader,
        SnapshotsKeepTheMembers,
    ];

    /// <summary>Events that must each happen in at least one simulated run. If no run elected a leader, for example,
    /// the invariants about leaders would never be tested.</summary>
    public static readonly ImmutableArray<Reachable<EnsembleHistory>> Goals =
    [
        new("elected", e => e.NewlyElected is not null),
        new("joined an established leader", e =>
            e.Latest is { } l && l.Before.Phase == Phase.Election && l.Step.State.Following is not null
            && l.Input is Received { Message: Notification { Standing: not Standing.Looking } }),
        new("established", e => e.NewlyEstablished is not null),
        new("committed", e => e.Deliveries.Any(d => d.IsFirst)),
        new("diffed", e => FollowerAccepted<Diff>(e)),
        new("truncated", e => FollowerAccepted<Trunc>(e)),
        new("snapshotted", e => FollowerAccepted<Snap>(e)),
        new("trimmed by a snapshot", e => e.Latest is { Input: SnapshotTaken, Step.Ignored: null }),
        new("leader stepped down", e => e.Latest is { Before.Leading: not null, Step.State.Leading: null }),
        new("follower left", e => e.Latest is { Before.Following: not null, Step.State.Following: null }),
    ];

    internal MemberConfig? MembersAt(Zxid zxid) =>
        Log.Where(entry => entry.Zxid <= zxid).Select(entry => entry.Txn.Members).LastOrDefault(one => one is not null);

    private NodeState? NewlyEstablished =>
        Latest is { } l && !l.Before.IsEstablished && l.Step.State.IsEstablished ? l.Step.State : null;

    private NodeState? NewlyElected =>
        Latest is { } l && l.Before.Leading is null && l.Step.State.Leading is not null ? l.Step.State : null;

    private static bool FollowerAccepted<T>(EnsembleHistory e) where T : Message =>
        e.Latest is { Input: Received { Message: T }, Step: { Ignored: null, State.Following: not null } };

    private static (int, Zxid) RecencyOf(Durable disk) => (disk.CurrentEpoch, disk.History.Last);

    private static (int, Zxid) RecencyOf(Vote vote) => (vote.CurrentEpoch, vote.LastZxid);

    private static bool Has(Durable disk, Zxid zxid) => disk.History.Base >= zxid || disk.History.Contains(zxid);

    private static bool HasEntry(History history, Entry entry)
    {
        var index = history.IndexAfter(entry.Zxid) - 1;
        return index >= 0 && history.Entries[index] == entry;
    }

    /// <summary>Returns whether a quorum of servers have disks that meet a condition. If a server has lost its disk,
    /// the condition is tested on the last known content of that disk.</summary>
    private bool HoldsOnQuorum(Func<Durable, bool> holds)
    {
        var intact = Disks.Where(d => d.Value.HasVote && holds(d.Value));
        var lost = LostDisks.Where(l => holds(l.Value));
        var server = Latest!.Value.Step.State;
        return IsQuorum(server.Durable.History.MembersAt(server.Committed), intact.Concat(lost).Select(d => d.Key));
    }

    /// <summary>Returns whether a quorum could promise to the given candidate. The promise of a server with a more
    /// recent history doesn't count. Nor does a restored server's, which helps only the best candidate of
    /// all.</summary>
    internal bool CanElect(Durable candidate)
    {
        var voters = Disks.Where(d => IsIntact(d.Value) && RecencyOf(d.Value).CompareTo(RecencyOf(candidate)) <= 0);
        return IsQuorum(candidate.History.Members, voters.Select(d => d.Key));
    }

    private bool HasInitialHistory(NodeId node, NodeState state)
    {
        var disk = Disks[node];
        if (!InitialHistories.TryGetValue((state.Epoch, state.Vote.Candidate), out var initial)) return true;
        if (disk.CurrentEpoch != state.Epoch) return false;
        var known = disk.History.Base > initial.Base ? disk.History.Base : initial.Base;
        return Has(disk, initial.Last)
            && Between(disk.History, known, initial.Last).SequenceEqual(Between(initial, known, initial.Last));
    }

    private static IEnumerable<Entry> Between(History history, Zxid after, Zxid upTo) =>
        history.Entries.Where(e => e.Zxid > after && e.Zxid <= upTo);

    /// <summary>The notifications that count as votes for the server that has just been elected.</summary>
    internal ImmutableSortedDictionary<NodeId, Notification> WinningBallots()
    {
        var (node, before, input, step) = Latest!.Value;
        var all = input is Received { Message: Notification m } r ? before.Ballots.SetItem(r.From, m) : before.Ballots;
        return all.Where(b => b.Value.Vote.Candidate == node
                && (HasRounds ? b.Value.Round == step.State.Round : b.Value.Vote == step.State.Vote))
            .ToImmutableSortedDictionary();
    }

    private bool WasElected(NodeState leader) =>
        IsQuorum(leader.Durable.History.Members, WinningBallots().Keys.Append(Latest!.Value.Node))
        && WinningBallots().All(b => RecencyOf(b.Value.Vote).CompareTo(RecencyOf(leader.Durable)) <= 0
            && RecencyOf(OwnVotes.GetValueOrDefault((b.Key, b.Value.Round))).CompareTo(RecencyOf(leader.Durable)) <= 0);
}
