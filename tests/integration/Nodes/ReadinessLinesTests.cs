using System.Text.RegularExpressions;
using Reference.Commands;
using Reference.Integration.Operating;

namespace Reference.Integration.Nodes;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class ReadinessLinesTests
{
    [Fact]
    public async Task A_KRaft_broker_logs_its_started_line_once_and_not_before_a_controller_is_up()
    {
        await using var nodes = new NodeFiles();
        nodes.Write(1, "controller", nodes.Voters(1));
        nodes.Write(2, "broker", nodes.Voters(1));
        await Task.WhenAll(nodes.FormatAsync(1), nodes.FormatAsync(2));
        var broker = nodes.Start(2);
        await broker.UntilItPrints("ZAB keeps");
        Assert.DoesNotMatch("RUNNING|Server started", broker.Output);

        await nodes.Start(1).UntilItPrints("nodeId=1. Kafka Server started");
        await broker.UntilItPrints("nodeId=2. Kafka Server started");

        Assert.Single(Regex.Matches(broker.Output, "Transitioning from RECOVERY to RUNNING"));
        Assert.DoesNotContain("RUNNING", nodes.OutputOf(1));
    }

    [Fact]
    public async Task A_broker_with_ZooKeeper_logs_that_it_has_started_under_its_generated_id()
    {
        await using var nodes = new NodeFiles();
        File.WriteAllLines(nodes.PathOf(0), [TestSettings.Escaped($"dataDir={nodes.Folder.At("0")}"),
            $"clientPort={nodes.PortOf(0)}", "clientPortAddress=127.0.0.1"]);
        File.WriteAllLines(nodes.PathOf(1), [TestSettings.Escaped($"log.dirs={nodes.Folder.At("1")}"),
            $"zookeeper.connect={nodes.AddressOf(0)}", $"listeners=PLAINTEXT://{nodes.AddressOf(1)}"]);
        await using var ensemble =
            new BackgroundProcess(ClusterProcess.DefaultProgram, "zookeeper-server-start", nodes.PathOf(0));

        await ensemble.UntilItPrints($"binding to port 127.0.0.1/{nodes.AddressOf(0)}");
        await nodes.Start(1).UntilItPrints(@"\[KafkaServer id=1001\] started");

        Assert.Contains($"Awaiting socket connections on {nodes.AddressOf(1)}.", nodes.OutputOf(1));
    }
}
