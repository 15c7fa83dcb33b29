using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>An ensemble server of a test cluster.</summary>
internal sealed class EnsembleNode(Surroundings cluster, int id, Port port, ZooKeeperSessions sessions)
    : TestServer(cluster, "ensemble server", id, port)
{
    private volatile Started? _started;

    public EnsembleSettings Settings { get; set; } = null!;

    private protected override EnsembleServer? EnsembleServer => _started?.Server;

    private protected override Task BootAsync(ServerProcess process)
    {
        process.Network.ObserveClient = sessions.NewObserver;
        var settings = Settings with { DataDir = process.Disk.Root };
        var server = EnsembleServer.Open(settings, process.Network, process.Disk, process.Clock, process.Log,
            Cluster.Options.EnsembleHooks?.Invoke(settings));
        var running = server.RunAsync();
        Adopt(process, running, () => _started = new(server, running));
        return Task.CompletedTask;
    }

    private protected override Task ShutDownAsync()
    {
        if (_started is not var (server, running)) return Task.CompletedTask;
        server.Stop();
        return running;
    }

    private protected override void OnEnded() => _started = null;

    private sealed record Started(EnsembleServer Server, Task Running);
}
