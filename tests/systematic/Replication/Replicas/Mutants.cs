using Reference.Replication;
using Reference.Replication.Replicas;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Systematic.Replication.Replicas;

/// <summary>Each test injects one deliberate bug into the replicas, and checks that a simulation finds it.</summary>
public class MutantTests
{
    public static TheoryData<string> Names => [.. Mutants.Keys];

    private static readonly SortedDictionary<string, Func<BrokerId, Replica>> Mutants = new(StringComparer.Ordinal)
    {
        ["truncates to its high watermark"] = me => new TruncatesToHighWatermark(me),
        ["asks only once where an epoch ends"] = me => new AsksEpochEndOnce(me),
        ["responds to followers of any epoch"] = me => new AnswersAnyEpoch(me),
        ["commits with a smaller ISR before the store has it"] = me => new CommitsOverShrunkIsr(me),
        ["writes the ISR without checking the version"] = me => new WritesOnAnyVersion(me),
        ["commits below min.insync.replicas"] = me => new CommitsBelowMinInSync(me),
        ["acknowledges records before they are committed"] = me => new AnswersOnAppend(me),
        ["reports an end offset that it does not know"] = me => new ReportsUnknownEnd(me),
        ["lets consumers read uncommitted records"] = me => new ReadsToTheEnd(me),
        ["writes its epoch only with its first record"] = me => new EntersEpochLate(me),
    };

    [Theory, MemberData(nameof(Names))]
    public void The_simulated_runs_notice_a_wrong_rule(string name)
    {
        for (var seed = 0; seed < 3000; seed++)
        {
            if (new SmallWorld(seed, minInSync: 2, AcknowledgementPoint.Appended, Mutants[name]).Run(400) is not null)
                return;
        }
        Assert.Fail($"No simulated run noticed a replica that {name}.");
    }

    private sealed class TruncatesToHighWatermark(BrokerId me) : Replica(me, 50)
    {
        protected override Step BeginTruncation(ReplicaState s) => TruncateTo(s, s.HighWatermark).Then(StartFetching);
    }

    private sealed class AsksEpochEndOnce(BrokerId me) : Replica(me, 50)
    {
        protected override Step TruncateBy(ReplicaState s, EpochEnd leaderEnd) =>
            TruncateTo(s, leaderEnd.EndOffset).Then(StartFetching);
    }

    private sealed class AnswersAnyEpoch(BrokerId me) : Replica(me, 50)
    {
        protected override ReplicaError EpochEndRequestError(ReplicaState s, LeaderEpoch epoch) =>
            s.Lead is null ? ReplicaError.NotLeader : ReplicaError.None;
    }

    private sealed class CommitsOverShrunkIsr(BrokerId me) : Replica(me, 50)
    {
        protected override BrokerSet MaximalIsr(ReplicaState s) =>
            s.Lead!.Change is { } change && change.Isr.IsSubsetOf(s.Partition!.Isr) ? change.Isr : base.MaximalIsr(s);
    }

    private sealed class WritesOnAnyVersion(BrokerId me) : Replica(me, 50)
    {
        protected override int ExpectedVersion(ReplicaState s) => -1;
    }

    private sealed class CommitsBelowMinInSync(BrokerId me) : Replica(me, 50)
    {
        protected override bool HasMinInSync(ReplicaState s) => true;
    }

    private sealed class AnswersOnAppend(BrokerId me) : Replica(me, 50)
    {
        protected override bool IsCommitted(ReplicaState s, Waiter waiter) => true;
    }

    private sealed class ReportsUnknownEnd(BrokerId me) : Replica(me, 50)
    {
        protected override bool EndIsKnown(ReplicaState s) => true;
    }

    private sealed class ReadsToTheEnd(BrokerId me) : Replica(me, 50)
    {
        public override long ReadableUpTo(ReplicaState s) => s.Log.End;
    }

    private sealed class EntersEpochLate(BrokerId me) : Replica(me, 50)
    {
        protected override LeaderEpochs EpochsOnElection(ReplicaState s) => s.Log.Epochs;
    }
}
