using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Reference.Bench;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>Tests what happens if records disappear from a stopped broker's disk.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Disks : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("disks-").FullName;

    private LocalCluster Cluster { get; set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await DiskLosses.StartAsync(_folder);

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Cluster.Processes) process.Kill();
        await Task.WhenAll(Cluster.Processes.Select(p => p.Ended).ToArray());
        await Cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Trait("Rule", "CTRL-DISK-1"), Trait("Rule", "LOG-LEDGER-2")]
    public async Task No_acknowledged_record_is_lost_when_one_disk_loses_records()
    {
        var losses = new DiskLosses(Cluster);
        await losses.PrepareAsync();
        var victim = 0;
        foreach (var loss in Enum.GetValues<DiskLoss>())
            Assert.Equal(0, await losses.RoundAsync(loss, kill: victim % 2 == 1, victim++ % LocalCluster.Size + 1));
    }

    [Fact, Trait("Rule", "CTRL-DISK-1")]
    public async Task A_partition_whose_only_log_is_lost_waits_until_the_operator_accepts_the_loss()
    {
        var topic = await CreateAsync("alone", 1);
        using var client = ClusterProbe.Client(Cluster.Bootstrap);
        var admin = new AdminClient(client);
        var leader = (await admin.MetadataAsync([topic])).Topics[0].Partitions[0].LeaderId;
        var holder = Cluster.Brokers.Single(b => b.Id == leader);
        using (var producer = new Producer(client, new()))
            Assert.Equal(ErrorCode.None, (await producer.SendAsync(topic, null, [1], partition: 0)).Error);
        holder.Kill();
        await holder.Ended;
        Directory.Delete(Path.Combine(holder.Folder, "data", $"{topic}-0"), recursive: true);
        holder.Start();
        await UntilAsync(() => Task.FromResult(Cluster.Brokers.Any(b => b.LastLines(1000).Any(line =>
            line.Contains($"{topic}-0 has no leader", StringComparison.Ordinal)
            && line.Contains("unclean.leader.election.enable", StringComparison.Ordinal)))));
        Assert.Equal(-1, (await admin.MetadataAsync([topic])).Topics[0].Partitions[0].LeaderId);

        using var settings =
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Cluster.Bootstrap }).Build();
        await settings.IncrementalAlterConfigsAsync(new()
        {
            [new() { Type = ResourceType.Topic, Name = topic }] =
            [
                new()
                {
                    Name = "unclean.leader.election.enable",
                    Value = "true",
                    IncrementalOperation = AlterConfigOpType.Set,
                },
            ],
        });
        await UntilAsync(async () =>
            (await admin.MetadataAsync([topic])).Topics[0].Partitions[0].LeaderId == holder.Id);
        using var after = new Producer(client, new());
        var delivery = await after.SendAsync(topic, null, Encoding.UTF8.GetBytes("again"), partition: 0);
        Assert.Equal((ErrorCode.None, 0L), (delivery.Error, delivery.Offset));
    }

    [Fact, Trait("Rule", "LOG-LEDGER-2")]
    public async Task Brokers_that_are_killed_right_after_a_topic_was_created_lead_it_again()
    {
        var topics = new[] { await CreateAsync("young-1", 1), await CreateAsync("young-3", 3) };
        foreach (var broker in Cluster.Brokers) broker.Kill();
        await Task.WhenAll(Cluster.Brokers.Select(b => b.Ended).ToArray());
        foreach (var broker in Cluster.Brokers) broker.Start();
        using var client = ClusterProbe.Client(Cluster.Bootstrap);
        using var producer = new Producer(client, new());
        foreach (var topic in topics)
            for (var p = 0; p < 3; p++)
                Assert.Equal(ErrorCode.None, (await producer.SendAsync(topic, null, [1], p).WaitAsync(Limit)).Error);
    }

    private async Task<string> CreateAsync(string topic, short replicas)
    {
        using var client = ClusterProbe.Client(Cluster.Bootstrap);
        var created = await new AdminClient(client).CreateTopicsAsync(new CreatableTopic
        {
            Name = topic,
            PartitionCount = 3,
            ReplicationFactor = replicas,
            Configs = [new() { Name = "min.insync.replicas", Value = "1" }],
        });
        Assert.Equal(ErrorCode.None, created[0].Error);
        return topic;
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (!await holds()) await Task.Delay(50, timeout.Token);
    }
}
