using Reference.Zab;
using M = Reference.Models.Compiled.Failover;

namespace Reference.Models;

/// <summary>Converts a ZAB server's state into a state of the model in spec/proofs/Failover.dfy.</summary>
internal sealed class FailoverView(PeerSettings settings)
{
    private static readonly M._IStanding[] Standings =
        [new M.Standing_Looking(), new M.Standing_Following(), new M.Standing_Leading(), new M.Standing_Joining()];

    private static readonly M._IRole Elects = new M.Role_Elects(), Follows = new M.Role_Follows(),
        Leads = new M.Role_Leads();

    /// <summary>Most steps begin in the state that the last step ended in. Threads may race for this.</summary>
    private Tuple<NodeState, M._IServer>? _last;

    /// <summary>The model knows a voter by its index here.</summary>
    public NodeId[] Voters { get; } = [.. settings.Members];

    public NodeId Self => settings.Self;

    public static Dafny.ISequence<T> Row<T>(T[] items) =>
        items.Length == 0 ? Dafny.Sequence<T>.Empty : Dafny.Sequence<T>.FromArray(items);

    public bool IsVoter(NodeId id) => NumberOf(id) < Voters.Length;

    /// <summary>Any server that isn't a voter gets the number after the last voter's.</summary>
    public int NumberOf(NodeId id) => Array.IndexOf(Voters, id) is >= 0 and var number ? number : Voters.Length;

    public M._IBallot BallotOf(Notification m) => new M.Ballot(Standings[(int)m.Standing], m.Round, VoteOf(m.Vote));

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

    private M.Vote VoteOf(Vote vote) => new(vote.CurrentEpoch, vote.LastZxid.Value, NumberOf(vote.Candidate));

    /// <remarks>In the model only an alarm ends a backoff, so an established leader keeps it. There it has no effect.
    /// </remarks>
    private M.Server Convert(NodeState s)
    {
        var peers = new M._IPeer[Voters.Length];
        for (var p = 0; p < peers.Length; p++) peers[p] = PeerOf(s, Voters[p]);
        return new(NumberOf(Self), bounded: true, settings.MaxUnansweredVotes, Row(peers),
            s.Leading is not null ? Leads : s.Following is not null ? Follows : Elects, StageOf(s),
            s.Round, VoteOf(s.Vote), own: VoteOf(new(Self, s.Durable.CurrentEpoch, s.LastZxid)),
            s.UnansweredVotes, s.Settling, backsOff: s.IsBackingOff || s.IsEstablished, s.HasVote, s.IsStalled,
            s.Outstanding.Writes.Count, AwaitedBy(s),
            epoch: s.Leading is { Epoch: 0 } choosing ? choosing.MaxAccepted + 1
                : s.Leading?.Epoch ?? s.Durable.AcceptedEpoch,
            refused: s is { Phase: Phase.Discovery, Leading: { } asking } && asking.Learners.Any(
                l => l is { Stage: LearnerStage.Promised, HasVote: true } && !asking.Promises.Contains(l.Id)),
            spent: s.LastZxid.Epoch == s.Epoch && s.LastZxid.Counter >= settings.LastCounter,
            s.LastZxid.Value, s.Committed.Value);
    }

    private M.Peer PeerOf(NodeState s, NodeId id)
    {
        var ballot = s.Ballots.TryGetValue(id, out var told) ? BallotOf(told) : M.__default.NoBallot;
        var linked = s.Connected.Contains(id);
        foreach (var l in s.Leading?.Learners ?? [])
            if (l.Id == id) return new(linked, ballot, (int)l.Stage + 1, l.HasVote, l.WasHeardFrom, l.Position.Value);
        var position = id == Self ? s.Leading?.Position.Value ?? 0 : 0;
        return new(linked, ballot, stage: 0, counts: false, alive: false, position);
    }
}
