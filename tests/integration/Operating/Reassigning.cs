using System.Collections.Concurrent;
using Confluent.Kafka;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.Testing;
using Reference.Testing;

namespace Reference.Integration.Operating;

/// <summary>Runs the command <c>reassign</c>. A throttle of one byte a second keeps a move under way.</summary>
[Trait("Tier", "Nightly")]
public sealed class Reassigning : IDisposable
{
    /// <summary>More than a throttled follower gets before its first pause.</summary>
    private static readonly string Megabytes = string.Concat(Enumerable.Repeat(new string('x', 999) + "\n", 4000));

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_generated_plan_is_executed_listed_cancelled_and_verified_as_with_Kafkas_tool()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 2 });
        await cluster.Run("topics --create --topic orders --replica-assignment 1");
        await cluster.Run("produce --topic orders", Megabytes);
        var topics = Stored("""{"topics":[{"topic":"orders"}],"version":1}""");
        Assert.Equal($"Current partition replica assignment\n{PlanFor(1)}\n\n"
            + $"Proposed partition reassignment configuration\n{PlanFor(2)}\n",
            await cluster.Run($"reassign --generate --topics-to-move-json-file {topics} --broker-list 2"));

        var plan = $"reassign --reassignment-json-file {Stored(PlanFor(2))}";
        Assert.EndsWith("set to 1 B/s\nSuccessfully started partition reassignment for orders-0\n",
            await cluster.Run($"{plan} --execute --throttle 1"));
        Assert.Equal("Current partition reassignments:\norders-0: replicas: 2,1. adding: 2. removing: 1.\n",
            await cluster.Run("reassign --list"));
        Assert.Contains("orders-0 is still in progress.", await cluster.Run($"{plan} --verify"));
        await cluster.TryRun($"{plan} --execute").Fails(1, "--additional");
        Assert.StartsWith("Successfully cancelled partition reassignment for: orders-0\n",
            await cluster.Run($"{plan} --cancel --preserve-throttles"));
        Assert.NotEmpty(await ThrottlesAsync(cluster));

        Assert.Contains($"\n{PlanFor(1)}\n", await cluster.Run($"{plan} --execute --throttle 1GB"));
        await Operator.Until(async () => (await cluster.Run($"{plan} --verify")).Contains("orders-0 is completed."));
        Assert.Empty(await ThrottlesAsync(cluster));
        Assert.Equal(Megabytes, await cluster.Run("consume --topic orders --from-beginning --exit-at-end"));

        await cluster.TryRun($"reassign --execute --throttle 5 --reassignment-json-file {Stored(PlanFor(7))}")
            .Fails(1, "Unknown broker id 7");
        await cluster.TryRun($"reassign --execute --reassignment-json-file {Stored(PlanFor(1).Replace("any", "/no"))}")
            .Fails(1, "Broker 1 has no log folder /no");
        Assert.Empty(await ThrottlesAsync(cluster));
        Assert.Equal(2, (await cluster.LeaderAsync("orders")).Id);
    }

    [Fact]
    public async Task A_broker_is_drained_under_load_although_the_command_and_the_controller_are_killed()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 4 });
        await cluster.CreateTopicAsync("orders", partitions: 4, replicationFactor: 3);
        await cluster.CreateTopicAsync("large", partitions: 4, replicationFactor: 3);
        await cluster.Run("produce --topic large", Megabytes + Megabytes + Megabytes);
        var drained = (await cluster.ControllerAsync()).Id % 4 + 1;
        var (read, acknowledged) = (new ConcurrentQueue<string>(), new ConcurrentQueue<string>());
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync();
        var reading = Users.OnOwnThread(Read);
        await Operator.Until(() => Task.FromResult(!read.IsEmpty || reading.IsCompleted));

        await using (var interrupted = cluster.Start($"reassign --drain {drained} --throttle 1"))
            await interrupted.UntilItPrints("left to copy");
        await using (var watching = cluster.Start($"reassign --drain {drained}"))
        {
            await watching.UntilItPrints("throttle still applies");
            var controller = await cluster.ControllerAsync();
            controller.Kill();
            await watching.UntilItPrints($"wait for broker {controller.Id}, which is down");
            await controller.RestartAsync();
            await SetRatesAsync(cluster, 1_000_000_000);
            await watching.UntilItPrints($"Broker {drained} has no replicas");
        }
        await cluster.Broker(drained).StopAsync();
        await stop.CancelAsync();
        await Task.WhenAll(writing, reading);

        Assert.Equal(acknowledged.Order(), read.Distinct().Order());
        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        var topics = (await new AdminClient(client).MetadataAsync()).Topics;
        Assert.Contains(topics, topic => topic.Name == "__consumer_offsets");
        Assert.All(topics.SelectMany(t => t.Partitions), p => Assert.Equal(3, p.Replicas.Length));
        Assert.DoesNotContain(drained, topics.SelectMany(t => t.Partitions).SelectMany(p => p.Replicas));
        Assert.Empty(await ThrottlesAsync(cluster));

        async Task WriteAsync()
        {
            using var producer = cluster.Producer(new() { EnableIdempotence = true, LingerMs = 20 });
            for (var n = 0; !stop.IsCancellationRequested; n++)
                acknowledged.Enqueue(
                    (await producer.ProduceAsync(new TopicPartition("orders", n % 4), new() { Value = $"{n}" })).Value);
        }

        bool Read()
        {
            using var consumer = cluster.Consumer().Build();
            using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(5));
            consumer.Subscribe("orders");
            while (!stop.IsCancellationRequested || !writing.IsCompleted || acknowledged.Except(read).Any())
            {
                patience.Token.ThrowIfCancellationRequested();
                if (consumer.Consume(100) is { IsPartitionEOF: false } record) read.Enqueue(record.Message.Value);
            }
            return true;
        }
    }

    [Fact]
    public async Task Cancelling_says_so_if_the_move_must_go_on_because_the_old_replica_has_lost_its_disk()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 2 });
        await cluster.Run("topics --create --topic orders --replica-assignment 1");
        await cluster.Run("produce --topic orders", Megabytes);
        var plan = $"reassign --reassignment-json-file {Stored(PlanFor(2))}";
        await cluster.Run($"{plan} --execute --throttle 1");
        cluster.Broker(1).EmptyDisk();
        await cluster.Broker(1).RestartAsync();
        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        await Operator.Until(async () =>
            (await new AdminClient(client).MetadataAsync(["orders"])).Topics is [{ Partitions: [{ Isr: [] }] }]);

        var cancelled = await cluster.TryRun($"{plan} --cancel");

        Assert.Equal(0, cancelled.ExitCode);
        Assert.Contains("orders-0 keeps moving", cancelled.StandardError);
        await cluster.Run("leader-election --election-type unclean --topic orders --partition 0");
        await Operator.Until(async () => await cluster.Run("reassign --list") == "No partition reassignments found.\n");
    }

    [Fact]
    public async Task A_drain_can_be_refused_or_cancelled_and_abandons_a_target_broker_that_stays_down()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.Run("topics --create --topic orders --replica-assignment 1");
        await cluster.Run("produce --topic orders", Megabytes);
        await cluster.Run("topics --create --topic wide --replica-assignment 1:2:3");
        await cluster.TryRun("reassign --drain 1 --throttle 1").Fails(1, "No broker can take the replica of wide-0");
        await cluster.TryRun("reassign --drain 11").Fails(1, "Broker 11 isn't running");
        Assert.Empty(await ThrottlesAsync(cluster));
        await cluster.Run("topics --delete --topic wide");
        Assert.EndsWith($"{PlanFor(3)}\n", await cluster.Run("reassign --drain 1 --dry-run --broker-list 3"));

        await using (var regretted = cluster.Start("reassign --drain 1 --throttle 1"))
            await regretted.UntilItPrints("left to copy");
        Assert.StartsWith("Successfully cancelled", await cluster.Run("reassign --drain 1 --cancel"));
        Assert.Empty(await ThrottlesAsync(cluster));

        await using var drain = cluster.Start("reassign --drain 1 --throttle 1 --timeout 0");
        await drain.UntilItPrints("left to copy");
        cluster.Broker(2).Kill();
        await drain.UntilItPrints("1 replica to broker 3");
        await SetRatesAsync(cluster, 1_000_000_000);
        await drain.UntilItPrints("Broker 1 has no replicas");
        Assert.Matches(@"orders +0 +3 +\d+ +3 +3\n", await cluster.Run("topics --describe --topic orders"));
    }

    [Theory]
    [InlineData("""{"partitions":[""", "isn't JSON at line 1")]
    [InlineData("""[]""", "lists no partitions")]
    [InlineData("""{"version":2,"partitions":[{}]}""", "version must be 1")]
    [InlineData("""{"partitions":[{"topic":"\ud800"}]}""", "isn't valid Unicode")]
    [InlineData("""{"partitions":[{"topic":"t","partition":"0","replicas":[1]}]}""", "entry 1 needs \"partition\"")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[]}]}""", "t-0 needs \"replicas\"")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[1,1]}]}""", "broker 1 twice")]
    [InlineData("""{"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":[]}]}""", "for each of its")]
    public void A_wrong_plan_is_refused_with_the_reason(string json, string reason) => Assert.Contains(
        reason, Assert.Throws<Reference.Hosting.UserError>(() => MoveFile.ReadPlan("--plan", Stored(json))).Message);

    private static string PlanFor(int broker) =>
        """{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":["""
        + $$"""{{broker}}],"log_dirs":["any"]}]}""";

    private static async Task SetRatesAsync(TestCluster cluster, long rate)
    {
        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        foreach (var broker in cluster.Brokers.Where(broker => broker.State == ServerState.Running))
            await new Throttles(new(client)).LimitTrafficAsync(broker.Id, rate);
    }

    /// <summary>Returns the throttles that are set on a topic or on a running broker.</summary>
    private static async Task<string[]> ThrottlesAsync(TestCluster cluster)
    {
        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        var admin = new AdminClient(client);
        var metadata = await admin.MetadataAsync();
        var brokers = await Task.WhenAll(metadata.Brokers.Select(broker => admin.DescribeBrokerAsync(broker.NodeId)));
        return
        [
            .. from owner in brokers.Concat(await admin.DescribeTopicsAsync([.. metadata.Topics.Select(t => t.Name)]))
               from setting in owner.Configs
               where setting.Name.Contains("throttled") && setting.Source is 1 or 2
               select $"{owner.Name}: {setting.Name}",
        ];
    }

    private string Stored(string json)
    {
        var path = _folder.At(Path.GetRandomFileName());
        File.WriteAllText(path, json);
        return path;
    }
}
