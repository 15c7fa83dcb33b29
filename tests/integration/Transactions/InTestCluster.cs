using System.Net;
using System.Text;
using Confluent.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Testing;
using Reference.Testing;
using Reference.Wire.Messages;
using KafkaConnection = Reference.Clients.Kafka.KafkaConnection;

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

    [Fact, Trait("Tier", "Full"), Trait("Rule", "TXN-OFFSETS-5")]
    public async Task A_group_gets_its_stable_offsets_while_the_offsets_topic_is_below_its_minimum()
    {
        await using var cluster = await TestCluster.StartAsync(new()
        {
            BrokerSettings = { ["offsets.topic.num.partitions"] = "1" },
        });
        await cluster.CreateTopicAsync("orders");
        using var consumer = cluster.Consumer().Build();
        await CommitAsync(cluster, consumer, 20, cluster.BootstrapServers);
        Assert.Equal(20, await CommittedAsync(consumer));
        var coordinator = await cluster.LeaderAsync("__consumer_offsets");

        foreach (var other in cluster.Brokers.Where(broker => broker != coordinator)) other.Kill();

        Assert.Equal(20, await CommittedAsync(consumer));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Tier", "Full"), Trait("Rule", "TXN-OFFSETS-5")]
    public async Task A_deposed_coordinator_does_not_return_an_old_offset_as_stable(bool hasSeenTransaction)
    {
        await using var cluster = await TestCluster.StartAsync(new()
        {
            BrokerSettings = { ["offsets.topic.num.partitions"] = "1" },
        });
        await cluster.CreateTopicAsync("orders");
        using var consumer = cluster.Consumer().Build();
        await Run(() => consumer.Commit([new TopicPartitionOffset("orders", 0, 1)]));
        if (hasSeenTransaction) await CommitAsync(cluster, consumer, 1, cluster.BootstrapServers);
        Assert.Equal(1, await CommittedAsync(consumer));
        var deposed = await cluster.LeaderAsync("__consumer_offsets");
        using var connection = await KafkaConnection.ConnectAsync(
            Reference.Hosting.TcpNetwork.Instance, "127.0.0.1", IPEndPoint.Parse(deposed.Address).Port, "t", default);
        deposed.Pause();
        await cluster.AdvanceClockAsync(TimeSpan.FromSeconds(10));
        await cluster.WaitUntilStableAsync();
        await CommitAsync(cluster, consumer, 2, (await cluster.LeaderAsync("__consumer_offsets")).Address);

        var fetching = connection.Send(Apis.OffsetFetch, new OffsetFetchRequest
        {
            GroupId = "readers",
            Topics = [new() { Name = "orders", Partitions = [0] }],
            RequireStable = true,
        }, 7);
        deposed.Resume();

        Assert.NotEqual(1, (await fetching).Topics[0].Partitions[0].Offset);
    }

    [Fact, Trait("Tier", "Full"), Trait("Rule", "TXN-LOG-3")]
    public async Task A_deposed_coordinator_does_not_take_the_next_EndTxn_for_a_repetition()
    {
        await using var cluster = await TestCluster.StartAsync(new()
        {
            BrokerSettings = { ["transaction.state.log.num.partitions"] = "1" },
        });
        await cluster.CreateTopicAsync("orders");
        using var consumer = cluster.Consumer().Build();
        await CommitAsync(cluster, consumer, 1, cluster.BootstrapServers);
        var deposed = await cluster.LeaderAsync("__transaction_state");
        using var connection = await KafkaConnection.ConnectAsync(
            Reference.Hosting.TcpNetwork.Instance, "127.0.0.1", IPEndPoint.Parse(deposed.Address).Port, "t", default);
        var described = await connection.Send(Apis.DescribeTransactions, new() { TransactionalIds = ["shop"] });
        var shop = described.Transactions[0];
        EndTxnRequest commit = new()
        {
            TransactionalId = "shop",
            ProducerId = shop.ProducerId,
            ProducerEpoch = shop.ProducerEpoch,
            Committed = true,
        };
        Assert.Equal(Wire.Protocol.ErrorCode.None, (await connection.Send(Apis.EndTxn, commit, 3)).Error);
        deposed.Pause();
        await cluster.AdvanceClockAsync(TimeSpan.FromSeconds(10));
        await cluster.WaitUntilStableAsync();

        var ending = connection.Send(Apis.EndTxn, commit, 3);
        deposed.Resume();

        Assert.NotEqual(Wire.Protocol.ErrorCode.None, (await ending).Error);
    }

    private static async Task<long> CommittedAsync<TKey, TValue>(IConsumer<TKey, TValue> consumer) =>
        (await Users.OnOwnThread(() => consumer.Committed([new("orders", 0)], Users.Patience)))[0].Offset.Value;

    private static Task CommitAsync<TKey, TValue>(
        TestCluster cluster, IConsumer<TKey, TValue> consumer, long offset, string bootstrap) =>
        Run(() =>
        {
            using var producer = cluster.Producer(new() { TransactionalId = "shop" }, bootstrap);
            producer.InitTransactions(Users.Patience);
            producer.BeginTransaction();
            producer.SendOffsetsToTransaction(
                [new("orders", 0, offset)], consumer.ConsumerGroupMetadata, Users.Patience);
            producer.CommitTransaction(Users.Patience);
        });

    private static async Task<List<string>> ReadWithOwnConsumer(TestCluster cluster, int count)
    {
        using var client = TestBroker.Client(IPEndPoint.Parse(cluster.Brokers[0].Address).Port);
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
