using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>This part of the simulation checks ZAB's timing rules. For example, a leader that has lost its quorum must
/// step down within a time limit.</summary>
public sealed partial record TimedZab
{
    /// <summary>Returns whether the given leader and follower work together normally. Both servers must be running and
    /// connected to each other. The leader must be established, and the follower must follow it and be serving
    /// clients.</summary>
    private bool IsHealthyPair(int leader, int follower) =>
        IsUp(leader) && IsUp(follower) && Ensemble.Servers[leader].State is { IsEstablished: true } l
            && Liveness.ServesUnder(Ensemble.Servers[follower].State!, l) && IsLinkIntact(leader, follower);

    private bool IsLinkIntact(int a, int b) =>
        Ensemble.Links.IsOpen(a, b) && Ensemble.Links.IsOpen(b, a) && Ensemble.Links.CanBreak(a, b);

    private bool HasQuorum(int leader)
    {
        var followers = Enumerable.Range(0, Clocks.Length).Where(j => j != leader && IsHealthyPair(leader, j));
        return Quorum.Holds([Id(leader), .. followers.Select(Id)], Members);
    }

    private static NodeId Id(int i) => new(i + 1);

    private ImmutableSortedSet<NodeId> Members => Ensemble.Observed.Members;

    /// <summary>Checks all invariants in the state <c>next</c>. The parameter <c>stepped</c> is the index of the server
    /// that has just taken a step, or −1 if no server has.</summary>
    private TimedZab Check(TimedZab next, int stepped)
    {
        var n = Clocks.Length;
        var (steady, gone) = (next.HealthyFor, next.DownFor);
        for (var i = 0; i < n; i++)
        {
            if (next.Clocks[i].NoQuorumFor > 0
                && (!next.IsUp(i) || !next.Ensemble.Servers[i].State!.IsEstablished || next.HasQuorum(i)))
                next = next with { Clocks = next.Clocks.SetItem(i, next.Clocks[i] with { NoQuorumFor = 0 }) };
            for (var j = 0; j < n; j++)
            {
                if (steady[i * n + j] > 0 && !next.IsHealthyPair(i, j)) steady = steady.SetItem(i * n + j, 0);
                if (gone[i * n + j] > 0 && (next.IsUp(i) || !next.IsUp(j))) gone = gone.SetItem(i * n + j, 0);
            }
        }
        next = next with { HealthyFor = steady, DownFor = gone };
        return next with
        {
            Broken = next.Ensemble.Broken
                ?? (stepped < 0 ? null : CheckDeparture(next, stepped))
                ?? next.CheckDeadlines(),
            Reached = Reached | next.Ensemble.Reached | GoalsOf(next, stepped) << ZabWorld.Goals.Count,
        };
    }

    /// <summary>Checks that a server had a reason to stop leading or following (ZAB-TIME-1).</summary>
    private Broken? CheckDeparture(TimedZab next, int i)
    {
        if (!Ensemble.Setup.Checks(Timeliness.HealthyLeadersAndFollowersStay.Rule)) return null;
        if (Ensemble.Servers[i].State is not { } before || next.Ensemble.Servers[i].State is not { } after) return null;
        var n = Clocks.Length;
        Departure? departure = null;
        if (before.IsEstablished && !after.IsEstablished)
        {
            var followers = Enumerable.Range(0, n).Where(j => j != i && HealthyFor[i * n + j] >= Setup.ContactTicks);
            departure = new(before, [Id(i), .. followers.Select(Id)]);
        }
        else if (before.Following?.Stage == FollowerStage.Serving && after.Following is null)
        {
            var leaders = Enumerable.Range(0, n)
                .Where(j => j != i && Id(j) == before.Vote.Candidate && HealthyFor[j * n + i] >= Setup.ContactTicks);
            departure = new(before, [.. leaders.Select(Id)]);
        }
        var invariant = Timeliness.HealthyLeadersAndFollowersStay;
        if (departure is null || invariant.Holds((departure, Members))) return null;
        return new(invariant.Rule, invariant.Claim,
            $"server {i + 1} gave up its term, although these servers were with it: "
                + string.Join(", ", departure.Others));
    }

    /// <summary>Checks that a leader without a quorum steps down in time (ZAB-TIME-2), and that followers leave a dead
    /// leader in time (ZAB-TIME-3).</summary>
    private Broken? CheckDeadlines()
    {
        var (stepDown, leave) = (Timeliness.LeadersWithoutAQuorumStepDown, Timeliness.FollowersLeaveADeadLeader);
        for (var i = 0; i < Clocks.Length; i++)
        {
            var alone = new TimeCutOff(Clocks[i].NoQuorumFor, Setup.LeaderLimit);
            if (Ensemble.Setup.Checks(stepDown.Rule) && !stepDown.Holds(alone))
                return new(stepDown.Rule, stepDown.Claim,
                    $"server {i + 1} has led without a quorum for more than {alone.MaxTicks} ticks");
            if (!Ensemble.Setup.Checks(leave.Rule) || WaitOf(i) is not var (leader, waited)) continue;
            if (!leave.Holds(waited))
                return new(leave.Rule, leave.Claim,
                    $"server {i + 1} follows {leader + 1}, which has been dead for more than {waited.MaxTicks} ticks");
        }
        return null;
    }

    /// <summary>Returns the leader that server <c>i</c> follows, and how long that leader has been unavailable. Returns
    /// null if server <c>i</c> isn't a running follower.</summary>
    private (int Leader, TimeCutOff Wait)? WaitOf(int i)
    {
        if (!IsUp(i) || Ensemble.Servers[i].State is not { Following: { } term } follower) return null;
        var leader = follower.Vote.Candidate.Value - 1;
        var period = term.Stage == FollowerStage.Serving ? Setup.ServingLimit : Setup.JoiningLimit;
        return (leader, new(DownFor[leader * Clocks.Length + i], period));
    }

    private ulong GoalsOf(TimedZab next, int i)
    {
        ulong goals = next.Now >= 8 * Setup.TicksOf(Alarm.QuorumCheck) ? 8ul : 0;
        for (var leader = 0; leader < Clocks.Length; leader++)
            if (Clocks[leader].NoQuorumFor > 0 && next.IsUp(leader)
                && next.Ensemble.Servers[leader].State!.IsEstablished && next.HasQuorum(leader))
                goals |= 4;
        if (i < 0 || Ensemble.Servers[i].State is not { } before || next.Ensemble.Servers[i].State is not { } after)
            return goals;
        if (before.IsEstablished && after.Leading is null) goals |= 1;
        if (before.Following?.Stage == FollowerStage.Serving && after.Following is null
            && DownFor[(before.Vote.Candidate.Value - 1) * Clocks.Length + i] > 0)
            goals |= 2;
        return goals;
    }
}
