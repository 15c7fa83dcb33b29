using System.Collections.Concurrent;
using Confluent.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;

namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name)]
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    private const string Topic = "upgraded";
    private const int Partitions = 6;

    private readonly ConcurrentBag<(string Value, int Partition)> _records = [];
    private readonly ConcurrentBag<string> _znodes = [];
    private readonly ConcurrentDictionary<string, ConcurrentBag<string>> _readBy = [];

    /// <summary>The first order keeps old leaders over new followers for as long as it can. The second order upgrades
    /// the brokers under an old ensemble, and the leaders first. Groups of both protocols read throughout, if the
    /// release has both. Otherwise the operator then switches the features on, and the brokers restart again.</summary>
    [Theory, InlineData("ensemble first, leaders last"), InlineData("brokers first, leaders first")]
    [Trait("Tier", "Nightly")]
    public Task A_cluster_of_the_last_release_upgrades_one_process_at_a_time_and_no_write_fails(string order) =>
        Upgrade(ReleasedBuild.LastCommit, order);

    [Fact, Trait("Tier", "Nightly")]
    public Task A_cluster_of_the_oldest_release_that_can_upgrade_without_a_stop_does() =>
        Upgrade(ReleasedBuild.FormatTwo, "ensemble first, leaders last");

    [Fact, Trait("Tier", "Nightly")]
    public Task Combined_nodes_of_the_last_release_upgrade_one_at_a_time_and_no_write_fails() =>
        Upgrade(ReleasedBuild.LastCommit, "leaders last", NodeLayout.Combined);

    [Fact, Trait("Tier", "Nightly")]
    public Task Controllers_and_brokers_of_the_last_release_upgrade_one_at_a_time_and_no_write_fails() =>
        Upgrade(ReleasedBuild.LastCommit, "brokers first, leaders first", NodeLayout.Apart);

    [Fact, Trait("Tier", "Nightly")]
    public Task Combined_nodes_without_an_ensemble_id_upgrade_one_at_a_time_and_no_write_fails() =>
        Upgrade(ReleasedBuild.WithoutEnsembleIds, "leaders last", NodeLayout.Combined);

    /// <summary>Each process that chaos kills comes back as this build, except for those with the lowest ids.</summary>
    [Theory, InlineData(0), InlineData(1), InlineData(2), Trait("Tier", "Nightly")]
    public async Task A_cluster_that_is_upgraded_wholly_or_in_part_under_chaos_loses_nothing(int stayOld)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Of(ReleasedBuild.LastCommit)).ClusterIn(folder);
        var options = new ChaosOptions(Seed: stayOld, TimeSpan.FromMinutes(1.5), PerSecond: 200, Acks: -1, false);

        // All processes have started before this call returns.
        var running = new ChaosRun(cluster, options, default).RunAsync();
        foreach (var process in cluster.Processes.Where(process => process.Id > stayOld))
            process.Program = ClusterProcess.DefaultProgram;

        Assert.True(await running);
    }

    private async Task Upgrade(string release, string order, NodeLayout? nodes = null)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Of(release)).ClusterIn(folder, nodes: nodes);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, default);
        await ClusterContent.CreateTopic(cluster, Topic, Partitions);
        await using var client = nodes is null ? await ClusterContent.Connect(cluster) : null;
        var znodesPerStep = client is null ? 0 : 20;
        using CancellationTokenSource stop = new(), stopReading = new();
        List<Task> readers = [Read(cluster, "old", GroupProtocol.Classic, stopReading.Token)];
        Task[] writers =
        [
            Produce(cluster, isIdempotent: true, stop.Token), Produce(cluster, isIdempotent: false, stop.Token),
            .. client is null ? [] : (Task[])[CreateZnodes(client, stop.Token)],
        ];
        try
        {
            await UntilProgress(writers, znodesPerStep);
            var processes = await InOrder(cluster, backwards: order.StartsWith("brokers"));
            if (release == ReleasedBuild.FormatTwo)
            {
                await Restart(processes);
                Assert.Contains("group.version was upgraded to 1", await cluster.Run("features upgrade"));
                processes = cluster.Brokers;
            }
            await UntilGroupsAreOn(cluster);
            readers.Add(Read(cluster, "new", GroupProtocol.Consumer, stopReading.Token));
            await UntilAllIsRead(readers);
            await Restart(processes);
            await UntilOneEnsembleId(cluster);
            await stop.CancelAsync();
            await Task.WhenAll(writers);
            await UntilAllIsRead(readers);
            Assert.Matches(@"new +Consumer\s+old +Classic", await cluster.Run("groups --list --type"));
        }
        finally
        {
            await stop.CancelAsync();
            await stopReading.CancelAsync();
        }
        await Task.WhenAll(readers);

        var read = ClusterContent.Records(
            cluster, Enumerable.Range(0, Partitions).Select(p => new TopicPartition(Topic, p)));
        Assert.Empty(_records.Except(read.Select(r => (r.Message.Value, r.Partition.Value))));
        Assert.Distinct(read.Select(r => r.Message.Value).Where(value => value.StartsWith("once")));
        if (client is not null)
        {
            await client.SyncAsync();
            Assert.Empty(_znodes.Except((await client.GetChildrenAsync("/")).Select(name => $"/{name}")));
        }
        output.WriteLine($"{_records.Count} records and {_znodes.Count} znodes acknowledged, none failed or lost");

        async Task Restart(IEnumerable<ClusterProcess> processes)
        {
            foreach (var process in processes)
            {
                await process.StopAsync();
                process.Program = ClusterProcess.DefaultProgram;
                process.Start();
                await Operator.UntilReady(cluster.Processes.Select(p => p.AdminUrl));
                await UntilProgress(writers, znodesPerStep);
            }
        }
    }

    private static Task UntilOneEnsembleId(LocalCluster cluster) => Operator.Until(() => Task.FromResult(
        cluster.Ensemble.Union(cluster.Controllers)
            .Select(server => server.LastLines(int.MaxValue).Select(line => line.Split("the ensemble has the id "))
                .SingleOrDefault(parts => parts.Length > 1)?[1])
            .Distinct().ToList() is [not null]));

    private static async Task UntilGroupsAreOn(LocalCluster cluster)
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap, "test");
        var admin = new Reference.Clients.Kafka.AdminClient(client);
        await client.RefreshAsync(null);
        foreach (var broker in cluster.Brokers)
            await Operator.Until(async () => (await admin.DescribeFeaturesAsync(broker.Id)).FinalizedFeatures
                .Any(feature => feature is { Name: "group.version", MaxVersionLevel: 1 }));
    }

    private async Task UntilAllIsRead(List<Task> readers)
    {
        var written = _records.Select(record => record.Value).ToList();
        await Operator.Until(() => Task.FromResult(
            readers.Exists(reader => reader.IsCompleted) || _readBy.Values.All(read => !written.Except(read).Any())));
        await Task.WhenAll(readers.Where(reader => reader.IsCompleted));
    }

    /// <summary>Reads as a group's only member until it is stopped. The task fails if the member is expelled.</summary>
    private Task Read(LocalCluster cluster, string group, GroupProtocol protocol, CancellationToken stop)
    {
        var read = _readBy[group] = [];
        var settings = new ConsumerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            GroupId = group,
            GroupProtocol = protocol,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AutoCommitIntervalMs = 200,
        };
        return Task.Factory.StartNew(() =>
        {
            using var consumer = new ConsumerBuilder<Ignore, string>(settings).SetLogHandler((_, _) => { })
                .SetPartitionsLostHandler((_, _) => Assert.Fail($"the member of {group} is expelled")).Build();
            consumer.Subscribe(Topic);
            while (!stop.IsCancellationRequested)
                if (consumer.Consume(100) is { } record) read.Add(record.Message.Value);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static async Task<IEnumerable<ClusterProcess>> InOrder(LocalCluster cluster, bool backwards)
    {
        var leader = await ClusterProbe.EnsembleLeader(cluster);
        var controller = (await ClusterProbe.Metadata(cluster.Brokers.First().Address, [], default))?.ControllerId;
        var order = cluster.Ensemble.OrderBy(server => server == leader)
            .Concat(cluster.Brokers.OrderBy(broker => (broker == leader, broker.Id == controller)));
        return backwards ? order.Reverse() : order;
    }

    private async Task UntilProgress(Task[] writers, int moreZnodes)
    {
        var (records, znodes) = (_records.Count + 1000, _znodes.Count + moreZnodes);
        await Operator.Until(() =>
            Task.FromResult(_records.Count > records && _znodes.Count >= znodes || writers.Any(w => w.IsCompleted)));
        await Task.WhenAll(writers.Where(writer => writer.IsCompleted));
    }

    /// <summary>Writes to every partition until it is stopped. The task fails with the first write that does.</summary>
    private async Task Produce(LocalCluster cluster, bool isIdempotent, CancellationToken stop)
    {
        var settings = new ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            Acks = Acks.All,
            EnableIdempotence = isIdempotent,
            MessageTimeoutMs = 60_000,
        };
        using var producer = new ProducerBuilder<Null, string>(settings).SetLogHandler((_, _) => { }).Build();
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            var sent = Enumerable.Range(0, 3 * Partitions).Select(n => producer.ProduceAsync(
                new TopicPartition(Topic, n % Partitions),
                new() { Value = $"{(isIdempotent ? "once" : "any")} {round}.{n}" }));
            foreach (var delivery in await Task.WhenAll(sent)) _records.Add((delivery.Value, delivery.Partition));
        }
    }

    /// <summary>A restart breaks the connection, as in ZooKeeper, but the session must survive it.</summary>
    private async Task CreateZnodes(ZooKeeperClient client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                _znodes.Add(await client.CreateAsync("/n-", default, Coordination.CreateMode.PersistentSequential));
                await Task.Delay(5, CancellationToken.None);      // bounds the load
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.ConnectionLoss)
            {
                await client.WaitConnectedAsync(60_000);
            }
        }
    }
}
