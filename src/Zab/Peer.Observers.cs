namespace Reference.Zab;

/// <summary>The rules for observers, which follow the leader and apply its commits, but don't vote. Voters never wait
/// for an observer. But it acknowledges like a follower, so that a reconfig can make it a voter.</summary>
public partial class Peer
{
    [Rule("ZAB-OBS-1")]
    protected virtual bool IsObserver(NodeId server) => settings.Observers.Contains(server);

    /// <summary>Returns whether a server is outside every quorum: an observer, a server that a reconfig has yet to add,
    /// or a server that a reconfig has removed.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool IsOutsider(NodeState s, NodeId server) => !MembersOf(s).Counts(server);

    /// <summary>Decides whether a notification is a vote, or only asks who leads. During an election, any server
    /// may vote, because this server may have missed the reconfig that added it.</summary>
    [Rule("ZAB-OBS-2")]
    private Step OnVoteOrQuestion(NodeState s, NodeId from, Notification m) =>
        s.Phase != Phase.Election && IsOutsider(s, from) && !IsLeader(s, from)
            ? OnObserverAsks(s, from, m).Then(n => new(WithBallot(n, from, m), []))
            : OnNotification(s, from, m);

    /// <summary>A notification from an observer isn't a vote. It only asks who the leader is.</summary>
    [Rule("ZAB-OBS-2")]
    protected virtual Step OnObserverAsks(NodeState s, NodeId from, Notification m) =>
        s.Phase != Phase.Election ? RepeatLeader(s, from, m) : Ignore(s, "an observer has no vote");

    /// <summary>An observer's CEPOCH is handled like a follower's. It may have promised a failed epoch while it was a
    /// voter, and could otherwise never join.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step OnObserverJoins(NodeState s, NodeId from, CEpoch m) => OnCEpoch(s, from, m);

    /// <summary>A leader sends NEWEPOCH to observers only once it is established. Otherwise an observer could accept
    /// the epoch of a leader that fails, and then be unable to join a leader with a lower epoch.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step AdmitObservers(NodeState s) =>
        s.IsEstablished ? SendNewEpoch(s, id => IsOutsider(s, id)) : new(s, []);
}
