using System.Net;
using Reference.Broker;
using Reference.Broker.Settings;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using static Reference.Deterministic.Scheduling.Substitutes.ForTask;

namespace Reference.Deterministic.Runs;

/// <summary>Simulates a machine that runs the production code of an ensemble server or a broker.</summary>
/// <remarks>The settings make log segments small and snapshots frequent, so that even a short run creates many of both.
/// Idle followers fetch rarely, which speeds up the simulation. All timeouts that detect failures have their default
/// values.</remarks>
internal sealed class Server
{
    private const int PeerPort = 2888, RestartUs = 2_000_000;

    private readonly ClusterRun _run;
    private TaskCompletionSource _stop = new();
    private Func<bool> _isServing = () => false;
    private int _boots;

    public Server(ClusterRun run, int machine)
    {
        (_run, Machine, Clock) = (run, machine, new(run.Scheduler));
        Disk = new(run.Scheduler, Clock) { SlownessUs = IsBroker ? run.Plan.DiskSlownessMs * 1000L : 0 };
        LogDirs = IsBroker && run.Plan.HasTwoLogDirs ? [new Subfolder(Disk, "a"), new Subfolder(Disk, "b")] : [Disk];
    }

    public int Machine { get; }

    public Clock Clock { get; }

    public Disk Disk { get; }

    /// <summary>The folders of <see cref="Disk"/> that the server uses.</summary>
    public IDisk[] LogDirs { get; }

    /// <summary>The running process, or null while the server is down.</summary>
    public Process? Process { get; private set; }

    /// <summary>Whether the simulation has corrupted a file of this server. If so, the server may stop and report the
    /// damage.</summary>
    public bool IsCorrupted { get; set; }

    /// <summary>The number of faults that currently keep the server from starting.</summary>
    public int Outages { get; set; }

    public bool IsBroker => Machine > Plan.PerKind;

    public bool IsServing => Process is not null && _isServing();

    public string Name => Plan.NameOf(Machine);

    /// <summary>The host and port to which clients connect.</summary>
    public (string Host, int Port) Endpoint => (Network.HostOf(Machine), IsBroker ? 9092 : 2181);

    public string Address => $"{Endpoint.Host}:{Endpoint.Port}";

    /// <summary>Starts the server's simulated process, unless it already runs or a fault keeps it down.</summary>
    public void Start()
    {
        if (Process is not null || Outages > 0) return;
        Log(LogLine.OfRepair, "the process starts");
        _run.Network.PowerOn(Machine);
        (_stop, _isServing, Process) = (new(), () => false, new(_run.Scheduler, $"boot-{_boots}", OnCrash));
        Process.Start(async () =>
        {
            await (IsBroker ? RunBroker() : RunEnsembleServer());
            if (!_stop.Task.IsCompleted) throw new InvalidOperationException("nobody asked the server to stop");
            Kill();
        });
    }

    /// <summary>Asks the process to shut down, like SIGTERM.</summary>
    public void Stop() => _stop.TrySetResult();

    public void Kill(bool losesPower = false)
    {
        Process?.Kill();
        Process = null;
        _run.Network.Close(Machine, losesPower);
        if (!losesPower) return;
        Disk.LosePower();
        _boots++;
    }

    public void EmptyDisk()
    {
        Log(LogLine.OfFault, "the disk is replaced by an empty one");
        Disk.Erase();
        IsCorrupted = false;
    }

    public void EmptyOneFolder()
    {
        if (LogDirs.Length == 1)
        {
            EmptyDisk();
            return;
        }
        var folder = LogDirs[_run.Scheduler.Random.Next(LogDirs.Length)];
        Log(LogLine.OfFault, $"the disk of {folder.Root} is replaced by an empty one");
        folder.DeleteFolder("");
        folder.FlushFolder("");
    }

    public void Log(string source, string text) => _run.Log(Machine, source, text);

    /// <summary>Restarts a server that has crashed because of a full or corrupted disk. A corrupted disk is emptied
    /// first. A crash for any other reason is reported as a bug.</summary>
    private void OnCrash(Exception e)
    {
        Log(LogLine.OfFault, $"the process ends: {e.Message}");
        Kill();
        if (e is CorruptFileException or UserError && IsCorrupted) EmptyDisk();
        else if (e is not DiskException { IsFull: true }) _run.Crashed(this, e);
        _run.Scheduler.After(RestartUs, Start);
    }

    private async Task RunEnsembleServer()
    {
        var settings = new EnsembleSettings
        {
            MyId = Machine,
            DataDir = Disk.Root,
            ClientAddress = IPEndPoint.Parse(Address),
            CheckInvariants = true,
            Servers = Enumerable.Range(1, Plan.PerKind)
                .ToImmutableSortedDictionary(id => id, id => (Network.HostOf(id), PeerPort)),
            SnapCount = 300,
        };
        using var server = EnsembleServer.Open(settings, _run.Network.Of(Machine), Disk, Clock, new MachineLog(Log));
        _isServing = () => server.Status.IsServing;
        var running = server.RunAsync();
        await WhenAny(running, _stop.Task);
        server.Stop();
        await running;
    }

    private async Task RunBroker()
    {
        var settings = new BrokerSettings
        {
            BrokerId = Machine - Plan.PerKind,
            Listener = Endpoint,
            Advertised = Endpoint,
            LogDir = LogDirs[0].Root,
            ZooKeeperConnect = string.Join(',', _run.Servers.Where(s => !s.IsBroker).Select(s => s.Address)),
            ZooKeeperConnectionTimeoutMs = 10 * Plan.MinuteMs,
            CheckInvariants = true,
            MinInsyncReplicas = 2,
            LogFlushIntervalMessages = _run.Plan.BrokersFlush ? 1 : long.MaxValue,
            LogSegmentBytes = 8 * 1024,
            OffsetsTopicNumPartitions = 1,
            OffsetsTopicSegmentBytes = 8 * 1024,
            LeaderImbalanceCheckIntervalSeconds = 45,
            ReplicaFetchWaitMaxMs = 8000,
            HighWatermarkCheckpointIntervalMs = 25_000,
        };
        using var watch = new BrokerDiagnostics(settings);
        await using var broker =
            new KafkaBroker(settings, _run.Network.Of(Machine), LogDirs[0], Clock, new MachineLog(Log), watch.Observers)
            {
                OtherDisks = LogDirs[1..],
            };
        await await WhenAny(broker.StartAsync(), _stop.Task);
        _isServing = () => !_stop.Task.IsCompleted;
        if (!_stop.Task.IsCompleted) await await WhenAny(broker.Failed, _stop.Task);
        await broker.StopAsync();
    }
}
