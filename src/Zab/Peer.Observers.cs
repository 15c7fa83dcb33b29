namespace Reference.Zab;

/// <summary>The rules for observers, which follow a leader like servers that have lost their data, but for ever. The
/// others never wait for an observer, and decide nothing by what it says.</summary>
public partial class Peer
{
    [Rule("ZAB-OBS-1")]
    protected virtual bool IsObserver(NodeId server) => settings.Observers.Contains(server);

    /// <summary>Returns whether a server follows without counting: an observer, or one that is yet to be added or has
    /// been removed.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool IsOutsider(NodeState s, NodeId server) =>
        settings.AllowsChanges ? !MembersOf(s).Counts(server) : IsObserver(server);

    /// <summary>Where members can change, every server earns a vote before a change may make it count.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool NeverVotes(NodeId server) => !settings.AllowsChanges && IsObserver(server);

    /// <summary>Returns whether this server may have a link to another. Two observers have nothing to tell each
    /// other.</summary>
    [Rule("ZAB-OBS-1")]
    private bool MayLinkTo(NodeId peer) => peer != Self && (settings.AllowsChanges
        || Members.Contains(peer) || (settings.Observers.Contains(peer) && Members.Contains(Self)));

    /// <summary>An observer's notification is no vote, but only the question who leads.</summary>
    [Rule("ZAB-OBS-2")]
    protected virtual Step OnObserverAsks(NodeState s, NodeId from, Notification m) =>
        s.Phase != Phase.Election && HasNoLeader(m)
            ? new(s, [new Send(from, BallotOf(s))])
            : Ignore(s, "an observer has no vote");

    /// <summary>A leader takes on an observer, whose accepted epoch neither raises the leader's nor deposes
    /// it. Only one with a vote can have promised an epoch that failed, and needs a later one to join.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step OnObserverJoins(NodeState s, NodeId from, CEpoch m)
    {
        if (s.Leading is not { } term) return Ignore(s, "this server doesn't lead");
        if (LearnerOf(s, from) is not null) return Ignore(s, "the sender has already sent CEPOCH on this link");
        if (HasLaterEpoch(term, m) && m.HasVote && !NeverVotes(from)) return OnCEpoch(s, from, m);
        if (HasLaterEpoch(term, m)) return Ignore(s, "the observer has followed a later leader");

        var observer = new Learner(from, LearnerStage.Joined, Zxid.Zero, WasHeardFrom: true, Zxid.Zero, []);
        return AdmitObservers(With(s, observer with { HasVote = false }));
    }

    /// <summary>Observers get NEWEPOCH only from an established leader. So they never accept an epoch that fails, which
    /// would keep them from joining a leader with a lower one.</summary>
    [Rule("ZAB-OBS-3")]
    protected virtual Step AdmitObservers(NodeState s) =>
        s.IsEstablished ? SendNewEpoch(s, id => IsOutsider(s, id)) : new(s, []);
}
