using System.Net;
using System.Net.Sockets;
using System.Text;
using CliWrap;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Operating.Commanded;

namespace Reference.Integration.Scripted;

/// <summary>Runs the program under the names of other projects' tools, as health checks and scripts do.</summary>
[Trait("Tier", "Nightly")]
public sealed class ScriptedTools(OneBrokerFixture broker) : IClassFixture<OneBrokerFixture>
{
    private string Server => $"--bootstrap-server {broker.Bootstrap}";

    [InstalledFact(Installed.Linux)]
    public async Task A_symlink_named_after_a_Kafka_script_runs_that_tool()
    {
        using var folder = new TemporaryFolder();
        var link = File.CreateSymbolicLink(folder.At("kafka-cluster.sh"), ClusterProcess.OwnProgram).FullName;
        var ran = await Installed.Run(link, "", "cluster-id", "-b", $"INSIDE://:{broker.Bootstrap.Split(':')[1]}");
        Assert.Matches(@"^Cluster ID: [\w-]{22}\n$", Operator.AssertSuccess(ran));
    }

    [Fact]
    public async Task Kafka_topics_prints_the_same_messages_as_Apache_Kafka()
    {
        var topics = $"kafka-topics.sh {Server} --topic quick";
        Assert.Equal("Created topic quick.\n", await Run($"{topics} --create --config retention.ms=5000"));
        await TryRun($"{topics} --create --if-not-exists --disable-rack-aware").Fails(0, "aware has no effect");
        Assert.StartsWith("Error while executing topic command : Topic 'quick' already exists.\n",
            await TryRun($"{topics} --create").Fails(1, "org.apache.kafka.common.errors.TopicExistsException"));
        Assert.Matches(@"^Topic: quick\tTopicId: \S{22}\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: .*"
            + @"retention.ms=5000.*\n\tTopic: quick\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\n$",
            await Run($"{topics} --describe"));
        await TryRun($"{topics}ly --delete").Fails(1, "Topic 'quickly' does not exist");
        await TryRun("kafka-topics --list").Fails(1, "--bootstrap-server must be specified");
    }

    [Fact]
    public async Task The_console_producer_console_consumer_and_consumer_groups_tools_work_on_an_auto_created_topic()
    {
        var consume = $"kafka-console-consumer {Server} --topic talk --group g --from-beginning --max-messages 1";
        await TryRun($"kafka-console-consumer {Server} --topic talk --timeout-ms 500")
            .Fails(0, "TimeoutException: no record has arrived for 500 ms\nProcessed a total of 0 messages");
        await Operator.Until(async () => await Run($"kafka-topics {Server} --list --topic talk") == "talk\n");
        var sent = await TryRun($"kafka-console-producer --broker-list {broker.Bootstrap} --topic talk "
            + "--reader-property parse.key=true --property key.separator=: --command-property acks=1", "k:v\n");
        Assert.Equal((0, ""), (sent.ExitCode, sent.StandardOutput + sent.StandardError));
        Assert.Equal("k\tv\n", await Run($"{consume} --formatter-property print.key=true --property theirs=1"));

        var groups = $"kafka-consumer-groups {Server} --group g --group none";
        Assert.Matches(@"^\nGROUP .*\ng +talk +0 +1 +1 +0 .*\n\nError: Consumer group 'none' does not exist.\n$",
            await Run($"{groups} --describe"));
        Assert.Matches("'none' could not be deleted .*GroupIdNotFoundException.*\n\n.*successfully: 'g'\n$",
            await Run($"{groups} --delete"));
    }

    [Fact]
    public async Task The_console_tools_handle_a_missing_key_separator_and_an_out_of_range_offset_as_in_Kafka()
    {
        var topic = $"{Server} --topic keyed";
        await TryRun($"kafka-console-producer {topic} --property parse.key=true", "k\tv\nbare\n")
            .Fails(1, "No key separator found on line number 2");
        Assert.Equal("keyed:0:1\n", await Run(
            $"kafka-run-class.sh kafka.tools.GetOffsetShell --broker-list {broker.Bootstrap} --topic keyed --time -1"));
        await TryRun("kafka-run-class kafka.tools.JmxTool").Fails(1, "kafka.tools.JmxTool is refused");

        await Run($"kafka-console-consumer {topic} --group keys --from-beginning --max-messages 1");
        Assert.StartsWith("Request succeeded for deleting offsets from group keys.\n\nTOPIC",
            await Run($"kafka-consumer-groups {topic} --group keys --delete-offsets"));
        await using var consumer = new BackgroundProcess(ClusterProcess.OwnProgram,
            $"kafka-console-consumer {topic} --partition 0 --offset 999".Split(' '));
        await consumer.UntilItPrints("has no offset 999, so reading goes on at 1");
    }

