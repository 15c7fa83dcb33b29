using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Systematic.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>Tests that model checking of brokers with clocks reaches failovers, and detects those that never
/// finish.</summary>
public class TimedClusterTests
{
    [Fact, Trait("Rule", "CTRL-TIME-1"), Trait("Rule", "CTRL-TIME-3"), Trait("Tier", "Full")]
    public void A_killed_leader_is_replaced_and_rejoins_the_ISR() =>
        Assert.DoesNotContain(ExploredWorldTests.FixpointOf("failover-partition-kill").Reached, g => g.Value == 0);

    [Theory, InlineData("E20"), InlineData("E21"), InlineData("E22"), InlineData("E23"), InlineData("E24")]
    [Trait("Tier", "Full")]
    public void Model_checking_finds_each_known_bug_with_partially_failed_brokers(string id)
    {
        var bug = ZooBugs.Find(id)!;

        Assert.Equal(bug.Invariants[0], BrokenBy(bug.AddTo(Rules.Correct)));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData(typeof(NeverRetries), "CTRL-TIME-1")]
    [InlineData(typeof(NeverAnnounces), "CTRL-TIME-1")]
    public void Model_checking_finds_bugs_that_leave_a_partition_unavailable_for_writes(Type wrong, string property) =>
        Assert.Equal(property, BrokenBy(Rules.Correct.With(wrong)));

    /// <summary>The run must also break the property when it is replayed.</summary>
    private static string? BrokenBy(Rules rules)
    {
        var (world, variant) = (TimedClusterWorlds.LostLeader, new Variant(rules, []));
        var found = world.Explore(variant, seed: 0, new()).Violation;
        return found is null ? null : world.Unguarded(variant).Replay(found.Moves).Broken?.Invariant;
    }

    private sealed class NeverAnnounces(ControllerSettings settings) : Controller(settings)
    {
        protected override ControllerState Announce(ControllerState s, PartitionId id) => s;
    }

    private sealed class NeverRetries(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override Step<ReplicaState, ReplicaEffect> OnRetry(ReplicaState s) => new(s, []);
    }
}
