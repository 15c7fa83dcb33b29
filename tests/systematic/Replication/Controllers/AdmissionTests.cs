using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Worlds.Clusters;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Explores how a broker admits the requests of controllers and an ensemble, with each rule in place and with
/// each rule broken.</summary>
public class AdmissionTests
{
    [Fact]
    public void Exhaustive_model_checking_finds_no_violation_and_reaches_every_coverage_goal()
    {
        Assert.All([Explore(new OrderGate(new())), Explore(new EnsembleCheck())], result =>
        {
            Assert.Null(result.Violation?.Broken);
            Assert.True(result.Fixpoint);
            Assert.All(result.Reached.Values, count => Assert.True(count > 0));
        });
    }

    [Fact, Trait("Rule", "CTRL-FENCE-7")]
    public void Controller_requests_handled_concurrently_would_take_effect_out_of_order() =>
        Assert.Equal("CTRL-INV-19", Explore(new SideBySide()).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "CTRL-FENCE-6")]
    public void A_broker_that_never_reread_the_controller_epoch_would_refuse_the_real_controller() =>
        Assert.Equal("CTRL-LIVE-3", Explore(new NeverReads()).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "CTRL-DELETE-4")]
    public void Confirming_a_deletion_too_early_would_let_a_late_write_hit_the_recreated_topic() =>
        Assert.Equal("CTRL-INV-20", Explore(new ConfirmsAtOnce()).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "CTRL-ID-3")]
    public void A_broker_that_kept_replicas_of_a_deleted_topic_would_serve_them_for_the_recreated_one() =>
        Assert.Equal("CTRL-INV-20", Explore(new KeepsOrphans()).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "CTRL-REG-6")]
    public void Comparing_only_cluster_ids_would_let_a_broker_start_on_a_wiped_ensemble() =>
        Assert.Equal("CTRL-INV-21", Explore(new OnlyIds()).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "CTRL-REG-6")]
    public void Comparing_only_cluster_ids_would_let_a_running_broker_rejoin_a_wiped_ensemble() =>
        Assert.Equal("CTRL-INV-21", Explore(new AnyZnode()).Violation?.Broken.Invariant);

    private static Exploration Explore(OrderGate gate) => Explore(() => new OrderWorld(gate, faults: 2));

    private static Exploration Explore(EnsembleCheck check) => Explore(() => new JoiningWorld(check, faults: 6));

    private static Exploration Explore<T>(Func<T> start) where T : class, IWorld<T> =>
        Explorer.Run(new WorldModel<T>(start, 1), new(1_000_000, Workers: 1));

    private sealed class AnyZnode : EnsembleCheck
    {
        public override EnsembleVerdict BeforeSession(string? mine, string? served, bool isAnotherZnode) =>
            base.BeforeSession(mine, served, isAnotherZnode: false);
    }

    private sealed class SideBySide() : OrderGate(new())
    {
        protected override bool MayStart(GateState s) => true;
    }

    private sealed class NeverReads() : OrderGate(new())
    {
        protected override Step<GateState, GateEffect> OnArrived(GateState s, ArrivedOrder order) =>
            s.Granted == 0 ? base.OnArrived(s, order) : new(s with { Waiting = s.Waiting.Add(order) }, []);
    }

    private sealed class ConfirmsAtOnce() : OrderGate(new())
    {
        protected override bool ConfirmsDeletion(ControllerRequest request) => false;
    }

    private sealed class KeepsOrphans() : OrderGate(new())
    {
        protected override ImmutableArray<PartitionId> Orphans(GateState s, UpdateMetadata all) => [];
    }

    private sealed class OnlyIds : EnsembleCheck
    {
        public override EnsembleVerdict BeforeStart(string? mine, int stored, string? served, int known) =>
            base.BeforeStart(mine, stored, served, known: stored);
    }
}
