using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The server's clock and alarms, and the bounds of each timeout in both directions.</summary>
[Rule("ZAB-TIME-5")]
internal sealed partial class ObservedServer
{
    private static readonly Requirement
        StepsDown = new("ZAB-TIME-2", "a leader that hears no quorum steps down within twice syncLimit"),
        LeavesLeader = new("ZAB-TIME-3", "a follower leaves a leader that has been silent for syncLimit"),
        RepeatsVote = new("ZAB-TIME-5", "a server without a leader repeats its vote often, and twice in syncLimit"),
        Settles = new("ZAB-TIME-5", "a candidate with a quorum leads within 200 ms, or within a tick"),
        LeavesCandidate = new("ZAB-TIME-5", "a server gives up on a candidate that has been silent for syncLimit"),
        Joins = new("ZAB-TIME-5", "discovery and synchronization each end within initLimit"),
        Pings = new("ZAB-TIME-5", "a leader pings each follower twice in a tick");

    private ImmutableArray<(Alarm Alarm, long DueMs)> _alarms = [];

    /// <summary>When the server's present wait began: for a candidate, an epoch, a history, or heartbeats.</summary>
    private long _sinceMs;

    /// <summary>How long that wait had lasted before the last step.</summary>
    private long _waitedMs;

    /// <summary>When a leader last heard a quorum, and when a candidate last lacked one.</summary>
    private long _quorumHeardMs, _outvotedMs;

    public long NowMs { get; private set; }

    /// <summary>The time until the next alarm, but at most a tick.</summary>
    public long IdleMs => _alarms.Aggregate((long)setup.TickMs, (ms, set) => Math.Min(ms, set.DueMs - NowMs));

    public Input? DueAlarm =>
        _alarms.Where(set => set.DueMs <= NowMs).Select(set => new AlarmFired(set.Alarm)).FirstOrDefault();

    /// <summary>Lets time pass, but not beyond the next alarm.</summary>
    public ObservedServer Wait(long ms)
    {
        var next = (ObservedServer)MemberwiseClone();
        next.NowMs += Math.Min(ms, IdleMs);
        next.NoteQuorums();
        next.CheckDeadlines();
        return next;
    }

    private void Set(Alarm alarm) =>
        _alarms = _alarms.RemoveAll(set => set.Alarm == alarm).Add((alarm, NowMs + setup.Times.Of(alarm)));

    private void NoteQuorums()
    {
        if (State.Leader == Self) _quorumHeardMs = Math.Max(_quorumHeardMs, WhenAQuorum(link => link.HeardMs));
        if (!CouldLead) _outvotedMs = NowMs;
    }

    /// <summary>Returns the latest time since which a quorum, with this leader, has done something.</summary>
    private long WhenAQuorum(Func<Dialog, long> when) => Links.Values.Where(link => link.Votes).Select(when)
        .Append(NowMs).OrderDescending().Skip(setup.Members.Count / 2).FirstOrDefault(-setup.SyncMs);

    private bool HasWaitedLongEnough() => !Service.Serves && ToLeader?.Turn != 7 ? NowMs - _sinceMs >= setup.InitMs
        : NowMs - (ToLeader?.AliveMs ?? WhenAQuorum(link => link.AliveMs)) >= setup.SyncMs;

    private void CheckDeadlines()
    {
        if (State.Leader is null)
        {
            Require(RepeatsVote, Links.Values.All(link => Since(link.SaidMs) <= setup.ResendMs));
            Require(Settles, Since(_outvotedMs) <= setup.VoteMs);
            if (Links.TryGetValue(State.Vote.Candidate, out var candidate))
                Require(LeavesCandidate, Since(candidate.HeardMs) < setup.SyncMs + 2 * setup.ResendMs);
        }
        else if (!IsUpToDate) Require(Joins, NowMs - _sinceMs <= setup.InitMs);
        else if (ToLeader is { } leader) Require(LeavesLeader, Since(leader.HeardMs) <= setup.SyncMs);
        else
        {
            Require(StepsDown, Since(_quorumHeardMs) <= 2 * setup.SyncMs);
            Require(Pings, Links.Values.All(link => link.Turn == 0 || Since(link.SaidMs) <= setup.PingMs));
        }

        long Since(long ms) => NowMs - Math.Max(_sinceMs, ms);
    }
}
