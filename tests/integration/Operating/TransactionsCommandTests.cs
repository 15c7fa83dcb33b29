using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Testing;
using Reference.Testing;
using Reference.Wire.Batches;
using Reference.Wire.Messages;

namespace Reference.Integration.Operating;

[Trait("Tier", "Full")]
public sealed class TransactionsCommandTests
{
    private const string Search = "transactions find-hanging --topic orders --max-transaction-timeout 0";

    [Fact]
    public async Task A_hanging_transaction_is_distinguished_from_an_ongoing_one_and_can_be_aborted()
    {
        await using var cluster = await TestCluster.StartAsync(new()
        {
            BrokerSettings =
            {
                ["transaction.partition.verification.enable"] = "false",
                // Otherwise the leader may abort it before the command does (TXN-HANG-1).
                ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "3600000",
            },
        });
        await cluster.CreateTopicAsync("orders");
        await cluster.TryRun("transactions describe --transactional-id shop").Fails(1, "shop doesn't exist");
        await WriteWithoutCoordinatorAsync(cluster, producerId: 77_000);
        using var producer = cluster.Producer(new() { TransactionalId = "shop", TransactionTimeoutMs = 600_000 });
        await Block(() => producer.InitTransactions(Users.Patience));
        producer.BeginTransaction();
        await producer.SendAsync("ongoing");

        Assert.Matches(
            "^TransactionalId\tCoordinator\tProducerId\tTransactionState\t\nshop +\t\\d +\t\\d+ +\tOngoing +\t\n$",
            await cluster.Run("transactions list"));
        Assert.DoesNotContain("shop", await cluster.Run("transactions list --duration-filter 3600000"));
        Assert.Matches("\tOngoing +\t600000 .*\torders-0 +\t\n$",
            await cluster.Run("transactions describe --transactional-id shop"));
        Assert.Matches("\n\\d+ .*\t1 +\t\n77000 .*\t0 +\t\n$",
            await cluster.Run("transactions describe-producers --topic orders --partition 0 --broker-id 2"));
        Assert.Matches("^Topic [^\n]*\norders\t0 +\t77000 +\t0 +\t-1 +\t0 [^\n]*\n$", await cluster.Run(Search));
        Assert.DoesNotContain("orders", await cluster.Run("transactions find-hanging --broker-id 1"));

        const string Abort = "transactions abort --topic orders --partition 0";
        await cluster.TryRun($"{Abort} --start-offset 5").Fails(1, "no open transaction that starts at offset 5");
        await cluster.TryRun($"{Abort} --producer-id 77000").Fails(2, "needs --producer-epoch");
        await cluster.TryRun($"{Abort} --start-offset 1").Fails(1, "doesn't hang: it belongs to shop");
        Assert.Equal("", await cluster.Run("consume --topic orders --from-beginning --exit-at-end"));
        await cluster.Run($"{Abort} --start-offset 0");
        await Block(() => producer.CommitTransaction(Users.Patience));
        Assert.DoesNotContain("orders", await cluster.Run(Search));
        Assert.Equal("ongoing\n", await cluster.Run("consume --topic orders --from-beginning --max-messages 1"));
    }

    private static async Task WriteWithoutCoordinatorAsync(TestCluster cluster, long producerId)
    {
        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        await client.RefreshAsync([]);
        var leader = await client.ConnectionTo((await cluster.LeaderAsync("orders")).Id);
        using var batch = new BatchBuilder(100);
        batch.Add(null, "hanging"u8.ToArray(), [], cluster.Now.ToUnixTimeMilliseconds());
        var bytes = batch.SealTransactional(Compression.None, new(producerId, 0, 0)).ToArray();
        var written = await leader.Send(Apis.Produce, new()
        {
            TransactionalId = "lost",
            Acks = -1,
            TimeoutMs = 60_000,
            Topics = [new() { Name = "orders", Partitions = [new() { Records = new(bytes) }] }],
        });
        Assert.Equal(Wire.Protocol.ErrorCode.None, written.Topics[0].Partitions[0].Error);
    }

    private static Task<bool> Block(Action blocking) => Users.OnOwnThread(() =>
    {
        blocking();
        return true;
    });
}
