using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Zoo;
using Reference.Zab;

namespace Reference.Systematic.Worlds;

/// <summary>Tests the heartbeats and timeouts of ZAB. The servers are simulated, and so are their clocks.</summary>
public class TimedTests
{
    [Theory, InlineData(1), InlineData(2)]
    [Trait("Rule", "ZAB-TIME-1"), Trait("Rule", "ZAB-TIME-2"), Trait("Rule", "ZAB-TIME-3")]
    [Trait("Tier", "Nightly")]
    public void Simulated_runs_with_clocks_break_no_invariant_and_reach_every_goal(ulong seed)
    {
        var result = SimulatedRuns.Run("timed3", () => LivenessWorlds.Timed3(), seed, runs: 300, stepsPerRun: 1500);
        Assert.True(result.Found is null, result.ToString());
        Assert.DoesNotContain(TimedZab.Goals.Except(["snapshotted", "trimmed by a snapshot"]),
            goal => result.Reached[goal] == 0);
    }

    [Fact, Trait("Rule", "ZAB-TIME-1")]
    public void A_syncLimit_that_is_too_short_deposes_a_healthy_leader()
    {
        var result = SimulatedRuns.Run("timed3",
            () => LivenessWorlds.Timed3(
                setup: new(InitLimit: 8, SyncLimit: 1, MessageTicks: 1, DiskTicks: 1, Pauses: 0, LongestPause: 0),
                invariants: ["ZAB-TIME-1"]),
            seed: 1, runs: 300, stepsPerRun: 600);
        Assert.Equal("ZAB-TIME-1", result.Found?.Broken.Invariant);
    }

    [Theory, Trait("Rule", "ZAB-TIME-1"), Trait("Rule", "ZAB-TIME-2"), Trait("Rule", "ZAB-TIME-3")]
    [InlineData(2, 0, 0, 2, 1, 2_330_331)]
    [Trait("Tier", "Nightly")]
    public void No_state_of_a_small_world_with_clocks_breaks_an_invariant(
        int servers, int messageTicks, int diskTicks, int syncLimit, int pauses, long states)
    {
        // With only two resent votes in syncLimit, the clocks' skew could make a candidate seem silent for ever.
        var setup = new TimedSetup(InitLimit: 4, syncLimit, messageTicks, diskTicks, pauses, LongestPause: 12)
            .With(Alarm.ElectionResend, ticks: 1);
        var explored = Explorer.Run(new WorldModel<TimedZab>(() =>
            LivenessWorlds.Timed3(rules: null, servers, crashes: 0, breaks: 0, proposals: 0, setup)), new(2 * states));
        Assert.True(explored.Fixpoint, explored.ToString());
        Assert.Equal(states, explored.States);
    }

    public static TheoryData<string, string> Broken => new()
    {
        { nameof(LeaderWithoutAQuorum), "ZAB-TIME-2" }, { nameof(FollowsSilentLeader), "ZAB-TIME-3" },
        { nameof(IgnoresDiscoveryTimeout), "ZAB-TIME-3" }, { nameof(FollowsUnconfirmedLeader), "ZAB-TIME-3" },
        { nameof(CountsOldLeadersPings), "ZAB-TIME-3" }, { nameof(SendsNoPong), "ZAB-TIME-1" },
    };

    [Theory, MemberData(nameof(Broken))]
    [Trait("Rule", "ZAB-TIME-1"), Trait("Rule", "ZAB-TIME-2"), Trait("Rule", "ZAB-TIME-3")]
    [Trait("Tier", "Full")]
    public void The_check_finds_a_core_with_wrong_timeouts(string name, string invariant)
    {
        TimedZab Make() => LivenessWorlds.Timed3(settings => Mutant(name, settings), invariants: [invariant]);
        var result = SimulatedRuns.Run("timed3", Make, seed: 1, runs: 600, stepsPerRun: 1500);
        Assert.True(result.Found is not null, $"{name} broke no invariant: {result}");
        Assert.Equal(invariant, result.Found.Broken.Invariant);
    }

    private static Peer Mutant(string name, PeerSettings settings) => name switch
    {
        nameof(LeaderWithoutAQuorum) => new LeaderWithoutAQuorum(settings),
        nameof(FollowsSilentLeader) => new FollowsSilentLeader(settings),
        nameof(IgnoresDiscoveryTimeout) => new IgnoresDiscoveryTimeout(settings),
        nameof(FollowsUnconfirmedLeader) => new FollowsUnconfirmedLeader(settings),
        nameof(CountsOldLeadersPings) => new CountsOldLeadersPings(settings),
        _ => new SendsNoPong(settings),
    };
}
