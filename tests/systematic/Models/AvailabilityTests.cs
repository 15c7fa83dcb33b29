using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Clusters;
using Reference.Worlds.Partitions;
using C = Reference.Replication.Controllers;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Systematic.Models;

/// <summary>Each buggy state machine here is safe, but breaks one liveness obligation of
/// spec/proofs/Availability.dfy.</summary>
[Trait("Rule", "REPL-INV-30")]
public class AvailabilityTests
{
    [Theory]
    [InlineData(typeof(ChecksLagOnce), "SetsLagCheck"), InlineData(typeof(NeverRetries), "SendsItsRequest")]
    [InlineData(typeof(KeepsLaggards), "DropsWhoLags"), InlineData(typeof(AddsNobody), "AddsWhoCaughtUp")]
    [InlineData(typeof(NeverRereads), "AsksZooKeeper"), InlineData(typeof(AnswersLate), "AnswersWhenCommitted")]
    public void A_replica_with_a_liveness_bug_violates_the_matching_guard_of_the_proved_model(Type wrong, string duty)
    {
        var rules = Rules.Correct.With(wrong);
        var found = SimulatedRuns.Run("partition3", () => PartitionWorlds.Partition3(
            me => rules.New<Replica>(me, ReplicaSetup.LagMs), [PartitionJudge.Invariant]), 1, 200).Found;
        Assert.Contains($"guard {duty}", found?.Broken.Facts);
    }

    [Theory]
    [InlineData(typeof(OverlooksTheDead), "ElectsAtOnce"), InlineData(typeof(TellsNobody), "TellsTheReplicas")]
    [InlineData(typeof(PausesForEver), "AwaitsWhatItBegan"), InlineData(typeof(DropsFailedCommands), "KeepsTheCommand")]
    [InlineData(typeof(PrefersMetadata), "WorksOffTheBacklog")]
    [Trait("Tier", "Full")]
    public void A_controller_with_a_liveness_bug_violates_the_matching_guard_of_the_proved_model(
        Type wrong, string duty)
    {
        var setup = ClusterWorlds.Cluster(Rules.Correct.With(wrong), [PartitionJudge.Invariant], brokers: 3,
            controllers: 1);
        var found = SimulatedRuns.Run("cluster", () => ClusterWorld.Start(setup), 1, 500).Found;
        Assert.Contains($"guard {duty}", found?.Broken.Facts);
    }

    private static Step Without<TEffect>(Step step) =>
        step with { Effects = step.Effects.RemoveAll(e => e is TEffect) };

    public class ChecksLagOnce(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override Step OnLagCheck(ReplicaState s, long nowMs) => Without<SetAlarm>(base.OnLagCheck(s, nowMs));
    }

    public class NeverRetries(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override Step OnRetry(ReplicaState s) => new(s, []);
    }

    public class KeepsLaggards(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool IsLagging(ReplicaState s, Follower follower, long nowMs) => false;
    }

    public class AddsNobody(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool MayJoin(ReplicaState s, Follower follower) => false;
    }

    public class NeverRereads(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override Step OnIsrWriteFailed(ReplicaState s, IsrWriteFailed i) =>
            Without<ReadState>(base.OnIsrWriteFailed(s, i));
    }

    public class AnswersLate(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool IsCommitted(ReplicaState s, Waiter waiter) => s.HighWatermark > waiter.RequiredOffset;
    }

    public class OverlooksTheDead(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override Step<C.ControllerState, C.Effect> OnBrokerGone(C.ControllerState s, BrokerId id) =>
            base.OnBrokerGone(s, id).Then(next => new(next with { ToCheck = s.ToCheck }, []));
    }

    public class TellsNobody(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override C.ControllerState Announce(C.ControllerState s, PartitionId id) =>
            s.Partitions[id].State!.Version == 0 ? base.Announce(s, id) : s;
    }

    public class PausesForEver(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override Step<C.ControllerState, C.Effect> BackOff(C.ControllerState s, BrokerId id, C.Outbox old) =>
            new(base.BackOff(s, id, old).State, []);
    }

    public class PrefersMetadata(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override bool SendsMetadataFirst(C.Outbox outbox) =>
            outbox.NeedsFirstMetadata || outbox.Metadata.Values.Any(order => order.State.Version > 0);
    }

    public class DropsFailedCommands(C.ControllerSettings settings) : C.Controller(settings)
    {
        protected override Step<C.ControllerState, C.Effect> BackOff(C.ControllerState s, BrokerId id, C.Outbox old) =>
            base.BackOff(s, id, old with { InFlight = null });
    }
}
