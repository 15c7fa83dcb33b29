using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Each test runs a controller with a bug. The simulated runs must find the bug.</summary>
public class ControllerMutantTests
{
    private const int MaxRuns = 100;

    /// <summary>A controller with a bug: it keeps a replica in the ISR although the replica may lack acknowledged
    /// records (bug D13 of the command <c>zoo</c>).</summary>
    private sealed class RebootedReplicaStaysInIsr(ControllerSettings settings) : Controller(settings)
    {
        protected override (BrokerSet Isr, BrokerSet Elr, BrokerSet LastKnown) WithoutSuspects(
            PartitionView view, PartitionState current) =>
            (current.Isr, current.Elr, current.LastKnown);
    }

    /// <summary>A controller with a bug: it immediately lets a broker lead or follow, even if the broker has lost
    /// records. A correct controller first removes such a broker from every ISR.</summary>
    private sealed class ServesTooEarly(ControllerSettings settings) : Controller(settings)
    {
        protected override bool MayServe(RegisteredBroker broker) => true;
    }

    /// <summary>A controller with a bug: it elects a new leader, but doesn't increase the leader epoch.</summary>
    private sealed class SameEpochAgain(ControllerSettings settings) : Controller(settings)
    {
        protected override LeaderEpoch EpochAfter(PartitionState current) => current.LeaderEpoch;
    }

    /// <summary>A controller with a bug: it finishes the deletion of a topic although a stopped broker still has the
    /// topic's data.</summary>
    private sealed class DeletionSkipsDeadBrokers(ControllerSettings settings) : Controller(settings)
    {
        protected override bool IsDeleted(ControllerState s, string name) =>
            !s.Writes.Any(w => w is RemoveTopic m && m.Topic == name);
    }

    [Fact, Trait("Rule", "CTRL-STORE-1")]
    public void The_checks_find_a_watch_that_is_set_after_the_read() => AssertFound(s => new WatchThenRead(s));

    [Fact, Trait("Rule", "CTRL-REBOOT-1")]
    public void The_checks_find_a_rebooted_replica_that_stays_in_the_isr() =>
        AssertFound(s => new RebootedReplicaStaysInIsr(s));

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public void The_checks_find_a_rebooted_broker_that_gets_orders_too_early() =>
        AssertFound(s => new ServesTooEarly(s));

    [Fact, Trait("Rule", "CTRL-LEAD-7")]
    public void The_checks_find_two_leaders_in_one_leader_epoch() => AssertFound(s => new SameEpochAgain(s));

    [Fact, Trait("Rule", "CTRL-DELETE-2")]
    public void The_checks_find_a_deletion_that_does_not_wait_for_dead_brokers() =>
        AssertFound(s => new DeletionSkipsDeadBrokers(s));

    private static void AssertFound(Func<ControllerSettings, Controller> controller) =>
        Assert.Contains(Enumerable.Range(1, MaxRuns), seed => Fails(seed, controller));

    private static bool Fails(int seed, Func<ControllerSettings, Controller> controller)
    {
        try
        {
            ControllerWalkTests.Simulate(seed, controller);
            return false;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }
}
