using Reference.Wire.Protocol;

namespace Reference.Integration.Transactions;

[Trait("Rule", "TXN-FENCE-2")]
public sealed class ReplacedConnections : TransactionalBroker
{
    [Fact]
    public async Task An_EndTxn_on_a_connection_that_the_producer_has_replaced_does_not_end_its_next_transaction()
    {
        await Begin();
        var (producer, givenUp) = (await Init(), Broker);
        await Add(producer, Topic);
        var current = Broker = await Connect(1);
        Assert.Equal(ErrorCode.None, await End(producer, commit: true));
        await Add(producer, Topic);
        await Write(producer);

        Broker = givenUp;
        await Assert.ThrowsAnyAsync<IOException>(() => End(producer, commit: true));

        Broker = current;
        Assert.Equal(ErrorCode.None, await End(producer, commit: false));
        await UntilState("CompleteAbort");
        Assert.Equal(1, (await ReadCommitted()).Aborted);
    }

    [Fact]
    public async Task A_new_instance_may_use_an_older_connection_than_the_one_that_it_fences()
    {
        await Begin();
        var older = Broker;
        var later = Broker = await Connect(1);
        var zombie = await Init();

        Broker = older;
        var producer = await Init();
        Broker = later;
        Assert.Equal([ErrorCode.ProducerFenced], await Add(zombie, Topic));

        Broker = older;
        Assert.Equal([ErrorCode.None], await Add(producer, Topic));
    }
}
