using System.Text.RegularExpressions;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Operating;
using Reference.Wire.Protocol;
using static Reference.Integration.Nodes.NodeFiles;

namespace Reference.Integration.Nodes;

/// <summary>Runs files that are written for KRaft as real processes, with Kafka's names for our commands.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class NodeTests : IAsyncLifetime
{
    private const string Both = "broker,controller";

    private readonly NodeFiles _nodes = new();

    [InstalledFact(Installed.Linux), Trait("Rule", "CTRL-NODE-1"), Trait("Setting", "process.roles")]
    [Trait("Setting", "controller.listener.names"), Trait("Setting", "controller.quorum.bootstrap.servers")]
    public async Task Kafkas_quick_start_works_on_one_node_with_only_its_two_ports()
    {
        File.WriteAllText(_nodes.PathOf(1), File.ReadAllText(Installed.InRepository("deploy/image/server.properties"))
            .Replace("://:", "://localhost:").Replace("9092", $"{_nodes.PortOf(1)}")
            .Replace("9093", $"{_nodes.PortOf(1, "CONTROLLER")}")
            .Replace("/tmp/kraft-combined-logs", _nodes.Folder.At("1")));
        var (id, at) =
            ((await Run("kafka-storage.sh random-uuid")).Trim(), $"--bootstrap-server {_nodes.AddressOf(1)}");
        await _nodes.FormatAsync(1, $"--standalone -t {id}");
        Assert.Contains("already formatted",
            (await TryRun($"kafka-storage.sh format -c {_nodes.PathOf(1)} --standalone -t {id}")).StandardError);
        await _nodes.StartAsync(1);

        Assert.Equal("Created topic events.\n", await Run($"kafka-topics.sh --create --topic events {at}"));
        await Run($"kafka-console-producer.sh --topic events {at}", "first\nsecond\n");
        Assert.Equal("first\nsecond\n",
            await Run($"kafka-console-consumer.sh --topic events --from-beginning --max-messages 2 --group g {at}"));
        Assert.Contains(id, await Run($"kafka-cluster.sh cluster-id {at}"));
        Assert.Single(Regex.Matches(_nodes.OutputOf(1), "ZAB keeps the metadata"));
        Assert.DoesNotContain("warn: config", _nodes.OutputOf(1));

        var sockets = Operator.AssertSuccess(await Installed.Run("ss", "", "-Hltnp")).Split('\n');
        var process = Regex.Match(sockets.First(line => line.Contains($":{_nodes.PortOf(1)} ")), @"pid=\d+,").Value;
        Assert.Equal(2, sockets.Count(line => line.Contains(process)));
    }

    [Fact, Trait("Setting", "controller.quorum.voters")]
    public async Task Killing_each_of_three_nodes_in_turn_loses_nothing()
    {
        int[] ids = [1, 2, 3];
        foreach (var id in ids) _nodes.Write(id, Both, _nodes.Voters(ids), "broker.session.timeout.ms=3000");
        await Task.WhenAll(ids.Select(id => _nodes.FormatAsync(id)));
        await _nodes.StartAsync(ids);
        var bootstrap = string.Join(',', ids.Select(id => _nodes.AddressOf(id)));
        var at = $"--bootstrap-server {bootstrap}";
        await Run($"kafka-topics.sh --create --topic t --partitions 3 --replication-factor 3 {at}");
        using var client = ClusterProbe.Client(bootstrap);
        using var producer = new Producer(client, new() { Idempotent = true });
        var (sent, isOver) = (0, false);
        var writing = WriteAsync();

        foreach (var id in ids)
        {
            await _nodes.KillAsync(id);
            await MoreAreWrittenAsync();
            Assert.Matches($@"LeaderId: +[^{id} ]", await Run($"kafka-metadata-quorum.sh {at} describe --status"));
            await _nodes.StartAsync(id);
            await Operator.Until(async () =>
                await Run($"kafka-topics.sh --describe --under-replicated-partitions {at}") == "");
        }
        Volatile.Write(ref isOver, true);
        await writing;

        var read =
            await Run($"kafka-console-consumer.sh --topic t --from-beginning --max-messages {sent} --group g {at}");
        Assert.Equal(Enumerable.Range(0, sent), read.TrimEnd().Split('\n').Select(int.Parse).Order());

        async Task WriteAsync()
        {
            for (; !Volatile.Read(ref isOver); Interlocked.Increment(ref sent))
            {
                var value = System.Text.Encoding.ASCII.GetBytes($"{sent}");
                Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, value, sent % 3)).Error);
            }
        }

        Task MoreAreWrittenAsync()
        {
            var wanted = Volatile.Read(ref sent) + 6;
            return Operator.Until(() => Task.FromResult(writing.IsCompleted || Volatile.Read(ref sent) >= wanted));
        }
    }

    [Fact]
    public async Task Editing_controller_quorum_voters_adds_two_controllers_to_a_standalone_node()
    {
        _nodes.Write(1, Both, $"controller.quorum.bootstrap.servers={_nodes.AddressOf(1, "CONTROLLER")}");
        await _nodes.FormatAsync(1, "-t ours --standalone");
        await _nodes.StartAsync(1);
        var at = $"--bootstrap-server {_nodes.AddressOf(1)}";
        await Run($"kafka-topics.sh --create --topic kept {at}");

        await _nodes.KillAsync(1);
        foreach (var id in (int[])[1, 2, 3]) _nodes.Write(id, id == 1 ? Both : "controller", _nodes.Voters(1, 2, 3));
        await Task.WhenAll(_nodes.FormatAsync(2), _nodes.FormatAsync(3));
        await _nodes.StartAsync(2, 3, 1);

        await Operator.Until(async () =>
            Regex.Count(await Run($"kafka-metadata-quorum.sh {at} describe --replication"), "Follower") == 2);
        Assert.Equal("kept\n", await Run($"kafka-topics.sh --list {at}"));
    }

    [Fact, Trait("Rule", "CTRL-NODE-1")]
    public async Task Editing_controller_quorum_voters_shrinks_three_controllers_to_one()
    {
        await StartThreeControllersAsync();

        foreach (var id in (int[])[1, 2, 3])
        {
            await _nodes.KillAsync(id);
            _nodes.Write(id, "controller", _nodes.Voters(1));
        }
        await _nodes.StartAsync(1, 2, 3);
        var quorum = $"kafka-metadata-quorum.sh --bootstrap-controller {_nodes.AddressOf(1, "CONTROLLER")} describe";
        await Operator.Until(async () => await TryRun($"{quorum} --replication") is { ExitCode: 0 } ran
            && !ran.StandardOutput.Contains("Follower"));
        await _nodes.KillAsync(2);
        await _nodes.KillAsync(3);

        _nodes.Write(4, "broker", _nodes.Voters(1));
        await _nodes.FormatAsync(4);
        await _nodes.StartAsync(4);
        await Run($"kafka-topics.sh --create --topic t --bootstrap-server {_nodes.AddressOf(4)}");
    }

    [Fact, Trait("Rule", "CTRL-NODE-4")]
    public async Task A_broker_works_and_restarts_after_its_only_bootstrap_server_has_stopped()
    {
        await StartThreeControllersAsync();
        _nodes.Write(4, "broker", $"controller.quorum.bootstrap.servers={_nodes.AddressOf(1, "CONTROLLER")}");
        await _nodes.FormatAsync(4);
        await _nodes.StartAsync(4);
        var at = $"--bootstrap-server {_nodes.AddressOf(4)}";

        await _nodes.KillAsync(1);
        await Run($"kafka-topics.sh --create --if-not-exists --topic t {at}");
        Assert.Matches("LeaderId: +[23]", await Run($"kafka-metadata-quorum.sh {at} describe --status"));

        await _nodes.KillAsync(4);
        await _nodes.StartAsync(4);
        await Operator.Until(async () => await Run($"kafka-topics.sh --list {at}") == "t\n");
    }

    [Theory, InlineData(Both), InlineData("controller")]
    public async Task A_failed_DNS_lookup_of_a_voter_is_logged_with_its_host_name(string roles)
    {
        // A label of more than 63 characters fails without a DNS query.
        var host = $"{new string('a', 64)}.invalid";
        _nodes.Write(1, roles, $"controller.quorum.voters=1@{host}:{_nodes.PortOf(1, "CONTROLLER")}");
        await _nodes.FormatAsync(1);

        await _nodes.Start(1).UntilItPrints($"the look-up of {host} has failed");

        Assert.DoesNotContain("doesn't respond", _nodes.OutputOf(1));
    }

    [Fact]
    public async Task A_user_from_format_add_scram_reaches_the_broker_and_once_deleted_stays_deleted_on_restart()
    {
        _nodes.Write(1, "controller", _nodes.Voters(1));
        _nodes.Write(2, "broker", _nodes.Voters(1));
        await _nodes.FormatAsync(1, "-t ours --add-scram SCRAM-SHA-256=[name=ann,password=secret]");
        await _nodes.FormatAsync(2);
        await _nodes.StartAsync(1, 2);
        var users = $"kafka-configs.sh --bootstrap-server {_nodes.AddressOf(2)} --entity-type users";
        await Operator.Until(async () => (await Run($"{users} --describe")).Contains("ann"));

        await Run($"{users} --entity-name ann --alter --delete-config SCRAM-SHA-256");
        await _nodes.KillAsync(1);
        await _nodes.KillAsync(2);
        await _nodes.StartAsync(1);
        await _nodes.StartAsync(2);

        Assert.DoesNotContain("ann", await Run($"{users} --describe"));
        Assert.Matches("ClusterId: +ours\nLeaderId: +1", await Run(
            $"kafka-metadata-quorum.sh --bootstrap-controller {_nodes.AddressOf(1, "CONTROLLER")} describe --status"));
        Assert.Equal("Cluster ID: ours\n",
            await Run($"kafka-cluster.sh cluster-id -C {_nodes.AddressOf(1, "CONTROLLER")}"));
    }

    [Theory, InlineData("server", "PLAINTEXT"), InlineData("controller", "CONTROLLER")]
    [Trait("Rule", "CTRL-NODE-7"), Trait("Rule", "CTRL-FEATURE-6")]
    public async Task Kafka_features_and_kafka_configs_work_on_both_listeners_of_a_node(string option, string listener)
    {
        _nodes.Write(1, Both, _nodes.Voters(1));
        await _nodes.RunAsync(1);
        var at = $"--bootstrap-{option} {_nodes.AddressOf(1, listener)}";

        await Run($"kafka-features {at} upgrade");
        Assert.Matches("metadata.version .* FinalizedVersionLevel: 4.3-IV0 +Epoch: 0\n.* FinalizedVersionLevel: 2",
            await Run($"kafka-features {at} describe"));
        await TryRun($"kafka-features {at} downgrade --feature metadata.version=29").Fails(1, "The only level is");
        Assert.Equal("Completed updating config for group g.\n", await Run($"kafka-configs {at} --alter --group g "
            + "--add-config consumer.session.timeout.ms=50000 --delete-config consumer.heartbeat.interval.ms"));
        Assert.StartsWith("Dynamic configs for group g are:\n  consumer.session.timeout.ms=50000",
            await Run($"kafka-configs {at} --describe --entity-type groups"));
        Assert.Matches($"1 +127.0.0.1 +{_nodes.PortOf(1, listener)} ", await Run($"kafka-cluster list-endpoints {at}"));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _nodes.DisposeAsync();

    private async Task StartThreeControllersAsync()
    {
        int[] ids = [1, 2, 3];
        foreach (var id in ids) _nodes.Write(id, "controller", _nodes.Voters(ids));
        await Task.WhenAll(ids.Select(id => _nodes.FormatAsync(id)));
        await _nodes.StartAsync(ids);
    }
}
