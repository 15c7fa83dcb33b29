using Reference.Clients.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Quotas.QuotaBroker;

namespace Reference.Integration.Quotas;

/// <summary>Tests what a client meets beyond its quota, and that others don't.</summary>
public sealed class Throttling
{
    [Fact, Trait("Rule", "SEC-QUOTA-3")]
    [Trait("Setting", "quota.window.num"), Trait("Setting", "quota.window.size.seconds")]
    public async Task A_producer_beyond_its_quota_is_told_to_wait_and_is_held_back_if_it_does_not()
    {
        await using var it = await StartAsync();
        await it.SetAsync("client-id", "producer_byte_rate", 10);
        using var greedy = await it.ConnectAsync("greedy");
        using var modest = await it.ConnectAsync("modest");

        Assert.Equal(0, (await ProduceAsync(greedy, 90_000)).ThrottleTimeMs);
        var (beyond, ignoring) = (ProduceAsync(greedy, 20_000), ProduceAsync(greedy, 1));

        Assert.InRange((await beyond).ThrottleTimeMs, 1_000_000, 1_050_000);
        Assert.Equal(2, (await beyond).Topics[0].Partitions[0].BaseOffset);
        var other = await ProduceAsync(modest, 1);
        Assert.Equal((0, 3), (other.ThrottleTimeMs, other.Topics[0].Partitions[0].BaseOffset));
        Assert.False(ignoring.IsCompleted);
        Assert.Contains("clients/greedy", await it.Warnings.NextWithAsync("producer_byte_rate=10"));
        var waits = (await it.Broker.Broker.Monitored.MetricsAsync()).Single(m => m.Name.Contains("throttle_time"));
        Assert.Equal((await beyond).ThrottleTimeMs, waits.Samples.Sum(sample => sample.Value));
    }

    [Fact, Trait("Rule", "SEC-QUOTA-3")]
    public async Task A_connection_goes_on_after_its_pause_and_all_of_a_users_connections_share_its_quota()
    {
        await using var it = await StartAsync();
        await it.SetAsync("user=ANONYMOUS", "producer_byte_rate", 100);
        using var first = await it.ConnectAsync("first");
        using var second = await it.ConnectAsync("second");

        // A request has about 110 bytes besides its record.
        await ProduceAsync(first, 900_000);
        Assert.InRange((await ProduceAsync(second, 99_850)).ThrottleTimeMs, 1, 2000);

        Assert.Equal(0, (await second.Send(Apis.ListGroups, new())).ThrottleTimeMs);
        await it.SetAsync("user=ANONYMOUS", "producer_byte_rate", null);
        Assert.Equal(0, (await ProduceAsync(second, 100_000)).ThrottleTimeMs);
    }

    [Fact, Trait("Rule", "SEC-QUOTA-4")]
    public async Task A_consumer_gets_what_is_left_of_its_quota_and_then_nothing_even_on_a_new_connection()
    {
        await using var it = await StartAsync();
        for (var i = 0; i < 10; i++) await ProduceAsync(it.Admin, 3000);
        await it.SetAsync("client-id=reader", "consumer_byte_rate", 1);
        using var reader = await it.ConnectAsync("reader");
        using var again = await it.ConnectAsync("reader");

        Assert.Equal((3, false), await Fetch(reader, offset: 1));
        Assert.Equal((1, false), await Fetch(reader, offset: 4));
        Assert.Equal((0, true), await Fetch(reader, offset: 5));
        Assert.Equal((0, true), await Fetch(again, offset: 5));
        Assert.Equal((6, false), await Fetch(it.Admin, offset: 5));

        static async Task<(int Batches, bool IsThrottled)> Fetch(KafkaConnection connection, long offset)
        {
            FetchPartition wanted = new() { FetchOffset = offset, MaxBytes = 1_000_000 };
            using var response = await connection.Send(Apis.Fetch,
                new() { MaxWaitMs = 600_000, MinBytes = 1, Topics = [new() { Name = "t", Partitions = [wanted] }] });
            return (response.Topics[0].Partitions[0].Records.Length / 3000, response.ThrottleTimeMs > 0);
        }
    }

