using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Faults;

/// <summary>Kills and restarts all six processes of a cluster. Clients send requests while the processes are
/// starting.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Restarts(LocalClusterFixture fixture) : IClassFixture<LocalClusterFixture>
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact, Trait("Rule", "CTRL-META-1")]
    public async Task A_restarted_broker_knows_all_topics_and_a_controller_in_its_first_response()
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("there");
        using (var client = ClusterProbe.Client(fixture.Cluster.Bootstrap))
        {
            var created = await new AdminClient(client)
                .CreateTopicsAsync(new CreatableTopic { Name = topic, PartitionCount = 60, ReplicationFactor = 3 });
            Assert.Equal(ErrorCode.None, created[0].Error);
        }

        await RestartAsync();
        await Task.WhenAll([.. fixture.Cluster.Brokers.Select(b => WaitForLeaders(b.Address, topic))]);
    }

    [Fact, Trait("Rule", "CTRL-META-1")]
    public async Task A_client_that_starts_during_a_restart_can_create_a_topic()
    {
        // librdkafka asks for the controller once, and waits if the response names none.
        await fixture.EnsureServingAsync();
        await RestartAsync();
        var settings = new Confluent.Kafka.AdminClientConfig { BootstrapServers = fixture.Cluster.Bootstrap };
        using var admin = new Confluent.Kafka.AdminClientBuilder(settings).SetLogHandler((_, _) => { }).Build();
        var topic = new Confluent.Kafka.Admin.TopicSpecification
        {
            Name = fixture.NewName("made"),
            NumPartitions = 3,
            ReplicationFactor = 1,
        };
        await admin.CreateTopicsAsync([topic], new() { RequestTimeout = Limit, OperationTimeout = Limit });
        await fixture.EnsureServingAsync();
    }

    private async Task RestartAsync()
    {
        foreach (var process in fixture.Cluster.Processes) process.Kill();
        foreach (var process in fixture.Cluster.Processes) await process.Ended;
        foreach (var process in fixture.Cluster.Processes) process.Start();
    }

    /// <summary>Polls a restarted broker for a topic's metadata until every partition has a leader. Each response must
    /// list all partitions and name a live controller.</summary>
    private static async Task WaitForLeaders(string broker, string topic)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (true)
        {
            if (await ClusterProbe.Metadata(broker, [topic], timeout.Token) is not { } metadata)
            {
                await Task.Delay(5, timeout.Token);        // the broker doesn't listen or respond yet
                continue;
            }
            Assert.Contains(metadata.ControllerId, metadata.Brokers.Select(b => b.NodeId));
            var found = Assert.Single(metadata.Topics);
            Assert.Equal((ErrorCode.None, 60), (found.Error, found.Partitions.Length));
            if (found.Partitions.All(p => p.LeaderId >= 0)) return;
        }
    }
}
