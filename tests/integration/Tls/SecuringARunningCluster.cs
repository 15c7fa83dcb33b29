using System.Text.RegularExpressions;
using Confluent.Kafka;
using Reference.Broker.Settings;
using Reference.Commands;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.Testing;
using Reference.Testing;

namespace Reference.Integration.Tls;

/// <summary>Follows the steps of <c>docs/run/securing.md</c>, with the lines that the page shows.</summary>
[Trait("Tier", "Nightly")]
public sealed class SecuringARunningCluster(ITestOutputHelper output) : IDisposable
{
    private const int MovesClients = 4, ProtectsZnodes = 5;

    private readonly TemporaryFolder _folder = new();
    private readonly int _securePorts = LocalCluster.FreePorts(4);
    private readonly List<string> _ofBrokers = [], _ofEnsemble = [], _sent = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Clients_write_during_each_restart_and_in_the_end_nothing_works_without_a_login()
    {
        var secrets = new ClusterSecrets(_folder.At("secrets"));
        await using var cluster = await TestCluster.StartAsync(new() { EnsembleServers = 3, Log = output.WriteLine });
        await cluster.CreateTopicAsync("orders",
            settings: new Dictionary<string, string> { ["min.insync.replicas"] = "2" });
        var secure = string.Join(',', cluster.Brokers.Select(broker => $"127.0.0.1:{_securePorts + broker.Id}"));
        var page = File.ReadAllText(Installed.InRepository("docs/run/securing.md"));
        var steps = Regex.Matches(page,
            @"```properties\n +# (zoo.cfg|server.properties)\n(.*?)```", RegexOptions.Singleline);
        Assert.Equal(6, steps.Count);

        foreach (var (index, step) in steps.Index())
        {
            var (isEnsemble, lines) = (step.Groups[1].Value == "zoo.cfg", step.Groups[2].Value);
            (isEnsemble ? _ofEnsemble : _ofBrokers).Add(lines.Replace("/etc/secrets", secrets.Folder));
            if (index + 1 == ProtectsZnodes) await ProtectZnodes(cluster, page);
            var settings = index + 1 < MovesClients ? cluster.ClientSettings : secrets.ClientSettings(secure);
            using var producer =
                new ProducerBuilder<Null, string>(new ProducerConfig(settings) { EnableIdempotence = true }).Build();
            foreach (var server in isEnsemble ? cluster.EnsembleServers : cluster.Brokers)
            {
                await server.StopAsync();
                await Send(producer, $"step {index + 1} without {server}");
                Configure(cluster, server);
                await server.RestartAsync();
                await cluster.WaitUntilStableAsync();
            }
            await cluster.CreateTopicAsync($"after-{index + 1}");
        }

        Assert.Equal(_sent, await Users.OnOwnThread(() => Read(secrets.ClientSettings(secure), _sent.Count)));
        foreach (var broker in cluster.Brokers) Assert.Null(await ClusterProbe.Metadata(broker.Address, [], default));
        foreach (var server in cluster.EnsembleServers)
            Assert.Null(await ClusterProbe.ModeOf("127.0.0.1", server.ClientPort.Endpoint.Port));
    }

    internal static List<string> Read(IDictionary<string, string> settings, int count)
    {
        using var consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig(settings) { GroupId = "g", AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
        consumer.Subscribe("orders");
        return [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(Users.Patience).Message.Value)];
    }

    private async Task ProtectZnodes(TestCluster cluster, string page)
    {
        File.WriteAllLines(_folder.At("server.properties"), _ofBrokers);
        var words = Regex.Match(page, "(?<=reference )protect[^`]*").Value
            .Split([' ', '\\', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word.Replace("HOST:2181", cluster.ZooKeeper)
                .Replace("server.properties", _folder.At("server.properties")));
        var migrated = await Installed.Run(ClusterProcess.OwnProgram, "", words);
        Assert.StartsWith("Protected", Operator.AssertSuccess(migrated));
    }

    private async Task Send(IProducer<Null, string> producer, string value)
    {
        await producer.SendAsync(value);
        _sent.Add(value);
    }

    private void Configure(TestCluster cluster, TestServer server)
    {
        var port = server.ClientPort.Endpoint.Port;
        if (server is BrokerNode broker)
        {
            broker.Settings = BrokerSettings.From(FileOf(
            [
                $"broker.id={server.Id}", $"zookeeper.connect={cluster.ZooKeeper}", "default.replication.factor=3",
                "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0", "log.dirs=data",
                .. _ofBrokers.Select(lines => lines.Replace("HOST:9092", server.Address)
                    .Replace("HOST:9093", $"127.0.0.1:{_securePorts + server.Id}")),
            ]));
            Assert.Empty(broker.Settings.Warnings);
            return;
        }
        ((EnsembleNode)server).Settings = EnsembleSettings.From(FileOf(
        [
            "dataDir=data", $"clientPort={port}", "tickTime=500", "4lw.commands.whitelist=*",
            _ofEnsemble[^1].Contains("secureClientPort") ? "secureClientPortAddress=127.0.0.1" : "",
            .. cluster.EnsembleServers.Select(other => $"server.{other.Id}={other.PeerPort}:{other.Id}"),
            .. _ofEnsemble.Select(lines => lines.Replace("=2181", $"={port}")),
        ]), server.Id);
    }

    private static Properties FileOf(string[] lines) => TestSettings.Parse("docs/run/securing.md", lines);
}
