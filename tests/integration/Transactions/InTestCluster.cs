using System.Text;
using Confluent.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Testing;
using Reference.Testing;

namespace Reference.Integration.Transactions;

/// <summary>Uses transactions in a <see cref="TestCluster"/> that has no settings for them.</summary>
public sealed class InTestCluster
{
    [Theory, InlineData(1), InlineData(3), Trait("Tier", "Full")]
    public async Task Consumers_read_only_what_is_committed_even_if_a_request_fails(int brokers)
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = brokers });
        await cluster.CreateTopicAsync("orders");
        using var producer = cluster.Producer(new() { TransactionalId = "shop" });
        cluster.FailNextRequest(KafkaRequest.AddPartitionsToTxn, ErrorCode.ConcurrentTransactions);
        cluster.LoseNextResponse(KafkaRequest.EndTxn);

        await Run(() => producer.InitTransactions(Users.Patience));
        foreach (var value in (string[])["first", "aborted", "last"])
        {
            producer.BeginTransaction();
            await producer.SendAsync(value);
            if (value == "aborted") await Run(() => producer.AbortTransaction(Users.Patience));
            else await Run(() => producer.CommitTransaction(Users.Patience));
        }
        // The next instance starts only when all markers are written.
        using var next = cluster.Producer(new() { TransactionalId = "shop" });
        await Run(() => next.InitTransactions(Users.Patience));

        Assert.Equal(["first", "last"], await cluster.ReadAsync());
        Assert.Equal(["first", "last"], await ReadWithOwnConsumer(cluster, count: 2).WaitAsync(Users.Patience));
    }

    private static async Task<List<string>> ReadWithOwnConsumer(TestCluster cluster, int count)
    {
        using var client = TestBroker.Client(System.Net.IPEndPoint.Parse(cluster.Brokers[0].Address).Port);
        var consumer = new Reference.Clients.Kafka.Consumer(client, new() { ReadsCommitted = true });
        consumer.Assign("orders", 0, 0);
        List<string> values = [];
        while (values.Count < count)
            values.AddRange((await consumer.PollAsync()).Select(record => Encoding.UTF8.GetString(record.Value!)));
        return values;
    }

    private static Task<bool> Run(Action blocking) => Users.OnOwnThread(() =>
    {
        blocking();
        return true;
    });
}
