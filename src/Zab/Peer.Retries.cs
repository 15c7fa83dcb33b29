namespace Reference.Zab;

/// <summary>The rules that keep failed leaders from replacing each other for ever.</summary>
/// <remarks>A leader that steps down closes its links, which restarts the elections of other servers. A quick win
/// in the middle of that fails too, and so on. So a second attempt waits until the servers agree.</remarks>
public partial class Peer
{
    /// <summary>The backoff borrows this timer, which lasts <c>syncLimit</c> and is free until a leader is established.
    /// </summary>
    private static readonly SetAlarm BackoffTimer = new(Alarm.QuorumCheck);

    /// <summary>Returns whether a server that stops leading or following backs off for <c>syncLimit</c>.</summary>
    [Rule("ZAB-ELECT-10")]
    protected virtual bool BacksOffAfter(NodeState s) => s.Leading is not null;

    /// <summary>A candidate that backs off waits for <see cref="Alarm.ElectionSettles"/>, and begins that wait again
    /// whenever a connected voter doesn't vote as it does.</summary>
    [Rule("ZAB-ELECT-10")]
    private Step AwaitUnanimity(NodeState s)
    {
        if (!IsQuorum(s, Supporters(s)) || !s.Connected.All(Agrees)) return new(s with { Settling = false }, []);
        return s.Settling ? new(s, []) : new(s with { Settling = true }, [new SetAlarm(Alarm.ElectionSettles)]);

        bool Agrees(NodeId peer) => IsJoining(s, peer) || IsOutsider(s, peer)
            || (s.Ballots.GetValueOrDefault(peer) is { Standing: Standing.Looking } ballot
                && (ballot.Round, ballot.Vote) == (s.Round, s.Vote));
    }

    /// <summary>A leader that backs off chooses its epoch only when all its voters have joined. Otherwise a late one
    /// with a later epoch could make it step down again.</summary>
    [Rule("ZAB-ELECT-10")]
    private bool AwaitsVoters(NodeState s) =>
        s.IsBackingOff && s.Ballots.Keys.Any(voter => !IsOutsider(s, voter) && LearnerOf(s, voter) is null);

    /// <summary>After <c>syncLimit</c>, a quorum is enough again. Otherwise one server that disagrees for good, because
    /// it reaches other servers than we do, would block the election, and one that hangs would block the epoch.
    /// </summary>
    [Rule("ZAB-ELECT-10")]
    protected virtual Step OnBackoffEnds(NodeState s)
    {
        if (!s.IsBackingOff) return Ignore(s, "this server isn't backing off");
        var free = s with { IsBackingOff = false };
        if (s.Leading is { Epoch: 0 }) return ChooseEpoch(free);
        return s.Phase == Phase.Election ? Decide(free) : new(free, []);
    }

    /// <summary>A leader that has lost a link doesn't wait for a timeout. It steps down if it can no longer get a
    /// quorum, and goes on if it was waiting only for that server.</summary>
    [Rule("ZAB-ELECT-11")]
    protected virtual Step OnLeaderLosesLink(NodeState s)
    {
        if (!IsSupported(s)) return ResumeElection(s, "no quorum supports the leader");
        if (s.Epoch == 0) return ChooseEpoch(s);
        return s.Phase == Phase.Discovery && s.Leading!.Promises.Contains(Self) && IsEpochRejected(s)
            ? Leave(s, "a quorum answered NEWEPOCH, but too few servers promised the epoch")
            : new(s, []);
    }
}
