using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Specifications.Clusters;
using Reference.Worlds.Breaking;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Worlds;

[Trait("Tier", "Full")]
public class MixedWorldTests
{
    [Theory, Trait("Rule", "CTRL-MIX-4"), Trait("Rule", "CTRL-MIX-5"), Trait("Rule", "CTRL-MIX-6")]
    [Trait("Rule", "CTRL-MIX-7"), Trait("Rule", "CTRL-MIX-8"), Trait("Rule", "CTRL-MIX-9")]
    [InlineData("CTRL-MIX-4/KnowsElr/always"), InlineData("CTRL-MIX-5/Vouching/unchanged")]
    [InlineData("CTRL-MIX-6/MarkIfKafka/unchanged"), InlineData("CTRL-MIX-7/NeedsBrokersFirst/never")]
    [InlineData("CTRL-MIX-8/AwaitsStoredId/never"), InlineData("CTRL-MIX-9/OnDiskFailuresListed/nothing")]
    public void The_checks_catch_a_controller_that_treats_Apache_Kafka_brokers_like_ours(string mistake)
    {
        var (form, world) = (NaiveForm.Find(mistake)!, ClusterChecks.All.Single(one => one.Name == "spec-mixed"));

        var found = world.Unguarded(new(Rules.Correct.With(form.Subclass), [])).Simulate(seed: 1, runs: 300).Found;

        Assert.Equal(form.Rule, found?.Broken.Invariant);
    }

    [Fact, Trait("Rule", "REPL-FETCH-4")]
    public void A_Kafka_follower_would_keep_diverged_records_if_our_leader_did_not_compare_epochs()
    {
        var setup = PartitionWorlds.Isr(me => me.Value == 1 ? new KafkaReplica(me) : new SeesNoDifference(me),
            brokers: 2, epochs: 2, crashes: 0, checkedIds: ["REPL-INV-12"]);

        Assert.Equal("REPL-INV-12", Explore(setup).Violation?.Broken.Invariant);
    }

    [Theory, InlineData(false, null), InlineData(true, "REPL-INV-10")]
    public void Records_survive_a_power_failure_of_the_last_in_sync_replica_only_under_our_controller(
        bool kafkaElects, string? broken)
    {
        var setup = PartitionWorlds.Isr(
            brokers: 2, epochs: 4, records: 1, shrinks: 0, expands: 0, crashes: 2, checkedIds: ["REPL-INV-10"],
            rules: me => me.Value == 1 ? new KafkaReplica(me) : new Replica(me, ReplicaSetup.LagMs));

        var result = Explore(setup with { KafkaElects = kafkaElects });

        Assert.Equal((broken, broken is null), (result.Violation?.Broken.Invariant, result.Fixpoint));
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), Trait("Rule", "CTRL-MIX-15")]
    public void A_broker_must_report_lost_records_while_it_is_in_the_ISR_or_the_ELR(bool forIsr, bool forElr)
    {
        var setup = PartitionWorlds.Overlooking(epochs: 2, me => new Reporting(me, forIsr, forElr));

        var result = Explore(setup with { CheckedIds = ["REPL-INV-11"] });

        Assert.Equal(forIsr && forElr ? (null, true) : ("REPL-INV-11", false),
            (result.Violation?.Broken.Invariant, result.Fixpoint));
    }

    [Fact]
    public void Under_a_Kafka_controller_a_late_ISR_write_can_add_a_replica_that_has_lost_records()
    {
        var setup = PartitionWorlds.Overlooking(epochs: 2) with { Overlooked = OverlookedLosses.WithLateWrites };

        Assert.Equal("REPL-INV-11", Explore(setup with { CheckedIds = ["REPL-INV-11"] }).Violation?.Broken.Invariant);
    }

    private static Exploration Explore(IsrSetup setup) => Explorer.Run(
        new WorldModel<IsrWorld>(() => IsrWorld.Start(setup with { Narrates = false }), 0), new(200_000, Workers: 1));

    private sealed class Reporting(BrokerId me, bool forIsr, bool forElr) : Replica(me, ReplicaSetup.LagMs)
    {
        public override bool KeepsReport(ReplicaState s, BrokerSet storedElr) =>
            base.KeepsReport(forIsr ? s : s with { MayLackRecords = false }, forElr ? storedElr : []);
    }

    private sealed class SeesNoDifference(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        public override EpochEnd? DivergenceOf(ReplicaState s, LeaderEpoch lastEpoch, long offset) => null;
    }
}