    [Fact]
    public async Task Kafka_topics_with_the_zookeeper_option_creates_a_topic_without_reaching_a_broker()
    {
        var (connect, closed) = ($"{broker.ZooKeeper}/old", Ports.Free());
        var topics = $"kafka-topics --zookeeper {connect} --topic old";
        var create = $"{topics} --create -partitions 2 --replication-factor 1 --config";
        Assert.Equal("", await Run($"{topics} --list"));
        await using var hidden =
            await TestBroker.StartAsync(5, connect, s => s with { Advertised = ("127.0.0.1", closed) });

        await TryRun($"{create} retention.ms=soon").Fails(1, "InvalidConfigurationException");
        Assert.Equal("Created topic old.\n", await Run($"{create} retention.ms=7"));
        Assert.Equal("", await Run($"{create} retention.ms=8 --if-not-exists"));
        Assert.Matches(@"PartitionCount: 2\t.*Configs: retention.ms=7\n(.*\tReplicas: 5\t.*\n){2}$",
            await Run($"{topics} --describe"));
    }

    [Fact]
    public async Task Tools_with_the_zookeeper_option_send_their_requests_to_the_registered_brokers()
    {
        var ensemble = $"--zookeeper {broker.ZooKeeper}";
        await Run($"kafka-topics {ensemble} --create --topic found --partitions 1 --replication-factor 1");
        await Run($"kafka-console-producer {Server} --topic found", "one\n");
        Assert.EndsWith("Leader: 1\tReplicas: 1\tIsr: 1\n",
            await Run($"kafka-topics {ensemble} --describe --topic found"));
        await Run($"kafka-configs {ensemble} --alter --topic found --add-config retention.ms=9");
        Assert.Equal("", await Run($"kafka-topics {ensemble} --delete --topic found"));

        var acls = $"acls --list --authorizer-properties zookeeper.connect={broker.ZooKeeper}";
        await TryRun($"kafka-{acls}").Fails(1, "SecurityDisabledException");
        await TryRun(acls).Fails(2, "only through the brokers");
    }

    [Fact]
    public async Task A_tool_waits_for_a_broker_that_starts_later()
    {
        var port = Ports.Free();
        await using var tool = new BackgroundProcess(ClusterProcess.OwnProgram,
            "kafka-topics", "--create", "--topic", "early", "--bootstrap-server", $"127.0.0.1:{port}");
        await tool.UntilItPrints("could not be established");
        await using var late = await TestBroker.StartAsync(6, $"{broker.ZooKeeper}/late",
            s => s with { Listener = ("127.0.0.1", port), Advertised = ("127.0.0.1", port) });
        await tool.UntilItPrints(@"Created topic early\.");
    }

    [Fact]
    public async Task Health_checks_such_as_cub_and_dub_pass_only_if_the_server_is_reachable()
    {
        var closed = $"127.0.0.1:{Ports.Free()}";
        Assert.Matches(@"\(id: 1 .*\) -> \(\n\tProduce\(0\): 0 to \d+ \[usable: \d+],\n",
            await Run($"kafka-broker-api-versions {Server}"));
        await TryRun($"kafka-broker-api-versions --bootstrap-server {closed}").Fails(1, "Request METADATA failed");
        await TryRun($"kafka-consumer-groups --list --timeout 1 --bootstrap-server {closed}")
            .Fails(1, "TimeoutException: Timed out waiting for a node assignment");
        await Run($"cub kafka-ready -b {broker.Bootstrap} 1 60");
        await Run($"ub kafka-ready 1 60 -z {broker.ZooKeeper}");
        await TryRun($"cub kafka-ready 2 1 -b {broker.Bootstrap}").Fails(1, "Expected 2 brokers but found only 1");
        await Run($"cub zk-ready {broker.ZooKeeper} 60");
        await TryRun($"cub zk-ready {closed} 0").Fails(1, "ConnectionLoss");
        await Run($"dub wait {broker.Bootstrap.Replace(':', ' ')} 60");
        await TryRun($"dub wait {closed.Replace(':', ' ')} 0").Fails(1, "takes no connection");
    }

