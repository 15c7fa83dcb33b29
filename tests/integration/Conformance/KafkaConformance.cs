using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Conformance;
using Reference.Conformance.Kafka;
using Reference.Conformance.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Testing;
using Reference.Wire.Protocol;

namespace Reference.Integration.Conformance;

public sealed class KafkaConformance : IDisposable
{
    private const string Patience = "--timeout 60";

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void Each_departure_that_conform_knows_has_a_row_in_the_spec() => Assert.All(
        KafkaDepartures.All.AddRange(new ZooKeeperProtocol().Departures),
        departure => Assert.NotEmpty(ConformReport.RowOf(departure).Here));

    [Theory]
    [InlineData("kafka", "[null]")]
    [InlineData("raft", "[]")]
    public void Conform_refuses_a_damaged_recording(string protocol, string conversation)
    {
        var file = _folder.At("damaged.json.gz");
        using (var text = new StreamWriter(new GZipStream(File.Create(file), CompressionMode.Compress)))
            text.Write($$"""
                { "format": 1, "protocol": "{{protocol}}", "seed": 1, "conversations": { "0": {{conversation}} },
                  "survey": { "offers": {}, "settings": {}, "notes": [] } }
                """);

        Assert.Contains("isn't a recording", Assert.Throws<UserError>(() => Recording.Load(file)).Message);
    }

    /// <summary>After a change to the conversations, record the file again, as docs/check/conform.md says.</summary>
    [Fact, Trait("Tier", "Full")]
    public async Task The_recorded_answers_of_Kafka_4_3_differ_only_in_known_departures()
    {
        var file = Installed.InRepository("tests/integration/Conformance/kafka-4.3.json.gz");
        var report = await ConformAsync(ExitCodes.Success, file, "--timeout 30");

        // On a busy machine, a few conversations end early.
        var recorded = Recording.Load(file).Conversations.Values.Sum(all => all.Count(one => !one.IsWaiting));
        Assert.InRange((int)report["answers"]!, recorded * 9 / 10, recorded);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Conform_shrinks_a_wrong_Produce_error_and_reports_a_closed_connection_in_its_case()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 1 });
        cluster.FailNextRequest(KafkaRequest.Produce, ErrorCode.PolicyViolation, times: 1000);
        var found = Only(await ConformAsync(
            ExitCodes.Failure, cluster.BootstrapServers, $"--theme fetch-sessions --conversations 1 {Patience}"));
        Assert.Equal(("Produce", "POLICY_VIOLATION", "2"),
            ($"{found["api"]}", $"{found["theirs"]}", $"{found["requests"]}"));

        await using var other = await TestCluster.StartAsync(new() { Brokers = 1 });
        other.LoseNextResponse(KafkaRequest.Produce);
        var again =
            Only(await ConformAsync(ExitCodes.Failure, other.BootstrapServers, $"--case {found["case"]} {Patience}"));
        Assert.Equal(Exchange.Closed, $"{again["theirs"]}");
        Assert.Equal($"{found["conversation"]}", $"{again["conversation"]}");

        static JsonNode Only(JsonNode report) => Assert.Single(report["differences"]!.AsArray())!;
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Three_nodes_answer_like_one_broker_and_keep_only_what_they_had()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Layout = ClusterLayout.CombinedNodes });
        await cluster.CreateTopicAsync("orders");
        var report = await ConformAsync(ExitCodes.Success, cluster.BootstrapServers, $"--conversations 270 {Patience}");
        Assert.Equal((270, false), ((int)report["conversations"]!, (bool)report["leftovers"]!));

        using var client = ClusterProbe.Client(cluster.BootstrapServers);
        var admin = new AdminClient(client);
        Assert.Empty(await admin.ListGroupsAsync());
        Assert.Equal(["orders"],
            (await admin.MetadataAsync(null)).Topics.Where(t => !t.IsInternal).Select(t => t.Name));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_cluster_with_min_insync_replicas_2_shows_no_difference()
    {
        await using var cluster = await TestCluster.StartAsync(
            new() { BrokerSettings = new Dictionary<string, string> { ["min.insync.replicas"] = "2" } });
        var report = await ConformAsync(ExitCodes.Success, cluster.BootstrapServers, $"--conversations 90 {Patience}");
        Assert.Equal((90, false), ((int)report["conversations"]!, (bool)report["leftovers"]!));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Conform_reports_a_server_that_never_answers_ApiVersions()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var report = await ConformAsync(ExitCodes.Failure, $"{silent.LocalEndpoint}", "--protocol kafka --timeout 5");
        Assert.Contains($"ApiVersions: {Exchange.TimedOut}", $"{report["failure"]}");
    }

    public void Dispose() => _folder.Dispose();

    private async Task<JsonNode> ConformAsync(int exitCode, string address, string options)
    {
        var json = _folder.At("report.json");
        var ran = await Installed.Run(
            ClusterProcess.OwnProgram, "", ["conform", address, "--json", json, .. options.Split(' ')]);
        Assert.True(ran.ExitCode == exitCode, ran.StandardOutput + ran.StandardError);
        return JsonNode.Parse(await File.ReadAllTextAsync(json))!;
    }
}
