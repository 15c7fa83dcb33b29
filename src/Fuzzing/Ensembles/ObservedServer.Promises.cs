using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>What a server says is true, what it owes is paid without further traffic, and it leaves only for a
/// reason.</summary>
[Rule("ZAB-INV-23"), Rule("ZAB-INV-24"), Rule("ZAB-INV-25"), Rule("ZAB-INV-26"), Rule("ZAB-TIME-4")]
internal sealed partial class ObservedServer
{
    private static readonly Requirement
        Honest = new("ZAB-INV-23", "a server tells the truth about its history, and promises only what is on its disk"),
        Careful = new("ZAB-INV-23", "a leader picks an epoch above those of a quorum, and enters it with a quorum's "
            + "promises. A server that lost its data votes again only after a new commit"),
        Served = new("ZAB-INV-24", "a service gets each commit once and in order, and serves only when up to date"),
        Obeys = new("ZAB-INV-25", "a server does what its leader or its service asks, or ends its term"),
        Status = new("ZAB-INV-26", "the status of a server agrees with its messages, its writes and its service"),
        Answers = new("ZAB-LIVE-4", "a server answers, acknowledges, commits or gives up as soon as it can"),
        Stays = new("ZAB-TIME-4", "a server ends a term or a link only for a reason, and never too early");

    /// <summary>Who has promised this leader's epoch, even if the link broke later.</summary>
    private ImmutableHashSet<NodeId> _promised = [];

    /// <summary>The most that each voter has acknowledged to this leader, even if the link broke later.</summary>
    private ImmutableDictionary<NodeId, Zxid> _acked = [];

    private History Log => Written.History;

    private bool IsUpToDate => State.Phase == Phase.Broadcast;

    private Dialog? ToLeader => Links.Values.FirstOrDefault(link => link.Follows);

    /// <summary>The link to the follower whose history this leader has asked for.</summary>
    private Dialog? ToSource => Links.Values.FirstOrDefault(link => link.IsReversed && !link.Follows);

    private bool IsTrue(NodeId to, Dialog link, Message message) => message switch
    {
        Notification m => m.HasAcceptedEpoch == Written.AcceptedEpoch > 0 && m.CanVote == HasVote
            && (m.Standing != Standing.Following || m.Vote.Candidate != to),
        CEpoch m => (m.AcceptedEpoch, m.HasVote) == (Written.AcceptedEpoch, HasVote),
        NewEpoch m => m.Epoch == Disk.AcceptedEpoch && (link.IsMember ? m.Epoch >= link.Accepted : Service.Serves),
        AckEpoch m => Written.AcceptedEpoch == link.Epoch
            && (link.Follows ? m.Promised == (link.Votes && link.Epoch > link.Accepted)
                : !m.Promised && MayCopyFrom(link))
            && (!m.Promised || Disk.AcceptedEpoch == link.Epoch)
            && (m.CurrentEpoch, m.LastZxid) == (Written.CurrentEpoch, Log.Last)
            && m.EpochEnds.SequenceEqual(State.Durable.History.EpochEnds()),
        Diff m => m.From == link.Report!.LastZxid && Log.Contains(m.From),
        Trunc m => m.To < link.Report!.LastZxid && Shares(link, m.To) && !SharesAfter(link, m.To),
        Snap => !Shares(link, State.Durable.History.Base) && !SharesAfter(link, State.Durable.History.Base),
        Propose m => Log.Contains(m.Zxid),
        NewLeader m when link.Follows => (m.Epoch, m.LastZxid) == (Written.CurrentEpoch, Log.Last),
        NewLeader m => (m.Epoch, m.LastZxid) == (link.Epoch, Log.Last) && !IsAhead(link),
        AckNewLeader m => (m.Epoch, m.LastZxid) == (Disk.CurrentEpoch, link.Target) && IsOnDisk(m.LastZxid),
        Ack m => HasVote && IsOnDisk(m.Zxid),
        UpToDate m => m.Committed <= State.Delivered,
        Commit m => m.Zxid <= State.Delivered,
        _ => true,
    };

    private bool MayWrite(Write write) => write switch
    {
        AcceptEpoch w when State.Leader == Self && !HasLeft =>
            IsQuorumWith(link => link.Votes) && Links.Values.All(link => link.Accepted < w.Epoch)
            && (!MissesPeer || NowMs - _sinceMs >= setup.VoteMs || Last.Input is Connected),
        EnterEpoch w when ToSource?.Report is { } copied =>
            (w.Epoch, Log.Last) == (copied.CurrentEpoch, copied.LastZxid) && HasLeft,
        InstallSnapshot w when ToSource is not null => w.Zxid >= Log.Last,
        EnterEpoch when State.Leader == Self => 2 * (1 + _promised.Count) > setup.Members.Count,
        Append w when State.IsEstablished => w.Zxid.Counter <= setup.MaxCounter,
        GainVote => !Written.HasVote
            && (ToLeader is { } link ? Service.Applied > link.Target : IsMember(Self) && IsNew),
        _ => true,
    };

