namespace Reference.Zab;

/// <summary>The rules that decide when a candidate has won the election, and when a leader has lost its
/// quorum.</summary>
/// <remarks>A leader that steps down closes its links, which changes other servers' votes. A candidate that wins while
/// the votes are changing can fail too, and this could repeat for ever. So only a server that isn't backing off may win
/// without waiting for the votes to settle.</remarks>
public partial class Peer
{
    /// <summary>Returns this server, and the peers whose last notification has the same vote.</summary>
    protected virtual ImmutableSortedSet<NodeId> Supporters(NodeState s) =>
    [
        Self,
        .. s.Ballots.Where(b => b.Value.Standing == Standing.Looking && b.Value.Vote == s.Vote).Select(b => b.Key),
    ];

    /// <summary>A candidate leads at once if a quorum and all connected voters support it. Otherwise the same quorum
    /// must support it until <see cref="Alarm.ElectionSettles"/>, because a better candidate may appear.</summary>
    [Rule("ZAB-ELECT-5"), Rule("ZAB-ELECT-10")]
    private Step CountVotes(NodeState s)
    {
        var supporters = Supporters(s);
        if (s.Vote != OwnVote(s) || !MayLead(s) || !IsQuorum(s, supporters)) return new(WithoutWait(s), []);
        if (!s.IsBackingOff && s.Connected.Except(supporters).All(peer => IsJoining(s, peer) || IsOutsider(s, peer)))
            return Lead(s);

        var steady = s.SteadyVoters.Intersect(supporters);
        return IsQuorum(s, steady)
            ? new(s with { SteadyVoters = steady }, [])
            : new(s with { Settling = true, SteadyVoters = supporters }, [new SetAlarm(Alarm.ElectionSettles)]);
    }

    private static NodeState WithoutWait(NodeState s) => s with { Settling = false, SteadyVoters = [] };

    /// <summary>Ends a candidate's wait for a better candidate, or a new leader's wait for more followers.</summary>
    [Rule("ZAB-ELECT-5"), Rule("ZAB-ELECT-10")]
    protected virtual Step OnElectionSettles(NodeState s)
    {
        if (!s.Settling) return Ignore(s, "this server isn't waiting");
        return s.Leading is null ? Lead(s) : ChooseEpoch(WithoutWait(s));
    }

    /// <summary>This server has won the election. The server begins to lead, and tells every connected
    /// server.</summary>
    [Rule("ZAB-ELECT-4"), Rule("ZAB-ELECT-10")]
    protected virtual Step Lead(NodeState s)
    {
        var leading = WithoutWait(s) with
        {
            Phase = Phases.After(s.Phase, Trigger.LeaderDecided),
            Leading = new(0, LastUsedEpoch(s.Durable), [], [], [], Zxid.Zero, Zxid.Zero)
            {
                Restored = s.Durable.IsRestored ? [Self] : [],
            },
            Settling = s.IsBackingOff,
            Dropouts = [],
        };
        var step = new Step(leading, [.. NotifyAll(leading), new SetAlarm(Alarm.Discovery)]);
        return (leading.Settling ? step.Then(new SetAlarm(Alarm.ElectionSettles)) : step).Then(ChooseEpoch);
    }

    /// <summary>Returns whether a new leader is still waiting for connected peers to join before it chooses its epoch.
    /// Only a leader that is backing off waits. Otherwise a late peer with a higher epoch could make it step down
    /// again.</summary>
    [Rule("ZAB-ELECT-10")]
    private static bool AwaitsPeers(NodeState s) => s.Settling && s.Connected.Any(peer => LearnerOf(s, peer) is null);

    /// <summary>Returns whether a quorum supports this leader. The leader's supporters are its followers and the
    /// servers that still vote for it.</summary>
    [Rule("ZAB-ELECT-9")]
    protected virtual bool IsSupported(NodeState s) =>
        IsQuorum(s, Supporters(s).Union(Voters(s.Leading!).Select(l => l.Id)));

    /// <summary>Reacts at once, without a timeout, when the leader loses a link to a peer. The leader steps down if it
    /// has no quorum left. If it was waiting only for that peer, it continues without it.</summary>
    [Rule("ZAB-ELECT-9")]
    protected virtual Step OnLeaderLosesLink(NodeState s)
    {
        if (!IsSupported(s)) return Leave(s, "no quorum supports the leader");
        if (HasLostTooMany(s)) return Leave(s, "too many followers have dropped out since the last commit");
        if (s.Epoch == 0) return ChooseEpoch(s);
        if (s.Leading!.CatchUp is not null)
            return s.Leading.MostRecent is null ? Leave(s, "the most recent follower has left") : new(s, []);
        return s.Phase == Phase.Discovery && s.Leading.Promises.Contains(Self) && IsEpochRejected(s)
            ? GiveUpEpoch(s)
            : new(s, []);
    }
}
