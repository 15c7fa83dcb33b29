using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>Runs one ensemble server and one broker, each in its own process. A test can kill either process, and
/// restart the broker.</summary>
internal sealed class OneBroker : IAsyncDisposable
{
    private readonly string[] _brokerLines;

    private OneBroker(TemporaryFolder folder, ServerProcess ensemble, int ensemblePort, string[] brokerLines)
    {
        (Folder, Ensemble, EnsemblePort, _brokerLines) = (folder, ensemble, ensemblePort, brokerLines);
        (Port, LogDir) = (Ports.Free(), folder.At("broker"));
    }

    public TemporaryFolder Folder { get; }

    public ServerProcess Ensemble { get; }

    public int EnsemblePort { get; }

    public ServerProcess Broker { get; private set; } = null!;

    public int Port { get; }

    /// <summary>The folder with the broker's data (<c>log.dirs</c>).</summary>
    public string LogDir { get; set; }

    /// <summary>Starts an ensemble server and a broker, and waits until the broker serves clients.</summary>
    /// <param name="brokerLines">Additional lines for the broker's configuration.</param>
    public static async Task<OneBroker> StartAsync(params string[] brokerLines)
    {
        var all = await StartEnsembleAsync(brokerLines);
        await all.StartBrokerAsync();
        return all;
    }

    /// <summary>Starts only the ensemble server.</summary>
    /// <param name="brokerLines">Additional lines for the broker's configuration.</param>
    /// <param name="ensembleLines">Additional lines for the ensemble server's configuration.</param>
    public static async Task<OneBroker> StartEnsembleAsync(string[] brokerLines, params string[] ensembleLines)
    {
        var folder = new TemporaryFolder();
        var port = Ports.Free();
        Directory.CreateDirectory(folder.At("ensemble"));
        File.WriteAllText(folder.At("ensemble/myid"), "1\n");
        var lines = ServerProcess.EnsembleConfig(folder.At("ensemble"), port);
        var ensemble = ServerProcess.Start("ensemble", folder, [.. lines, "maxClientCnxns=0", .. ensembleLines]);
        await FourLetters.WaitUntilServingAsync(port);
        return new(folder, ensemble, port, brokerLines);
    }

    /// <summary>Starts the broker, and waits until it serves clients.</summary>
    public async Task StartBrokerAsync()
    {
        LaunchBroker();
        await Broker.WaitForBrokerAsync(Port);
    }

    /// <summary>Starts the broker, but doesn't wait until the broker serves clients.</summary>
    public ServerProcess LaunchBroker() =>
        Broker = ServerProcess.Start(
            "broker", Folder, [.. ServerProcess.BrokerConfig(1, LogDir, Port, EnsembleAddress), .. _brokerLines]);

    public string EnsembleAddress => $"127.0.0.1:{EnsemblePort}";

    public ClusterClient Client() => ClusterProbe.Client($"127.0.0.1:{Port}");

    /// <summary>Creates a topic with one partition.</summary>
    public static async Task CreateTopicAsync(ClusterClient client, string topic, params TopicSetting[] configs)
    {
        var wanted = new CreatableTopic { Name = topic, PartitionCount = 1, ReplicationFactor = 1, Configs = configs };
        var created = await new AdminClient(client).CreateTopicsAsync(wanted);
        Assert.Equal(ErrorCode.None, created[0].Error);
    }

    public async ValueTask DisposeAsync()
    {
        if (Broker is not null) await Broker.DisposeAsync();
        await Ensemble.DisposeAsync();
        Folder.Dispose();
    }
}
