using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Operating;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Monitoring(LocalClusterFixture fixture) : IClassFixture<LocalClusterFixture>
{
    private const string Topics = "kafka_server_brokertopicmetrics_", Replicas = "kafka_server_replicamanager_";
    private const string Elections = "kafka_controller_controllerstats_leaderelectionrateandtimems_count";

    private LocalCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task Metrics_and_state_show_what_clients_have_written_and_read()
    {
        const string label = "topic=\"counted\"";
        await Cluster.Run("produce --topic counted", Operator.Lines(100));
        await Cluster.Run("consume --topic counted --from-beginning --max-messages 100");
        await Cluster.Run("groups --reset-offsets --group g --topic counted --to-offset 30 --execute");

        Assert.Equal(100, await Cluster.SumMetric(Topics + "messagesin_total", label));
        Assert.Equal(100, await Cluster.SumMetric(Topics + "messagesout_total", label));
        var bytes = await Cluster.SumMetric(Topics + "bytesin_total", label);
        Assert.Equal(bytes, await Cluster.SumMetric(Topics + "bytesout_total", label));
        Assert.Equal(3 * bytes, await Cluster.SumMetric("kafka_log_log_size", label));
        Assert.NotEqual(0, await Cluster.SumMetric("kafka_network_requestmetrics_totaltimems", "\"Produce\""));
        await Operator.Until(async () => await Cluster.SumMetric("kafka_consumergroup_lag", label) == 70);
        var state = JsonNode.Parse(await Cluster.Brokers.First().Page("/state"))!;
        var replica = state["replicas"]!.AsArray().Single(r => (string?)r!["topic"] == "counted")!;
        Assert.Equal(100, (int)replica["logEndOffset"]!);
    }

    [Fact]
    public async Task The_ensemble_reports_the_same_figures_in_metrics_mntr_and_state()
    {
        var leader = await fixture.EnsembleLeaderAsync();
        var metrics = await leader.Page("/metrics");
        var mntr = await ClusterProbe.FourLetterWord("127.0.0.1", leader.Port, "mntr");
        var epoch = JsonNode.Parse(await leader.Page("/state"))!["broadcast"]!["currentEpoch"];

        Assert.Contains("server_role{role=\"leader\"} 1\n", metrics);
        Assert.Matches($@"\ncurrent_epoch\S* {epoch}\n", metrics);
        Assert.Contains($"zk_current_epoch\t{epoch}\n", mntr);
        Assert.Matches(@"zk_cnt_fsynctime\t[1-9]", mntr);
        Assert.Contains("zk_p99_quorum_ack_latency\t", mntr);
        Assert.NotEqual(0, await Cluster.SumMetric("request_latency_count", "\"create\""));
    }

    [Fact]
    public async Task A_killed_broker_shows_in_the_metrics_and_in_the_live_view()
    {
        await Cluster.Run("topics --create --topic watched --partitions 3");
        using var client = ClusterProbe.Client(Cluster.Bootstrap);
        var before = await ClusterSnapshot.TakeAsync(client, Cluster.EnsembleAddresses);
        var victim = Cluster.Brokers.First(b => b.Id != before.Metadata!.ControllerId);
        var elections = await Cluster.SumMetric(Elections);

        await WhileKilled(victim, async () =>
        {
            await Operator.Until(async () => await Cluster.SumMetric(Replicas + "underreplicatedpartitions") >= 3);
            await Operator.Until(async () => await Cluster.SumMetric(Elections) > elections);
            await Operator.Until(async () =>
            {
                var now = await ClusterSnapshot.TakeAsync(client, Cluster.EnsembleAddresses);
                var changes = string.Join(';', ClusterChanges.Between(before, now));
                return Regex.IsMatch(changes, $"broker {victim.Id} has left the cluster.* now leads ");
            });
            Assert.NotEqual(0, await Cluster.SumMetric(Replicas + "isrshrinks_total"));
        });

        await Operator.Until(async () => await Cluster.SumMetric(Replicas + "underreplicatedpartitions") == 0);
        Assert.NotEqual(0, await Cluster.SumMetric(Replicas + "isrexpands_total"));
        Assert.Equal(0, await Cluster.SumMetric("kafka_controller_controllerstats_uncleanleaderelections_total"));
    }

    [InstalledFact(Installed.Prometheus)]
    public async Task Prometheus_scrapes_all_six_processes_and_its_rules_find_a_killed_broker()
    {
        using var folder = new TemporaryFolder();
        foreach (var file in (string[])["prometheus.yml", "alerts.yml"])
            File.WriteAllText(folder.At(file), ForThisCluster(Installed.InRepository($"deploy/prometheus/{file}")));
        var address = $"127.0.0.1:{LocalCluster.FreePorts(1)}";
        await using var prometheus = new BackgroundProcess(Installed.Prometheus,
            "--config.file", folder.At("prometheus.yml"),
            "--storage.tsdb.path", folder.At("data"),
            "--web.listen-address", address);
        await prometheus.UntilItPrints("Server is ready");
        await Cluster.Run("produce --topic scraped", Operator.Lines(100));
        await Until("sum(up) == 6 and absent(ALERTS{alertname=~'BrokerDown|UnderReplicatedPartitions'})");

        var victim = Cluster.Brokers.Last();
        await WhileKilled(victim, async () =>
        {
            await Until($"ALERTS{{alertname='BrokerDown',alertstate='firing',instance=~'.*:{victim.AdminPort}'}}");
            await Until("ALERTS{alertname='UnderReplicatedPartitions',alertstate='firing'}");
        });

        Task Until(string query) => Operator.Until(async () =>
        {
            var url = $"http://{address}/api/v1/query?query={Uri.EscapeDataString(query)}";
            var response = JsonNode.Parse(await Operator.Http.GetStringAsync(url))!;
            return response["data"]!["result"] is JsonArray { Count: > 0 };
        });
    }

    /// <summary>Returns the text of a Prometheus configuration file, with the test cluster's ports and with all time
    /// intervals set to one second.</summary>
    private string ForThisCluster(string file)
    {
        var next = 0;
        var text = Regex.Replace(File.ReadAllText(file), @":\d{5}", _ => $":{Cluster.Processes[next++].AdminPort}");
        return Regex.Replace(text, @": \d+s", ": 1s");
    }

    private async Task WhileKilled(ClusterProcess victim, Func<Task> check)
    {
        victim.Kill();
        await victim.Ended;
        try
        {
            await check();
        }
        finally
        {
            await fixture.EnsureServingAsync();
            await Operator.UntilReady(Cluster.Processes.Select(p => p.AdminUrl));
        }
    }
}
