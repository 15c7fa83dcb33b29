using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Reference.Aspire;
using Reference.Testing;

namespace Reference.AspireTests;

/// <summary>Tests the resource in a real AppHost, without projects or a dashboard.</summary>
public sealed class KafkaClusterTests : IDisposable
{
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    private CancellationToken Patience => _patience.Token;

    public void Dispose()
    {
        _patience.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task AddKafkaCluster_serves_clients_shows_leaders_runs_commands_and_deletes_its_files_on_stop()
    {
        var (builder, files) = (NewBuilder(), _folder.CreateSubdirectory("files"));
        var kafka = builder.AddKafkaCluster("kafka", new() { Folder = files.FullName });
        await using var app = builder.Build();
        await app.StartAsync(Patience);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("kafka", Patience);
        var cluster = await kafka.Resource.GetClusterAsync(Patience);
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig
        {
            BootstrapServers = await ((IResourceWithConnectionString)kafka.Resource).GetConnectionStringAsync(Patience),
            EnableIdempotence = true,
        }).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync("orders", new() { Value = "first" }, Patience);

        var leader = await cluster.LeaderAsync("orders");
        var row = $"kafka-broker-{leader.Id}";
        await app.ResourceNotifications.WaitForResourceAsync(row,
            e => e.Snapshot.Properties.Any(p => $"{p.Value}".Contains("leads orders-0")), Patience);
        Assert.Equal(("Exited", ResourceCommandState.Disabled), await ExecuteAsync(app, row, "kill"));
        Assert.Equal(ServerState.Down, leader.State);
        Assert.Equal(1, (await producer.ProduceAsync("orders", new() { Value = "second" }, Patience)).Offset.Value);
        await cluster.ControllerAsync();
        Assert.Equal(HealthStatus.Healthy, await HealthAsync(app));
        Assert.Equal(("Running", ResourceCommandState.Enabled), await ExecuteAsync(app, row, "restart"));
        await UntilLoggedAsync(app, "kafka", $"{leader} is killed");
        await UntilLoggedAsync(app, row, $"PLAINTEXT://{leader.Address}");

        leader.Pause();
        await app.ResourceNotifications.WaitForResourceAsync(row, "Paused", Patience);
        await ExecuteAsync(app, "kafka-zookeeper-1", "kill");
        Assert.Equal(HealthStatus.Unhealthy, await HealthAsync(app));

        Assert.NotEmpty(files.GetFileSystemInfos());
        await app.StopAsync(Patience);
        Assert.Empty(files.GetFileSystemInfos());
        Assert.All(cluster.Brokers, broker => Assert.Equal(ServerState.Down, broker.State));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_cluster_whose_port_is_in_use_logs_why_it_failed_and_another_runs_until_disposal()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var (builder, port) = (NewBuilder(), ((IPEndPoint)other.LocalEndpoint).Port);
        var blocked = builder.AddKafkaCluster("blocked", new() { Brokers = 1, BrokerPorts = [port] });
        var free = builder.AddKafkaCluster("free", new() { Brokers = 1 });
        await using (var app = builder.Build())
        {
            await app.StartAsync(Patience);

            await app.ResourceNotifications.WaitForResourceAsync("blocked", "FailedToStart", Patience);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("free", Patience);

            await UntilLoggedAsync(app, "blocked", $"The port {port} is in use");
            await Assert.ThrowsAsync<ArgumentException>(() => blocked.Resource.GetClusterAsync(Patience));
            Assert.False((await app.ResourceCommands.ExecuteCommandAsync("blocked-broker-1", "restart")).Success);
        }
        Assert.Equal(ServerState.Down, (await free.Resource.GetClusterAsync(Patience)).Broker(1).State);
    }

    [Fact]
    public async Task The_published_manifest_takes_the_bootstrap_servers_from_a_parameter()
    {
        var manifest = Path.Combine(_folder.FullName, "manifest.json");
        var builder = NewBuilder("--publisher", "manifest", "--output-path", manifest);
        var kafka = builder.AddKafkaCluster("kafka");
        builder.AddContainer("shop", "shop").WithReference(kafka).WaitFor(kafka);

        await builder.Build().RunAsync(Patience);

        var resources = JsonNode.Parse(File.ReadAllText(manifest))!["resources"]!.AsObject();
        Assert.Equal(["kafka", "kafka-bootstrap-servers", "shop"], resources.Select(one => one.Key).Order());
        Assert.Equal("{kafka-bootstrap-servers.value}", $"{resources["kafka"]!["connectionString"]}");
        Assert.Equal("{kafka.connectionString}", $"{resources["shop"]!["env"]!["ConnectionStrings__kafka"]}");
        await Assert.ThrowsAsync<InvalidOperationException>(() => kafka.Resource.GetClusterAsync(Patience));
    }

    [Fact]
    public async Task AddKafkaCluster_rejects_unusable_options_and_references_from_containers()
    {
        var builder = NewBuilder();
        IValueProvider reference = new ConnectionStringReference(builder.AddKafkaCluster("kafka").Resource, false);
        var container = builder.AddContainer("shop", "shop").Resource;

        var e = await Assert.ThrowsAsync<InvalidOperationException>(
            async () => await reference.GetValueAsync(new() { Caller = container }, Patience));

        Assert.Contains("The container shop can't reach kafka", e.Message);
        Assert.All<TestClusterOptions>([new() { Secure = true }, new() { Brokers = 0 }, new() { BrokerPorts = [0] }],
            options => Assert.ThrowsAny<ArgumentException>(() => builder.AddKafkaCluster("wrong", options)));
    }

    private static async Task<HealthStatus> HealthAsync(DistributedApplication app) =>
        (await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["kafka_check"].Status;

    /// <summary>Returns the state of the row and of its command "kill" afterwards.</summary>
    private static async Task<(string?, ResourceCommandState)> ExecuteAsync(
        DistributedApplication app, string row, string command)
    {
        Assert.True((await app.ResourceCommands.ExecuteCommandAsync(row, command)).Success);
        Assert.True(app.ResourceNotifications.TryGetCurrentState(row, out var shown));
        return (shown.Snapshot.State?.Text, shown.Snapshot.Commands.Single(one => one.Name == "kill").State);
    }

    private async Task UntilLoggedAsync(DistributedApplication app, string row, string text) =>
        Assert.True(await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(row)
            .SelectMany(lines => lines).AnyAsync(line => line.Content.Contains(text), Patience));

    private IDistributedApplicationBuilder NewBuilder(params string[] arguments)
    {
        // Aspire asks for a container engine even if it needs none. It mustn't find this machine's.
        Environment.SetEnvironmentVariable("DOCKER_HOST", $"unix://{Path.Combine(_folder.FullName, "no-engine")}");
        Environment.SetEnvironmentVariable("ASPIRE_CONTAINER_RUNTIME", "docker");
        Environment.SetEnvironmentVariable("ASPIRE_CLI_TELEMETRY_OPTOUT", "true");
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = [.. arguments, "--DcpPublisher:WaitForResourceCleanup=true"],
            AssemblyName = typeof(KafkaClusterTests).Assembly.FullName,
            DisableDashboard = true,
        });
        builder.Services.AddLogging(logging => logging.ClearProviders());
        return builder;
    }
}
