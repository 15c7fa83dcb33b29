using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Checks whether leaders and followers react in time. To do so, the checks read the clocks of all
/// servers.</summary>
public sealed partial record TimedZab
{
    /// <summary>Returns whether the given leader and follower work together normally. Both servers must be running and
    /// connected to each other. The leader must be established, and the follower must follow it and be serving
    /// clients.</summary>
    private bool IsGood(int leader, int follower) =>
        IsUp(leader) && IsUp(follower) && Ensemble.Servers[leader].State is { IsEstablished: true } l
            && Liveness.ServesUnder(Ensemble.Servers[follower].State!, l) && IsWhole(leader, follower);

    private bool IsWhole(int a, int b) =>
        Ensemble.Links.IsOpen(a, b) && Ensemble.Links.IsOpen(b, a) && Ensemble.Links.CanBreak(a, b);

    private bool HasQuorum(int leader) =>
        Quorum.Holds([Id(leader), .. Enumerable.Range(0, Clocks.Length).Where(j => j != leader && IsGood(leader, j))
            .Select(Id)], Members);

    private static NodeId Id(int i) => new(i + 1);

    private ImmutableSortedSet<NodeId> Members => Ensemble.Observed.Members;

    /// <summary>Checks all invariants in the state <c>next</c>. The parameter <c>stepped</c> is the index of the server
    /// that has just taken a step, or −1 if no server has.</summary>
    private TimedZab Judged(TimedZab next, int stepped)
    {
        var n = Clocks.Length;
        var (steady, gone) = (next.Steady, next.Gone);
        for (var i = 0; i < n; i++)
        {
            if (next.Clocks[i].Alone > 0
                && (!next.IsUp(i) || !next.Ensemble.Servers[i].State!.IsEstablished || next.HasQuorum(i))) next = next
                with { Clocks = next.Clocks.SetItem(i, next.Clocks[i] with { Alone = 0 }) };
            for (var j = 0; j < n; j++)
            {
                if (steady[i * n + j] > 0 && !next.IsGood(i, j)) steady = steady.SetItem(i * n + j, 0);
                if (gone[i * n + j] > 0 && (next.IsUp(i) || !next.IsUp(j))) gone = gone.SetItem(i * n + j, 0);
            }
        }
        next = next with { Steady = steady, Gone = gone };
        return next
            with { Broken = next.Ensemble.Broken ?? (stepped < 0 ? null : Left(next, stepped)) ?? next.Overdue(),
                Reached = Reached | next.Ensemble.Reached | GoalsOf(next, stepped) << ZabWorld.Goals.Count };
    }

    /// <summary>Checks that a server had a reason to stop leading or following (ZAB-TIME-1).</summary>
    private Broken? Left(TimedZab next, int i)
    {
        if (!Ensemble.Setup.Judges(Timeliness.HealthyLeadersAndFollowersStay.Rule)
            || Ensemble.Servers[i].State is not { } before
            || next.Ensemble.Servers[i].State is not { } after) return null;
        var n = Clocks.Length;
        Departure? departure = null;
        if (before.IsEstablished && !after.IsEstablished)
            departure =
                new(before, [Id(i), .. Enumerable.Range(0, n)
                    .Where(j => j != i && Steady[i * n + j] >= Setup.HeardAfter).Select(Id)]);
        else if (before.Following?.Stage == FollowerStage.Serving && after.Following is null)
            departure =
                new(before,
                    [.. Enumerable.Range(0, n).Where(j => j != i && Id(j) == before.Vote.Candidate
                        && Steady[j * n + i] >= Setup.HeardAfter).Select(Id)]);
        var claim = Timeliness.HealthyLeadersAndFollowersStay;
        return departure is null || claim.Holds((departure, Members)) ? null : new(claim.Rule, claim.Claim,
            $"server {i + 1} gave up its term, although these servers were with it: "
            + string.Join(", ", departure.Others));
    }

    /// <summary>Checks that a leader without a quorum steps down in time (ZAB-TIME-2), and that followers leave a dead
    /// leader in time (ZAB-TIME-3).</summary>
    private Broken? Overdue()
    {
        for (var i = 0; i < Clocks.Length; i++)
        {
            var alone = new Spell(Clocks[i].Alone, Setup.LeaderPeriod);
            if (Ensemble.Setup.Judges(Timeliness.LeadersWithoutAQuorumStepDown.Rule)
                && !Timeliness.LeadersWithoutAQuorumStepDown.Holds(alone))
                return new(Timeliness.LeadersWithoutAQuorumStepDown.Rule,
                    Timeliness.LeadersWithoutAQuorumStepDown.Claim,
                    $"server {i + 1} has led without a quorum for more than {alone.Period} ticks");
            if (!Ensemble.Setup.Judges(Timeliness.FollowersLeaveADeadLeader.Rule)
                || WaitOf(i) is not var (leader, spell)) continue;
            if (!Timeliness.FollowersLeaveADeadLeader.Holds(spell))
                return new(Timeliness.FollowersLeaveADeadLeader.Rule, Timeliness.FollowersLeaveADeadLeader.Claim,
                    $"server {i + 1} follows {leader + 1}, which has been dead for more than {spell.Period} ticks");
        }
        return null;
    }

    /// <summary>Returns the leader that server <c>i</c> follows, and how long that leader has been unavailable. Returns
    /// null if server <c>i</c> isn't a running follower.</summary>
    private (int Leader, Spell Spell)? WaitOf(int i)
    {
        if (!IsUp(i) || Ensemble.Servers[i].State is not { Following: { } term } follower) return null;
        var leader = follower.Vote.Candidate.Value - 1;
        var period = term.Stage == FollowerStage.Serving ? Setup.ServingPeriod : Setup.JoiningPeriod;
        return (leader, new(Gone[leader * Clocks.Length + i], period));
    }

    private ulong GoalsOf(TimedZab next, int i)
    {
        ulong goals = next.Now >= 8 * Setup.TicksOf(Alarm.QuorumCheck) ? 8ul : 0;
        for (var leader = 0; leader < Clocks.Length; leader++)
            if (Clocks[leader].Alone > 0 && next.IsUp(leader) && next.Ensemble.Servers[leader].State!.IsEstablished
                && next.HasQuorum(leader)) goals |= 4;
        if (i < 0 || Ensemble.Servers[i].State is not { } before || next.Ensemble.Servers[i].State is not { } after)
            return goals;
        if (before.IsEstablished && after.Leading is null) goals |= 1;
        if (before.Following?.Stage == FollowerStage.Serving && after.Following is null
            && Gone[(before.Vote.Candidate.Value - 1) * Clocks.Length + i] > 0) goals |= 2;
        return goals;
    }
}
