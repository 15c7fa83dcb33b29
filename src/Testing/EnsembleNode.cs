using Reference.Ensemble;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Settings;
using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>An ensemble server of a test cluster.</summary>
internal sealed class EnsembleNode(Surroundings cluster, int id, Port port, ZooKeeperSessions sessions)
    : TestServer(cluster, "ensemble server", id, port)
{
    private volatile Started? _started;

    public EnsembleSettings Settings { get; set; } = null!;

    public bool IsServing => Mode is not (ServerMode.Looking or ServerMode.ReadOnly);

    /// <summary>A server that has lost its disk serves a moment before it can vote again.</summary>
    public bool IsReady => IsServing && _started?.Server.Monitored.WhyNotReady is null;

    public bool Leads => Mode is ServerMode.Leader or ServerMode.Standalone;

    private protected override bool HasJoined =>
        IsServing || Cluster.Ensemble.Count(s => s.State == ServerState.Running) <= Cluster.Ensemble.Count / 2;

    private protected override string? Role => Leads ? "leads the ensemble" : IsServing ? null : "has no leader";

    private ServerMode Mode =>
        State == ServerState.Running && _started is { } started ? started.Server.Status.Mode : ServerMode.Looking;

    private protected override Task BootAsync(ServerProcess process)
    {
        process.Network.ObserveClient = sessions.NewObserver;
        var settings = Settings with { DataDir = process.Disk.Root };
        var server = EnsembleServer.Open(settings, process.Network, process.Disk, process.Clock, process.Log);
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
