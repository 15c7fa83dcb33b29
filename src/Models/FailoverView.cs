using System.Numerics;
using Reference.Zab;
using M = Reference.Models.Compiled.Failover;

namespace Reference.Models;

/// <summary>Converts a ZAB server's state into a state of the model in spec/proofs/Failover.dfy.</summary>
internal sealed class FailoverView(Peer core, ImmutableSortedSet<NodeId> servers)
{
    private static readonly M._IStanding[] Standings =
        [new M.Standing_Looking(), new M.Standing_Following(), new M.Standing_Leading(), new M.Standing_Joining()];

    private static readonly M._IRole Elects = new M.Role_Elects(), Follows = new M.Role_Follows(),
        Leads = new M.Role_Leads();

    /// <summary>Most steps begin in the state that the last step ended in. Threads may race for this.</summary>
    private Tuple<NodeState, M._IServer>? _last;

    private Tuple<ImmutableSortedSet<NodeId>, Dafny.ISet<BigInteger>>? _voters;

    /// <summary>The model knows a server by its index here.</summary>
    public NodeId[] Servers { get; } = [.. servers];

    public NodeId Self => core.Settings.Self;

    public static Dafny.ISequence<T> Row<T>(T[] items) =>
        items.Length == 0 ? Dafny.Sequence<T>.Empty : Dafny.Sequence<T>.FromArray(items);

    /// <summary>Returns a view that also has the voters and the peers of this state.</summary>
    public FailoverView Including(NodeState s) =>
        core.MembersOf(s).Voters is var voters && servers.IsSupersetOf(voters) && servers.IsSupersetOf(s.Connected)
            ? this
            : new(core, servers.Union(voters).Union(s.Connected));

    /// <summary>A server that is known only from a peer's vote gets the number after the last.</summary>
    public int NumberOf(NodeId id) => Array.IndexOf(Servers, id) is >= 0 and var number ? number : Servers.Length;

    public M._IBallot BallotOf(Notification m) =>
        new M.Ballot(Standings[(int)m.Standing], VoteOf(m.Vote), m.CanVote ?? true);

    public M._IServer Of(NodeState s) =>
        (_last is { } last && ReferenceEquals(last.Item1, s) ? last : _last = new(s, Convert(s))).Item2;

    private static int StageOf(NodeState s) => s switch
    {
        { Following.Stage: var stage } => (int)stage + (stage < FollowerStage.Receiving ? 1 : 0),
        { Leading.Epoch: > 0 } => (int)s.Phase,
        _ => 0,
    };

    /// <summary>Returns how many writes are in flight up to the last one of this role's epoch.</summary>
    private static int AwaitedBy(NodeState s)
    {
        var isWaiting = s.Following is { Stage: FollowerStage.Promising or FollowerStage.Entering }
            || (s.Leading is not null && s.SyncedCurrentEpoch < s.Epoch);
        var count = isWaiting ? s.Outstanding.Writes.Count : 0;
        while (count > s.Outstanding.Abandoned && s.Outstanding.Writes[count - 1] is not (AcceptEpoch or EnterEpoch))
            count--;
        return count > s.Outstanding.Abandoned ? count : 0;
    }

    private M.Vote VoteOf(Vote vote) =>
        new(vote.CurrentEpoch, vote.LastZxid.Value, NumberOf(vote.Candidate), vote.Failures);

    private Dafny.ISet<BigInteger> NumbersOf(ImmutableSortedSet<NodeId> voters) =>
        (_voters is { } last && ReferenceEquals(last.Item1, voters) ? last : _voters =
            new(voters, Dafny.Set<BigInteger>.FromCollection(voters.Select(id => (BigInteger)NumberOf(id))))).Item2;

    /// <summary>Whether a server that isn't a voter acts as one, because of a reconfig (ZAB-RECONF-6 and 7).</summary>
    private bool StandsIn(NodeState s, MemberConfig members) => !members.Voters.Contains(Self)
        && ((members.Former.Contains(Self) && (members.IsJoint || s.Committed < members.At || s.Leading is not null))
            || (s.IsEstablished && members.At.Epoch == s.Epoch)
            || (s.Phase == Phase.Election
                && s.Ballots.GetValueOrDefault(s.Vote.Candidate)?.Members?.Counts(Self) == true));

    /// <summary>A leader's members are in doubt if it has yet to commit them, or has only just copied them. A
    /// voter's are if a peer says that a later reconfig has removed it.</summary>
    private bool IsChanging(NodeState s, MemberConfig members) =>
        members.IsJoint || StandsIn(s, members)
        || (s.Leader is null && s.Ballots.Any(b => b.Value.Members?.At > members.At && !b.Value.Members.Counts(b.Key)))
        || (s.Leading is not null && members.At > (s.IsEstablished ? s.Committed : s.Vote.LastZxid));

    private M.Server Convert(NodeState s)
    {
        var (members, peers) = (core.MembersOf(s), new M._IPeer[Servers.Length]);
        for (var p = 0; p < peers.Length; p++) peers[p] = PeerOf(s, Servers[p]);
        return new(NumberOf(Self), NumbersOf(members.Voters), IsChanging(s, members),
            observes: !members.Voters.Contains(Self) && !StandsIn(s, members), core.Settings.MaxUnansweredVotes,
            Row(peers), s.Leading is not null ? Leads : s.Following is not null ? Follows : Elects, StageOf(s),
            VoteOf(s.Vote), own: VoteOf(new(Self, s.Durable.CurrentEpoch, s.LastZxid) { Failures = s.Failures }),
            s.UnansweredVotes, s.Settling, s.IsBackingOff, s.HasVote, s.IsStalled,
            s.Outstanding.Writes.Count, AwaitedBy(s),
            epoch: s.Leading is { Epoch: 0 } choosing ? choosing.MaxAccepted + 1
                : s.Leading?.Epoch ?? s.Durable.AcceptedEpoch,
            recent: VoteOf(s.Leading?.MostRecent ?? s.Vote), copies: s.Leading?.CatchUp is not null,
            spent: s.LastZxid.Epoch == s.Epoch && s.LastZxid.Counter >= core.Settings.LastCounter,
            s.LastZxid.Value, s.Committed.Value,
            gains: s.Durable.HasVote == s.HasVote ? 0
                : 1 + s.Outstanding.Writes.TakeWhile(w => w is not GainVote).Count());
    }

    private M.Peer PeerOf(NodeState s, NodeId id)
    {
        var ballot = s.Ballots.TryGetValue(id, out var told) ? BallotOf(told) : M.__default.NoBallot;
        var (linked, steady) = (s.Connected.Contains(id), s.SteadyVoters.Contains(id));
        foreach (var l in s.Leading?.Learners ?? [])
        {
            if (l.Id != id) continue;
            var refused = l is { Stage: LearnerStage.Promised, HasVote: true } && !s.Leading!.Promises.Contains(id);
            return new(linked, ballot, steady, (int)l.Stage + 1, l.HasVote, l.WasHeardFrom, refused, l.Position.Value,
                VoteOf(s.Leading!.Ahead.FirstOrDefault(history => history.Candidate == id)));
        }
        var position = id == Self ? s.Leading?.Position.Value ?? 0 : 0;
        return new(linked, ballot, steady, stage: 0, counts: false, alive: false, refused: false, position,
            M.__default.NoVote);
    }
}
