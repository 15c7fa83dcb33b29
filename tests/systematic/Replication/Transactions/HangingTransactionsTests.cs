using Reference.Replication;
using Reference.Replication.Transactions;
using static Reference.Replication.Transactions.TransactionPhase;

namespace Reference.Systematic.Replication.Transactions;

[Trait("Rule", "TXN-HANG-1")]
public sealed class HangingTransactionsTests
{
    private static readonly PartitionId A = new("t", 0), B = new("t", 1);
    private static readonly OpenPart InA = new(A, new(3), new(7, 1), LastOffset: 5, -1, IsInherited: false);
    private static readonly OpenPart InB = InA with { Partition = B };

    [Fact]
    public void A_transaction_is_a_suspect_if_it_is_inherited_or_has_not_grown_since_the_last_look()
    {
        var inherited = InA with { Producer = new(8, 0), IsInherited = true };

        Assert.Equal([InA, inherited], HangingTransactions.Suspects(
            new HashSet<OpenPart> { InA, InB }, [InA, InB with { LastOffset = 6 }, inherited]));
    }

    [Theory]
    [InlineData(Ongoing, 7, 1, true), InlineData(PrepareCommit, 7, 1, true), InlineData(PrepareAbort, 7, 2, true)]
    [InlineData(Ongoing, 7, 2, false), InlineData(Ongoing, 7, 0, false), InlineData(PrepareCommit, 8, 1, false)]
    public void A_coordinator_owes_markers_to_the_partitions_of_its_own_transaction(
        TransactionPhase phase, long id, short epoch, bool owes)
    {
        var transaction = new Transaction(new(id, epoch), phase, 100, [A], 0, 0);

        Assert.Equal(owes, HangingTransactions.OwesMarker(transaction, InA.Producer, A));
        Assert.False(HangingTransactions.OwesMarker(transaction, InA.Producer, B));
    }

    [Fact]
    public void No_transaction_hangs_until_each_log_has_a_confirmed_coordinator()
    {
        CoordinatorsAnswer first = new(Owed: [0], Logs: [0, 2]), deposed = new([], []), current = new([], [1]);

        Assert.Empty(HangingTransactions.Hanging([InA, InB], [first, deposed, first], logs: 3));
        Assert.Equal([InB], HangingTransactions.Hanging([InA, InB], [first, current], logs: 3));
    }
}
