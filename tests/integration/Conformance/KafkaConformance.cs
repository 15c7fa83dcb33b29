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
    public void Every_known_difference_from_Kafka_and_ZooKeeper_is_documented() => Assert.All(
        new Protocol[] { new KafkaProtocol(), new ZooKeeperProtocol() }
            .SelectMany(protocol => protocol.KnownDifferences.Concat<KnownDifferenceRow>(protocol.SkipConditions)),
        known => Assert.NotEmpty(ConformReport.RowOf(known).Here));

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
    public async Task Conform_finds_only_known_differences_in_the_recording_of_Kafka_4_3()
    {
        var file = Installed.InRepository("tests/integration/Conformance/kafka-4.3.json.gz");
        var report = await ConformAsync(ExitCodes.Success, file, "--timeout 30");

        // On a busy machine, a few conversations end early.
        var recorded = Recording.Load(file).Conversations.Values.Sum(all => all.Count(one => !one.IsWaiting));
        Assert.InRange((int)report["answers"]!, recorded * 9 / 10, recorded);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Conform_shrinks_a_Produce_difference_to_a_case_that_replays_on_another_server()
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
    public async Task Conform_lists_wrong_data_first_and_cites_the_spec_rule_behind_our_response()
    {
        var all = Recording.Load(Installed.InRepository("tests/integration/Conformance/kafka-4.3.json.gz"));
        var spoilt = all with { Conversations = [] };
        Corrupt("CreateTopics", "Name=", one => one[Exchange.Error] = "POLICY_VIOLATION");
        Corrupt("EndTxn", "Error=INVALID_TXN_STATE", one => one.Clear());
        Corrupt("Produce", "BaseOffset=0", one => one["Topics"]![0]!["Partitions"]![0]!["BaseOffset"] = "7");
        spoilt.Save(_folder.At("spoilt.json.gz"));

        var report = await ConformAsync(ExitCodes.Failure, _folder.At("spoilt.json.gz"), Patience);

        var differences = report["differences"]!.AsArray();
        Assert.Equal(["Produce wrong-or-lost-data", "EndTxn wrong-success", "CreateTopics other-error"],
            differences.Select(one => $"{one!["api"]} {one["severity"]}"));
        Assert.Equal("TXN-END-1", $"{differences[1]!["rule"]}");
        Assert.Equal(["min.insync.replicas"], report["settings"]!.AsArray().Select(one => $"{one!["name"]}").Order());

        // Copies the recorded conversation in which such an exchange comes earliest, and corrupts and ends it there.
        void Corrupt(string api, string text, Action<JsonObject> change)
        {
            var (number, transcript, at) = all.Conversations.Where(one => !spoilt.Conversations.ContainsKey(one.Key))
                .SelectMany(one => one.Value.Index().Where(exchange => exchange.Item.Shows(api, text)),
                    (one, exchange) => (one.Key, one.Value, exchange.Index)).MinBy(one => one.Index);
            change(transcript[at].Answer.AsObject());
            spoilt.Conversations[number] = transcript[..(at + 1)];
        }
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Conform_reports_per_theme_how_many_conversations_ran_before_the_time_limit()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 1 });
        var json = _folder.At("report.json");

        var ran = await Installed.Run(ClusterProcess.OwnProgram, "", "conform", cluster.BootstrapServers,
            "--conversations", "90000", "--seconds", "2", "--timeout", "60", "--json", json);

        Assert.Contains("conversations to have", ran.StandardOutput, StringComparison.Ordinal);
        var themes = JsonNode.Parse(await File.ReadAllTextAsync(json))!["coverage"]!["themes"]!.AsArray();
        Assert.Equal(new KafkaProtocol().Themes, themes.Select(one => $"{one!["theme"]}"));
        Assert.All(themes, one => Assert.InRange((int)one!["conversations"]!, 0, (int)one["planned"]! - 1));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Conform_uses_only_API_versions_that_both_compared_clusters_support(bool isStandInOlder)
    {
        await using var older = await TestCluster.StartAsync(new() { Brokers = 1 });
        await using var newer = await TestCluster.StartAsync(new() { Brokers = 1 });
        older.LimitVersions(KafkaRequest.Produce, max: 7);
        var (theirs, standIn) = isStandInOlder ? (newer, older) : (older, newer);

        var report = await ConformAsync(ExitCodes.Success, theirs.BootstrapServers,
            $"--against {standIn.BootstrapServers} --theme fetch-sessions --conversations 2 {Patience}");

        Assert.InRange((int)report["answers"]!, 30, int.MaxValue);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Conform_finds_no_difference_on_three_combined_nodes_and_cleans_up()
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
    public async Task Conform_finds_no_difference_with_min_insync_replicas_2()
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
