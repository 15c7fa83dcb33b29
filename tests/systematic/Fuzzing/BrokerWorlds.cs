using Reference.Checking;
using Reference.Kernel;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Replication.Stalls;
using Reference.Specifications.Partitions;

namespace Reference.Systematic.Specifications;

public class BrokerWorldTests
{
    [Theory]
    [InlineData("spec-loss-report", typeof(IgnoresStoredElr), "CTRL-MIX-15")]
    [InlineData("spec-handover", typeof(KeepsCorrelationId), "CTRL-MIX-11")]
    [InlineData("spec-handover", typeof(TrustsKafkasFirstMetadata), "CTRL-MIX-13")]
    [InlineData("spec-upgrade", typeof(TrustsOnlyTheStamp), "CTRL-REG-6")]
    [InlineData("spec-slow-disk", typeof(NeverRaisesTimeout), "LIMIT-DISK-5")]
    public void Random_runs_find_a_planted_broker_bug(string name, Type wrong, string rule) => Assert.Equal(rule,
        PartitionChecks.All.Single(world => world.Name == name)
            .Unguarded(new(Rules.Correct.With(wrong), [])).Simulate(seed: 1, runs: 100).Found?.Broken.Invariant);

    private sealed class IgnoresStoredElr(BrokerId me, Replica replica) : KafkaOrderRules(me, replica)
    {
        protected override Step<KafkaOrderState, KafkaOrderEffect> OnElrs(KafkaOrderState s, StoredElrsRead i) =>
            base.OnElrs(s, i with { Elrs = [.. i.Elrs.Select(_ => BrokerSet.Empty)] });
    }

    private sealed class KeepsCorrelationId(ControllerFence fence) : OrderGate(fence)
    {
        protected override ControllerSeen SeenBefore(GateState s, ArrivedOrder order) => s.Seen;
    }

    private sealed class TrustsKafkasFirstMetadata(ControllerFence fence) : OrderGate(fence)
    {
        protected override bool IsComplete(ArrivedOrder firstMetadata) => true;
    }

    private sealed class TrustsOnlyTheStamp : EnsembleCheck
    {
        public override bool IsLeftover(bool? isSameFounding, IReadOnlyList<bool?> haveSameId) =>
            isSameFounding == false;
    }

    private sealed class NeverRaisesTimeout : Parking
    {
        public override int PatienceMs(ParkingState s, int folder, long nowMs) => FirstPatienceMs;
    }
}