    private bool SuitsService(Effect effect) => effect switch
    {
        Deliver e => Log.Entries.ElementAtOrDefault(Log.IndexAfter(Service.Applied)) == new Entry(e.Zxid, e.Txn)
            && (Last.Input is CommitRecalled noted ? e.Zxid <= Recalled(noted)
                : ToLeader is null ? IsOnQuorum(e.Zxid) : Last.Input is Received { Message: Commit or UpToDate }),
        Restore e => e.Zxid == Log.Base && (Last.Input as Received)?.Message == new Snap(e.Zxid, e.Content),
        Activate e => !Service.Serves && (e.Epoch, e.Leader) == (Written.CurrentEpoch, Last.Before.Leader)
            && (e.Leader == Self ? Service.Applied == Log.Last && IsOnQuorum(Log.Last) : ToLeader?.Turn == 7),
        Depose => (Service.Serves || !HasVote) && HasLeft,
        TakeSnapshot e => e.Zxid == Service.Applied && e.Zxid > State.Durable.History.Base,
        _ => true,
    };

    private bool HasObeyed(Input input) => input switch
    {
        Received { Message: AckEpoch } when ToLeader is not null => Sent is [.., (_, NewLeader)],
        Received { Message: AckEpoch } r => !IsOvertakenBy(Links[r.From]),
        Received { Message: Diff m } => Log.Last == m.From,
        Received { Message: Trunc m } => Log.Last == m.To,
        Received { Message: Snap m } => Log.Last == m.Zxid && Service.Applied == m.Zxid,
        Received { Message: Propose m } => Log.Last == m.Zxid,
        Received { Message: NewLeader m } =>
            m == new NewLeader(Written.CurrentEpoch, Log.Last) && m.Epoch == State.Epoch,
        Received { Message: UpToDate m } => Service == (m.Committed, HasVote),
        Received { Message: Commit m } => Service.Applied == m.Zxid,
        Received { Message: Ping } r => Last.Step.Effects.Contains(new Send(r.From, new Pong())),
        CommitRecalled noted => Service.Applied >= Recalled(noted),
        Proposed p => Last.Step.Effects.Contains(new Persist(new Append(Log.Last, p.Txn))),
        SnapshotWanted => _node.Saving?.Last == Service.Applied || Service.Applied == State.Durable.History.Base,
        SnapshotTaken t => State.Durable.History.IndexAfter(t.Zxid)
            == Math.Min(setup.Retained, Last.Before.Durable.History.IndexAfter(t.Zxid)),
        _ => true,
    };

    /// <summary>Only a transaction of the noted epoch is known to precede the noted commit.</summary>
    private Zxid Recalled(CommitRecalled noted) =>
        Log.Entries.Select(e => e.Zxid).LastOrDefault(zxid => zxid.Epoch == noted.Zxid.Epoch && zxid <= noted.Zxid);

    private bool MayStepDown(Input input) => input switch
    {
        AlarmFired => HasWaitedLongEnough(),
        Received { Message: Notification } => !IsQuorumWith(link => link.Votes),
        Disconnected or Connected => !IsQuorumWith(link => link.Votes || VotesFor(Last.Before.Vote, link))
            || _hasLostTooMany || IsEpochLost && !Sources.Any(),
        Received { Message: CEpoch m } =>
            m.AcceptedEpoch > Last.Before.Epoch && m.AcceptedEpoch == State.Durable.AcceptedEpoch,
        Received { Message: AckEpoch } r => IsOvertakenBy(Links[r.From]) || IsEpochLost && !Sources.Any(),
        _ => Log.Last == Zxid.Of(Last.Before.Epoch, setup.MaxCounter),
    };

    /// <summary>A leader ends a copy when that is complete, when its source is gone, or for a follower's reasons.
    /// </summary>
    private bool MayEndCopy(Dialog source, Input input) => ToSource is null || (input as Received)?.Message switch
    {
        NewLeader => true,
        Snap m => source.IsCopying || m.Zxid < Log.Last,
        Diff or Trunc => source.IsCopying || MayLeave(Self, input),
        Propose => !source.IsCopying || MayLeave(Self, input),
        _ => false,
    };

    private bool MayPromise(Dialog link) => link.Votes && link.Report?.Promised != false && !IsAhead(link);