    [Theory, InlineData("sr-ready", "/config", "compatibilityLevel"), InlineData("connect-ready", "/", "version")]
    public async Task Cub_polls_an_HTTP_service_until_it_returns_200_with_the_expected_body(
        string action, string path, string word)
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var waiting = Run($"cub {action} 127.0.0.1 {((IPEndPoint)service.LocalEndpoint).Port} 60");
        string[] responses = [$"503 Starting\r\n\r\n{word}", "200 OK\r\n\r\nanother page", $"200 OK\r\n\r\n{word}"];

        var asked = 0;
        while (service.AcceptTcpClientAsync() is var next && await Task.WhenAny(next, waiting) == next)
        {
            using var client = await next;
            using var reader = new StreamReader(client.GetStream());
            if (await reader.ReadLineAsync() != $"GET {path} HTTP/1.1") continue;
            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"HTTP/1.0 {responses[Math.Min(asked++, 2)]}"));
        }

        await waiting;
        Assert.InRange(asked, responses.Length, int.MaxValue);
    }

    [Fact]
    public async Task Kafka_metadata_quorum_applies_command_config_with_bootstrap_controller()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("admin"), "default.api.timeout.ms=1\ntheirs=1\n");
        var describe = $"kafka-metadata-quorum --bootstrap-controller 127.0.0.1:{Ports.Free()} describe --status";

        await TryRun($"{describe} {Server}").Fails(1, "can't be combined with --bootstrap-server");
        Assert.Contains("theirs has no effect",
            await TryRun($"{describe} --command-config {folder.At("admin")}").Fails(1, "no controller at"));
    }

    [Fact]
    public async Task ZkServer_status_takes_the_client_port_from_zoo_cfg_or_the_environment()
    {
        using var folder = new TemporaryFolder();
        var port = broker.ZooKeeper.Split(',')[0].Split(':')[1];
        var ran = await Cli.Wrap(ClusterProcess.OwnProgram).WithArguments("zkServer.sh status")
            .WithEnvironmentVariables(variables => variables.Set("ZOOKEEPER_CLIENT_PORT", port)
                .Set("ZOOKEEPER_DATA_DIR", folder.At("data")).Set("ZOO_CONF_DIR", folder.At("conf"))
                .Set("KAFKA_OPTS", "-Dzookeeper.4lw.commands.whitelist=ruok").Set("JMX_PORT", port))
            .ExecuteBufferedAsync();
        Assert.Matches($"^Client port found: {port}. .*\nMode: (leader|follower)\n$", ran.StandardOutput);

        File.WriteAllText(folder.At("zoo.cfg"), $"dataDir=data\nclientPort={Ports.Free()}\n");
        Assert.Contains("Error contacting service. It is probably not running.",
            await TryRun($"zkServer.sh --config {folder.At("")} status").Fails(1, "Using config"));
    }

    [Fact]
    public async Task The_ZooKeeper_shell_keeps_the_original_output_layout_and_exits_with_the_last_commands_status()
    {
        Assert.Equal("[1]", (await Run($"zookeeper-shell {broker.ZooKeeper} ls /brokers/ids")).Split('\n')[5]);
        Assert.Matches("(?s)\n/\n.*/brokers\n.*/zookeeper\n.*/brokers/ids/1\n",
            await Run($"zkCli.sh -server {broker.ZooKeeper} ls -R /"));
        var printed = await TryRun($"zkCli.sh -server {broker.ZooKeeper}",
                "create /a\ncreate -s /a/ x\nset /a 'b c'\nget -s /a\ndelete /a\ndeleteall /a\nstat /a\nquit\nls /\n")
            .Fails(1, "Created /a\nCreated /a/0000000000\nNode not empty: /a\nNode does not exist: /a\n");
        Assert.Matches("(?s)\nb c\ncZxid = 0x.*dataVersion = 1\n.*numChildren = 1\n", printed);
    }

    private static async Task<string> Run(string command, string input = "") =>
        Operator.AssertSuccess(await TryRun(command, input));
}
