using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Nodes;
using Reference.Integration.Operating;

namespace Reference.Integration.Scripted;

[Trait("Tier", "Nightly")]
public sealed class DaemonTests : IAsyncLifetime
{
    private readonly NodeFiles _nodes = new();

    [InstalledFact(Installed.Linux)]
    public async Task Kafka_server_stop_ends_the_daemon_with_the_given_node_id_and_no_other()
    {
        _nodes.Write(1, "controller", _nodes.Voters(1));
        await _nodes.FormatAsync(1);

        var output = await RunAsync("""
            mkdir config; mv 1.properties config
            "$0" kafka-server-start.sh -daemon config/1.properties
            until grep -q 'has a quorum' logs/kafkaServer.out; do sleep 0.1; done
            cd /
            "$0" zookeeper-server-stop.sh || "$0" kafka-server-stop.sh --node-id=2 ||
              "$0" kafka-server-stop.sh --process-role=broker || echo running
            mv "$OLDPWD/config" "$OLDPWD/gone"
            "$0" kafka-server-stop.sh --node-id=1 2>&1 | grep -o 'keeps running'
            mv "$OLDPWD/gone" "$OLDPWD/config"
            "$0" kafka-server-stop.sh --node-id=1
            while SIGNAL=0 "$0" kafka-server-stop.sh >/dev/null; do :; done
            """);

        Assert.Matches("^No zookeeper server to stop\n(No kafka server to stop\n){2}running\nkeeps running$", output);
    }

    [InstalledFact(Installed.Linux)]
    public async Task ZkServer_sh_starts_a_server_and_stops_it_through_its_pid_file()
    {
        File.WriteAllText(_nodes.Folder.At("zoo.cfg"),
            $"dataDir=data\nclientPort={_nodes.PortOf(1)}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false");

        var output = await RunAsync("""
            export ZOOCFGDIR=.
            "$0" zkServer.sh start
            until "$0" zkServer.sh status >/dev/null; do :; done
            "$0" zkServer.sh start || "$0" zkServer.sh stop
            ! "$0" zookeeper-server-stop.sh
            """);

        Assert.Matches("STARTED\n.*already running.*\n.*STOPPED\nNo zookeeper server to stop", output);
    }

    [InstalledFact(Installed.Linux)]
    public async Task Zookeeper_server_stop_finds_a_server_that_dotnet_runs_from_a_relative_path()
    {
        File.WriteAllText(_nodes.Folder.At("zoo.cfg"), $"dataDir={_nodes.Folder.At("data")}\n"
            + $"clientPort={_nodes.PortOf(1)}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false");

        Assert.Equal("stopped\n", await RunAsync($"""
            export ZOOCFGDIR="$PWD"
            cd '{AppContext.BaseDirectory}'
            dotnet Reference.dll zkServer.sh start-foreground >/dev/null &
            until "$0" zkServer.sh status >/dev/null; do :; done
            dotnet Reference.dll zookeeper-server-stop.sh
            wait $! && echo stopped
            """));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _nodes.DisposeAsync();

    /// <summary>Runs a script in its own PID namespace, so that it can't stop other tests' servers or leak its
    /// own.</summary>
    private async Task<string> RunAsync(string script) => Operator.AssertSuccess(await Installed.Run("unshare", "",
        "--map-root-user", "--pid", "--mount-proc", "--kill-child", $"--wd={_nodes.Folder.Path}",
        "sh", "-ec", script, ClusterProcess.DefaultProgram));
}