    [Fact, Trait("Rule", "SEC-QUOTA-3")]
    public async Task Every_request_counts_against_the_quota_of_time()
    {
        await using var it = await StartAsync();
        await it.SetAsync("client-id=busy", "request_percentage", 1e-9);
        using var busy = await it.ConnectAsync("busy");

        Assert.Equal(5_000_000, (await busy.Send(Apis.Metadata, new())).ThrottleTimeMs);
        Assert.Equal(0, (await it.Admin.Send(Apis.Metadata, new())).ThrottleTimeMs);
    }

    [Fact, Trait("Rule", "SEC-QUOTA-5")]
    [Trait("Setting", "controller.quota.window.num"), Trait("Setting", "controller.quota.window.size.seconds")]
    public async Task Partitions_beyond_the_rate_of_mutations_are_refused_or_make_an_old_client_wait()
    {
        await using var it = await StartAsync();
        await it.SetAsync("client-id=maker", "controller_mutation_rate", 0.0005);
        const ErrorCode Beyond = ErrorCode.ThrottlingQuotaExceeded;

        Assert.Equal(ErrorCode.InvalidTopicException,
            (await Ask(Apis.CreateTopics, Topics(100, "?"), 7)).Topics[0].Error);
        var created = await Ask(Apis.CreateTopics, Topics(4, "a", "b", "c"), 7);
        var grown = await Ask(Apis.CreatePartitions, new() { Topics = [new() { Name = "t", Count = 2 }] }, 3);
        var deleted = await Ask(Apis.DeleteTopics, new() { Names = ["t", "none"] }, 5);
        var old = await Ask(Apis.CreateTopics, Topics(1, "d"), 5);

        Assert.Equal([ErrorCode.None, ErrorCode.None, Beyond], created.Topics.Select(topic => topic.Error));
        Assert.InRange(created.ThrottleTimeMs, 5_000_000, 6_000_000);
        Assert.Equal(Beyond, grown.Results[0].Error);
        Assert.Equal([ErrorCode.UnknownTopicOrPartition, Beyond], deleted.Topics.Select(topic => topic.Error));
        Assert.Equal((ErrorCode.None, true), (old.Topics[0].Error, old.ThrottleTimeMs > 7_000_000));
        Assert.Equal(["a", "b", "d", "t"],
            (await it.Admin.Send(Apis.Metadata, new() { Topics = null })).Topics.Select(topic => topic.Name).Order());

        static CreateTopicsRequest Topics(int partitions, params string[] names) => new()
        {
            Topics = [.. names.Select(name => new CreatableTopic { Name = name, PartitionCount = partitions })],
        };

        async Task<TResponse> Ask<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request, short version)
            where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
        {
            using var connection = await it.ConnectAsync("maker");
            return await connection.Send(api, request, version);
        }
    }

    [Fact, Trait("Rule", "SEC-QUOTA-1")]
    public async Task A_quota_reaches_the_other_brokers()
    {
        await using var it = await StartAsync();
        await using var other = await TestBroker.StartAsync(2, it.Ensemble.Connect, ClusterSteps.Patient);
        await it.SetAsync("client-id=test", "request_percentage", 1e-9);

        await Operator.Until(async () => (await ClusterSteps.MetadataAsync(other.Port)).ThrottleTimeMs == 1000);
    }

    [Fact]
    public void Every_response_with_a_throttle_time_can_be_given_one() => Assert.All(Apis.All, api =>
    {
        var response = (Message)Activator.CreateInstance(api.GetType().GenericTypeArguments[1])!;
        api.Throttle(response, 7);
        Assert.All(response.GetType().GetFields().Where(field => field.Name.Contains("Throttle")),
            field => Assert.Equal(7, field.GetValue(response)));
    });
}
