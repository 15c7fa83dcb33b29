using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using Reference.Worlds.Zoo;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Systematic.Worlds;

/// <summary>Injects bugs into the protocol rules for idempotent producers, and tests that simulated runs find each
/// bug.</summary>
public class SimulatedProducerTests
{
    private static readonly SortedDictionary<string, (string Invariant, Func<BrokerId, Replica> Make)> Mutants =
        new(StringComparer.Ordinal)
        {
            ["appends a batch after a gap"] = ("REPL-INV-20", me => With(me, new OutOfOrderSequenceTaken())),
            ["forgets the producers in its log"] = ("REPL-INV-20", me => With(me, new ProducerStateForgotten())),
            ["acknowledges a repeated batch before it is committed"] =
                ("REPL-INV-21", me => new AcksDuplicateEarly(me)),
            ["appends the batches of a former producer"] =
                ("REPL-INV-23", me => With(me, new FormerProducerAccepted())),
        };

    public static TheoryData<string> Names => [.. Mutants.Keys];

    [Theory, MemberData(nameof(Names))]
    public void The_simulated_runs_notice_a_replica_that(string mutant)
    {
        var (invariant, make) = Mutants[mutant];
        var result =
            SimulatedRuns.Run("partition2", () => PartitionWorlds.Partition2(make, [invariant]), seed: 5, 5_000);
        Assert.Equal(invariant, result.Found?.Broken.Invariant);
    }

    private static Replica With(BrokerId me, ProducerRules producers) => new(me, ReplicaSetup.LagMs, producers);

    private sealed class AcksDuplicateEarly(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
    {
        protected override Step OnDuplicate(ReplicaState s, ProduceReceived i, ProducerBatch first) =>
            new(s, [new AnswerProduce(i.Token, ReplicaError.None, first.BaseOffset)]);
    }

    private sealed class FormerProducerAccepted : ProducerRules
    {
        protected override ProducerVerdict CheckOtherEpoch(ProducerState state, ProducerBatch batch) =>
            ProducerVerdict.Append;
    }
}
