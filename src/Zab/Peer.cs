global using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Zab;

/// <summary>The rules of ZAB for one server. The method <see cref="Take"/> gets the server's state and an input, and
/// returns the server's next state.</summary>
/// <remarks>Election, discovery, synchronization and broadcast have a file each. More files handle heartbeats, wins,
/// failures, catch-up, finished writes, stalled disks, lost data, restores, observers and reconfig. Each rule is a
/// small method, so a test can replace exactly one rule by a buggy version.</remarks>
public partial class Peer(PeerSettings settings)
{
    public PeerSettings Settings => settings;

    protected NodeId Self { get; } = settings.Self;

    /// <summary>The voters in the config file. Inside <see cref="HasQuorum"/>, these are the voters to count, which a
    /// reconfig may have changed. Elsewhere, <see cref="MembersOf"/> returns the current members.</summary>
    protected ImmutableSortedSet<NodeId> Members { get; private set; } = settings.Members;

    /// <summary>Returns the state of a server that starts with this data on its disk. The server's first input must be
    /// <see cref="Started"/>.</summary>
    /// <remarks>The application must already have loaded the snapshot at which the history begins.</remarks>
    [Rule("ZAB-DISK-3"), Rule("ZAB-ELECT-14")]
    public static NodeState Recover(Durable disk) => new()
    {
        Durable = disk,
        SyncedAcceptedEpoch = disk.AcceptedEpoch,
        SyncedCurrentEpoch = disk.CurrentEpoch,
        HasVote = disk.HasVote,
        IsBackingOff = disk.EarlyCrashes > 1,
        Failures = Math.Clamp(disk.EarlyCrashes - 1, 0, MaxFailuresFromCrashes),
        Committed = disk.History.Base,
        Delivered = disk.History.Base,
    };

    /// <summary>Gives one input to the server. Returns the server's new state, and the effects to carry out.</summary>
    public Step Take(NodeState s, Input input) => input switch
    {
        Received r => OnReceived(s, r.From, r.Message),
        Persisted p when s.IsStalled || s.HasGivenWay => OnPersisted(s, p.Count).Then(OnDiskWorks),
        Persisted p => OnPersisted(s, p.Count),
        Proposed { Txn.Members: { } wanted } p => OnChangeProposed(s, p.Txn, wanted),
        Proposed p => OnProposed(s, p.Txn),
        AlarmFired a => OnAlarm(s, a.Alarm),
        Connected c => OnConnected(s, c.Peer),
        Disconnected d => OnDisconnected(s, d.Peer),
        SnapshotWanted => OnSnapshotWanted(s),
        SnapshotTaken t => OnSnapshotTaken(s, t.Zxid),
        Started => StartRound(s, s.Round + 1),
        WriteOverdue => OnWriteOverdue(s),
        CommitRecalled c => OnCommitRecalled(s, c.Zxid),
    };

    private Step OnMessage(NodeState s, NodeId from, Message message) => message switch
    {
        Propose or Diff or Trunc or Snap or NewLeader when CopiesFrom(s, from) => CopyHistory(s, message),
        Propose m => OnPropose(s, from, m),
        Ack m => OnAck(s, from, m),
        Commit m => OnCommit(s, from, m),
        Ping => OnPing(s, from),
        Pong => OnPong(s, from),
        Notification m when HasSameFounders(s, m) && !s.FixedPeers.Contains(from) => OnVoteOrQuestion(s, from, m),
        Notification m => OnMembersHeard(s, from, m),
        CEpoch m when IsOutsider(s, from) => OnObserverJoins(s, from, m),
        CEpoch m => OnCEpoch(s, from, m),
        NewEpoch m => OnNewEpoch(s, from, m),
        AckEpoch m when IsLeader(s, from) => OnHistoryWanted(s, from, m),
        AckEpoch m => OnAckEpoch(s, from, m),
        Diff m => OnDiff(s, from, m),
        Trunc m => OnTrunc(s, from, m),
        Snap m => OnSnap(s, from, m),
        NewLeader m => OnNewLeader(s, from, m),
        AckNewLeader m => OnAckNewLeader(s, from, m),
        UpToDate m => OnUpToDate(s, from, m),
    };

    private Step OnAlarm(NodeState s, Alarm alarm) => alarm switch
    {
        Alarm.ElectionResend => OnElectionResend(s),
        Alarm.ElectionSettles => OnElectionSettles(s),
        Alarm.Discovery => OnDiscoveryLimit(s),
        BackoffTimer when s.Phase == Phase.Broadcast && HasBackoffOrResentVotes(s) => OnBackoffEnds(s),
        Alarm.Synchronization => OnSynchronizationLimit(s),
        Alarm.Heartbeat => OnHeartbeat(s),
        Alarm.QuorumCheck => OnQuorumCheck(s),
        Alarm.Backoff => OnBackoffEnds(s),
        Alarm.LeaderSilent => OnLeaderSilent(s),
        _ => throw new ArgumentOutOfRangeException(nameof(alarm), alarm, "no rule sets this alarm"),
    };

    /// <summary>Returns whether these servers include more than half of the <see cref="Members"/>. Other servers don't
    /// count, and a server that the list names twice counts only once. Every quorum is counted by this rule, before,
    /// during and after a reconfig.</summary>
    [Rule("ZAB-QUORUM-1")]
    protected virtual bool HasQuorum(IEnumerable<NodeId> servers) => Quorum.Holds(servers, Members);

    /// <summary>A quorum is a majority of the voters. During a reconfig, it must also be a majority of the old
    /// voters.</summary>
    [Rule("ZAB-RECONF-2")]
    protected virtual bool IsQuorumOf(MemberConfig members, IEnumerable<NodeId> servers) =>
        Among(members.Voters).HasQuorum(servers) && (!members.IsJoint || Among(members.Former).HasQuorum(servers));

    private bool IsQuorum(NodeState s, IEnumerable<NodeId> servers) => IsQuorumOf(MembersOf(s), servers);

    /// <summary>Returns this object, or a copy of it, with the given voters as its <see cref="Members"/>. So a subclass
    /// that overrides <see cref="HasQuorum"/> also counts the voters that a reconfig has chosen.</summary>
    private Peer Among(ImmutableSortedSet<NodeId> voters)
    {
        if (ReferenceEquals(voters, Members)) return this;
        var copy = (Peer)MemberwiseClone();
        copy.Members = voters;
        return copy;
    }

    /// <summary>Inserts a server id into a sorted list, even if the list already contains this id.</summary>
    private static ImmutableArray<NodeId> InsertSorted(ImmutableArray<NodeId> ids, NodeId id)
    {
        var at = 0;
        while (at < ids.Length && ids[at] <= id) at++;
        return ids.Insert(at, id);
    }

    private static Step Ignore(NodeState s, string why) => new(s, [], why);

    private static bool IsLeader(NodeState s, NodeId from) => s.Following is not null && s.Vote.Candidate == from;

    private static Learner? LearnerOf(NodeState s, NodeId id)
    {
        if (s.Leading is null) return null;
        foreach (var learner in s.Leading.Learners)
        {
            if (learner.Id == id) return learner;
        }

        return null;
    }

    private static NodeState With(NodeState s, Learner learner)
    {
        var learners = s.Leading!.Learners;
        for (var at = 0; ; at++)
        {
            if (at == learners.Length || learners[at].Id > learner.Id)
                return s with { Leading = s.Leading with { Learners = learners.Insert(at, learner) } };
            if (learners[at].Id == learner.Id)
                return s with { Leading = s.Leading with { Learners = learners.SetItem(at, learner) } };
        }
    }
}