    /// <remarks>A follower refuses its leader's history only if obeying would leave a gap, or take back what the
    /// service has got.</remarks>
    private bool MayLeave(NodeId leader, Input input) => input switch
    {
        AlarmFired => HasWaitedLongEnough(),
        Connected c => c.Peer == leader,
        Disconnected d => d.Peer == leader,
        Received { Message: NewEpoch m } => m.Epoch < Written.AcceptedEpoch,
        Received { Message: Notification m } r => r.From == leader && m.Standing != Standing.Leading,
        Received { Message: Diff m } => m.From != Log.Last,
        Received { Message: Trunc m } => m.To < Service.Applied || !Log.Contains(m.To),
        Received { Message: Snap m } => m.Zxid < Service.Applied,
        Received { Message: Propose m } => !Log.Last.IsFollowedBy(m.Zxid),
        Received { Message: NewLeader m } => m != new NewLeader(Last.Before.Epoch, Log.Last),
        Received { Message: Commit m } => m.Zxid > Log.Last,
        _ => false,
    };

    private void CheckDebts()
    {
        if (ToLeader is { } own && Pending.IsEmpty)
            Require(Answers, !own.AwaitsFollower && (!own.HasEntered || !HasVote || own.Acked == Log.Last));
        if (State.Leader == Self)
            Require(Answers, Service.Serves ? !KeepsAnybodyWaiting() : !WaitsInVain() && !DelaysEpoch);

        Require(Status, State.Durable with { History = Log } == Written && State.LastZxid == Log.Last);
        Require(Status, (State.Delivered, IsUpToDate && HasVote) == Service && State.HasVote == HasVote);
        Require(Status,
            (State.SyncedAcceptedEpoch, State.SyncedCurrentEpoch) == (Disk.AcceptedEpoch, Disk.CurrentEpoch));
        Require(Status, State.Connected.SequenceEqual(Links.Keys));
        foreach (var (peer, link) in Links)
            Require(Status, link.Follows == (peer == State.Leader) && (link.Epoch == 0 || link.Epoch == State.Epoch)
                && (link.Turn == 0 || link.Follows || State.Leader == Self));
    }

    /// <remarks>A follower that lost its data needs a commit beyond the history that it has copied.</remarks>
    private bool KeepsAnybodyWaiting() =>
        Links.Values.Any(link => link.AwaitsLeader
            || link is { HasEntered: true, HasVote: false } && link.Target == Log.Last)
        || Service.Applied < Log.Last && IsOnQuorum(Log.Entries[Log.IndexAfter(Service.Applied)].Zxid,
            Links.Values.Where(link => link.IsMember).Select(link => link.Acked));

    /// <summary>Returns whether discovery goes on, although all its voters have answered NEWEPOCH, or a quorum has and
    /// the others can't save the epoch. A leader with failures may wait for their histories.</summary>
    private bool WaitsInVain() => Last is { Input: Received { Message: AckEpoch }, Step.Ignored: null }
        && ToSource is null && Written.CurrentEpoch < State.Epoch && IsQuorumWith(link => link.Votes)
        && Links.Values.Count(link => link.Votes && link.Report is null) is var awaited
        && (awaited == 0 || State.Failures == 0 && IsQuorumWith(HasAnswered)
            && 2 * (1 + _promised.Count + awaited) <= setup.Members.Count);

    private bool IsOnDisk(Zxid zxid) => zxid <= Disk.History.Last && zxid <= Log.Last;

    /// <summary>Returns whether a quorum is known to have this leader's epoch and a transaction on disk.</summary>
    private bool IsOnQuorum(Zxid zxid, IEnumerable<Zxid>? acked = null)
    {
        var own = Disk.CurrentEpoch == Last.Before.Epoch && IsOnDisk(zxid) ? 1 : 0;
        return 2 * (own + (acked ?? _acked.Values).Count(end => end >= zxid)) > setup.Members.Count;
    }

    /// <summary>Returns whether a voter has reported a more recent history than this leader has.</summary>
    private bool IsAhead(Dialog link) => link is { HasVote: true, Report: { } report }
        && RecencyOf(report).CompareTo((Written.CurrentEpoch, Log.Last)) > 0;

    /// <summary>Returns whether both this leader and the follower have a transaction.</summary>
    private bool Shares(Dialog link, Zxid zxid) =>
        Log.Contains(zxid) && link.Report!.EpochEnds.Any(end => end.Epoch == zxid.Epoch && zxid <= end);

    private bool SharesAfter(Dialog link, Zxid zxid) => Log.Entries.Any(e => e.Zxid > zxid && Shares(link, e.Zxid));
}
