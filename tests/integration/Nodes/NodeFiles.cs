using CliWrap.Buffered;
using Reference.Broker;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Commands;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.Ensemble;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Nodes;

/// <summary>Files that are written for KRaft, and the processes that run them.</summary>
internal sealed class NodeFiles : IAsyncDisposable
{
    private readonly Dictionary<int, BackgroundProcess> _running = [];
    private readonly Dictionary<int, (KafkaNode Node, Warnings Log)> _hosted = [];
    private readonly Dictionary<(int Id, string Listener), int> _ports = [];

    public TemporaryFolder Folder { get; } = new();

    public int PortOf(int id, string listener = "PLAINTEXT") =>
        _ports.TryGetValue((id, listener), out var port) ? port : _ports[(id, listener)] = Ports.Free();

    public string AddressOf(int id, string listener = "PLAINTEXT") => $"127.0.0.1:{PortOf(id, listener)}";

    public string Voters(params int[] ids) =>
        $"controller.quorum.voters={string.Join(',', ids.Select(id => $"{id}@{AddressOf(id, "CONTROLLER")}"))}";

    public string PathOf(int id) => Folder.At($"{id}.properties");

    public BrokerSettings SettingsOf(int id) => BrokerSettings.From(Properties.ReadFile(PathOf(id)));

    public void Write(int id, string roles, params string[] more) => File.WriteAllLines(PathOf(id), ((string[])
    [
        $"process.roles={roles}", $"node.id={id}", "controller.listener.names=CONTROLLER",
        $"log.dirs={Folder.At($"{id}")}",
        "listeners=" + string.Join(',', roles.Split(',').Select(role => role == "broker" ? "PLAINTEXT" : "CONTROLLER")
            .Select(name => $"{name}://{AddressOf(id, name)}")),
        "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0", .. more,
    ]).Select(TestSettings.Escaped));

    public static Task<BufferedCommandResult> TryRun(string command, string input = "") =>
        Installed.Run(ClusterProcess.DefaultProgram, input, command.Split(' '));

    public static async Task<string> Run(string command, string input = "") =>
        Operator.AssertSuccess(await TryRun(command, input));

    public Task FormatAsync(int id, string options = "-t ours") =>
        Run($"kafka-storage.sh format -c {PathOf(id)} {options}");

    public BackgroundProcess Start(int id) =>
        _running[id] = new(ClusterProcess.DefaultProgram, "kafka-server-start.sh", PathOf(id));

    public Task StartAsync(params int[] ids) =>
        Task.WhenAll(ids.Select(id => Start(id).UntilItPrints("serves clients at|has a quorum")));

    /// <summary>Formats a node, and runs it in the test's own process.</summary>
    public async Task<KafkaNode> RunAsync(int id)
    {
        var node = Open(id);
        await Task.Run(node.StartAsync).WaitAsync(TimeSpan.FromSeconds(90));
        return node;
    }

    /// <summary>Like <see cref="RunAsync"/>, but starts only the controller, and doesn't wait for a quorum.</summary>
    public KafkaNode Open(int id)
    {
        var (settings, log, clock) = (SettingsOf(id), new Warnings(), SystemClock.Instance);
        new NodeStorage(settings).Format("ours", [], []);
        var node = new KafkaNode(settings, TcpNetwork.Instance, FileDisk.At, clock, log,
            own => new(own, TcpNetwork.Instance, new FileDisk(own.LogDir), clock, log, BrokerObservers.None));
        _hosted[id] = (node, log);
        node.Open();
        return node;
    }

    public async Task CloseAsync(int id) => await _hosted[id].Node.DisposeAsync();

    public Warnings WarningsOf(int id) => _hosted[id].Log;

    public string OutputOf(int id) => _running[id].Output;

    public async Task KillAsync(int id)
    {
        if (_running.Remove(id, out var process)) await process.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var id in _running.Keys.ToList()) await KillAsync(id);
        foreach (var (node, _) in _hosted.Values.Reverse()) await node.DisposeAsync();
        Folder.Dispose();
    }
}
