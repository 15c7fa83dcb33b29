namespace Reference.Zab;

/// <summary>The rules for observers, which follow the leader and apply its commits, but don't vote. Voters never wait
/// for an observer, and its messages don't affect elections or commits.</summary>
public partial class Peer
{
    [Rule("ZAB-OBS-1")]
    protected virtual bool IsObserver(NodeId server) => settings.Observers.Contains(server);

    /// <summary>Returns whether a server is outside every quorum: an observer, a server that a reconfig has yet to add,
    /// or a server that a reconfig has removed.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool IsOutsider(NodeState s, NodeId server) => NeverVotes(server) || !MembersOf(s).Counts(server);

    /// <summary>Returns whether a server can never become a voter. If the members can change, any server can.
    /// Otherwise observers can't, and neither can servers that the config file doesn't list.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool NeverVotes(NodeId server) => !settings.AllowsChanges
        && (IsObserver(server) || !(Members.Contains(server) || settings.Observers.Contains(server)));

    /// <summary>Returns whether this server accepts a link to a peer. Two permanent observers need no link, because
    /// they have nothing to tell each other.</summary>
    [Rule("ZAB-OBS-1")]
    private bool MayLinkTo(NodeId peer) =>
        peer != Self && (!NeverVotes(peer) || (IsObserver(peer) && !NeverVotes(Self)));

    /// <summary>Decides whether a notification is a vote, or only asks who leads. During an election, any server that
    /// could be a voter may vote, because this server may have missed the reconfig that added it.</summary>
    [Rule("ZAB-OBS-2")]
    private Step OnVoteOrQuestion(NodeState s, NodeId from, Notification m) =>
        NeverVotes(from) || (s.Phase != Phase.Election && IsOutsider(s, from) && !IsLeader(s, from))
            ? OnObserverAsks(s, from, m)
            : OnNotification(s, from, m);

    /// <summary>A notification from an observer isn't a vote. It only asks who the leader is, and a server that knows
    /// the leader answers.</summary>
    [Rule("ZAB-OBS-2")]
    protected virtual Step OnObserverAsks(NodeState s, NodeId from, Notification m) =>
        s.Phase != Phase.Election && HasNoLeader(m)
            ? new(s, [new Send(from, BallotOf(s))])
            : Ignore(s, "an observer has no vote");

    /// <summary>A leader accepts an observer's CEPOCH. Unlike a follower's accepted epoch, the observer's neither
    /// raises the new epoch nor makes the leader step down.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step OnObserverJoins(NodeState s, NodeId from, CEpoch m)
    {
        if (s.Leading is not { } term) return Ignore(s, "this server doesn't lead");
        if (LearnerOf(s, from) is not null) return Ignore(s, "the sender has already sent CEPOCH on this link");
        if (HasLaterEpoch(term, m)) return Ignore(s, "the observer has followed a later leader");

        var observer = new Learner(from, LearnerStage.Joined, Zxid.Zero, WasHeardFrom: true, Zxid.Zero, []);
        return AdmitObservers(With(s, observer with { HasVote = false }));
    }

    /// <summary>A leader sends NEWEPOCH to observers only once it is established. Otherwise an observer could accept
    /// the epoch of a leader that fails, and then be unable to join a leader with a lower epoch.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step AdmitObservers(NodeState s) =>
        s.IsEstablished ? SendNewEpoch(s, id => IsOutsider(s, id)) : new(s, []);
}
