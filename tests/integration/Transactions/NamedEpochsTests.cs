using Reference.Broker.Transactions;
using Reference.Replication;

namespace Reference.Integration.Transactions;

public sealed class NamedEpochsTests
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly Guid Id = Guid.AllBitsSet;

    [Fact, Trait("Rule", "TXN-MARK-3")]
    public void A_WriteTxnMarkers_retry_keeps_the_highest_failed_leader_epoch_until_one_succeeds()
    {
        NamedEpochs named = new();
        named.NoteFailure(T0, Id, 4);
        named.NoteFailure(T0, Id, 3);
        named.Forget(T0, 3);
        Assert.Equal([4, 5], [named.For(T0, Id, known: 3), named.For(T0, Id, known: 5)]);
        Assert.Equal(0, named.For(T0, topic: Guid.Empty, known: 0));

        named.Forget(T0, 4);

        Assert.Equal(3, named.For(T0, Id, known: 3));
    }
}
