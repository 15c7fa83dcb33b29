using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Simulation;

/// <summary>Simulates a server of the ensemble. When the server's process dies, its disk remains.</summary>
internal sealed class SimServer(SimWorld world, int id, DiskKind disk)
{
    private const int TickMs = 20;

    private EnsembleServer? _server;

    public int Id { get; } = id;

    public SimDisk Disk { get; } = new(world, id, disk);

    /// <summary>The server's running process, or null while the server is down.</summary>
    public SimProcess? Process { get; private set; }

    public SimClock? Clock { get; private set; }

    /// <summary>Whether the server was asked to stop.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>The znodes and sessions that clients of the server see, or null while the server serves no
    /// clients.</summary>
    public Coordination.ServiceState? Service =>
        _server is { Status: { IsServing: true } status } ? status.Service : null;

    /// <summary>Starts a new process with the data on the server's disk.</summary>
    public void Start()
    {
        var process = new SimProcess(Id, world);
        Clock = new(process, Clock?.NowMs ?? 0);
        _server = EnsembleServer.Open(Settings(), world.Network.Of(process), Disk.Of(process), Clock,
            NullLoggerFactory.Instance, new(new StepObserver(world, process), world.NextRandom));
        (Process, IsStopping) = (process, false);
        _ = RunAsync(process, _server);
    }

    /// <summary>Whether the running process began with an empty disk, because the old disk was lost.</summary>
    public bool HasLostItsDisk { get; private set; }

    /// <summary>Kills the server and replaces its disk by an empty one.</summary>
    public void LoseDisk()
    {
        Kill(losesPower: true);
        Disk.Erase();
        HasLostItsDisk = true;
    }

    public void Kill(bool losesPower)
    {
        Process!.IsDead = true;
        world.Network.Kill(Process);
        Disk.Crash(losesPower);
        HasLostItsDisk = false;
        Process = null;
        _server = null;
    }

    /// <summary>Asks the server to shut down cleanly.</summary>
    public void Stop()
    {
        IsStopping = true;
        _server!.Stop();
    }

    private async Task RunAsync(SimProcess process, EnsembleServer server)
    {
        await server.RunAsync();
        if (process.IsDead) return;
        world.Assert(IsStopping, "HOST-END", "a server ends only after an order to stop",
            $"server {Id} ended by itself");
        server.Dispose();
        Process = null;
        _server = null;
        process.IsDead = true;
        world.Network.Kill(process);
        Disk.Crash(losesPower: false);
        HasLostItsDisk = false;
    }

    private EnsembleSettings Settings() => new()
    {
        MyId = Id,
        DataDir = "",
        Servers = Enumerable.Range(1, world.Servers)
            .ToImmutableSortedDictionary(i => i, i => ("127.0.0.1", SimWorld.PeerPortOf(i))),
        ClientAddress = new(IPAddress.Loopback, SimWorld.ClientPortOf(Id)),
        TickTime = TickMs,
        SnapCount = world.SnapCount,
        MinSessionTimeout = 2 * TickMs,
        CheckInvariants = true,
    };

    /// <summary>Reports each step of a running process to the simulation, which checks the step.</summary>
    private sealed class StepObserver(SimWorld world, SimProcess process) : IStepObserver<NodeState, Input, Effect>
    {
        public void Stepped(NodeState before, Input input, in Step<NodeState, Effect> step)
        {
            if (process.IsDead) return;
            world.Stepped(new(process.Id), before, input, new(step.State, step.Effects, step.Ignored));
        }
    }
}
