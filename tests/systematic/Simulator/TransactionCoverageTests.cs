using Reference.Deterministic.Watching;
using Reference.Replication;
using Reference.Replication.Transactions;

namespace Reference.Systematic.Deterministic;

public sealed class TransactionCoverageTests
{
    [Fact]
    public void A_decision_is_covered_unless_its_producer_or_one_of_its_logs_has_broken_an_assumption()
    {
        PartitionId whole = new("t", 0), cut = new("t", 1);
        var coverage = new TransactionCoverage(id => id.Partition == 1 ? Assumption.LastResortLosesNothing : null);
        coverage.Count(0, new EndRequested(1, "old", new(8, 0), Commit: true, 0), []);
        coverage.NoteAbortByOthers(9);

        Decide(log: 0, producer: 7, whole);
        Decide(log: 0, producer: 7, whole, cut);
        Decide(log: 1, producer: 7, whole);
        Decide(log: 0, producer: 8, whole);
        Decide(log: 0, producer: 9, whole);

        Assert.Equal("the theorems cover 20% of 5 decisions; outside: EpochForEachTransaction 1 (20.00%), "
            + "LastResortLosesNothing 2 (40.00%), OnlyCoordinatorsAbort 1 (20.00%)",
            coverage.Counts.Describe("decisions"));

        void Decide(int log, long producer, params PartitionId[] partitions) => coverage.Count(log,
            new RecordStored(0, "x"), [new WriteMarkers("x", new(new(producer, 1), true, 0), [.. partitions])]);
    }
}
