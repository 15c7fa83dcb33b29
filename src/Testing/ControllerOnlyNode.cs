using System.Diagnostics;
using Reference.Broker;
using Reference.Broker.Settings;
using Reference.Ensemble;
using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>A node of a test cluster with <c>process.roles=controller</c>.</summary>
internal sealed class ControllerOnlyNode(Surroundings cluster, int id, Port port)
    : TestServer(cluster, "ensemble server", id, port)
{
    private volatile KafkaNode? _node;

    public BrokerSettings Settings { get; set; } = null!;

    private protected override EnsembleServer? EnsembleServer => _node?.Controller!.Server;

    private protected override Task BootAsync(ServerProcess process)
    {
        var node = process.OpenNode(Settings, Cluster.Id, _ => throw new UnreachableException());
        Adopt(process, node.Failed, () => _node = node);
        return Task.CompletedTask;
    }

    private protected override Task ShutDownAsync() => _node?.StopAsync() ?? Task.CompletedTask;

    private protected override void OnEnded() => _node = null;
}
