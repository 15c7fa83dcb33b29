using Microsoft.Extensions.Logging;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Ensemble;
using Reference.Hosting;
using Reference.Hosting.Monitoring;

namespace Reference.Broker;

/// <summary>Runs what a <c>server.properties</c> describes: a broker, a controller, or both.</summary>
/// <param name="folders">Returns the folder at a path of the settings, without creating it.</param>
/// <param name="newBroker">Creates the broker. Its settings include those stored by <c>kafka-storage
/// format</c>.</param>
internal sealed class KafkaNode(BrokerSettings settings, INetwork network, Func<string, IDisk> folders, IClock clock,
    ILoggerFactory logs, Func<BrokerSettings, KafkaBroker> newBroker) : IAsyncDisposable
{
    private readonly BackgroundTasks _parts = new();
    private readonly CancellationTokenSource _starting = new();
    private Func<string?> _controllerTrouble = () => null;

    public EnsembleTestHooks? Hooks { get; init; }

    /// <summary>Null if <c>process.roles</c> lacks this role, and before <see cref="Open"/>.</summary>
    public KafkaBroker? Broker { get; private set; }

    /// <inheritdoc cref="Broker"/>
    public ControllerNode? Controller { get; private set; }

    public IMonitored Monitored => Broker?.Monitored ?? Controller!.Server.Monitored;

    /// <summary>Fails if an error stops one of the roles, and never completes otherwise.</summary>
    public Task Failed => _parts.Failed;

    /// <summary>Checks and locks the data directories, and starts the controller if this node has that role.</summary>
    /// <exception cref="UserError">A folder or a port can't be used.</exception>
    public void Open()
    {
        if (settings.Node is { } node)
        {
            (var cluster, settings) = new NodeStorage(settings, folders).Open();
            var log = logs.CreateLogger("quorum");
            log.LogInformation("this file is written for KRaft, but ZAB keeps the metadata here: the controllers are "
                + "the servers of an ensemble");
            if (node.IsController)
            {
                var disk = folders(NodeStorage.EnsembleDir(node));
                Controller = new(settings, cluster, network, disk, clock, logs, Hooks);
                Watch(Controller);
            }
            // Refuse to run with KRaft controllers, but only until this node has first joined a quorum. Later, a KRaft
            // controller that has taken over a peer's old address must not stop this node.
            if (Controller is not { HasJoinedBefore: true })
                _parts.Run(new ControllerDialer(settings, ControllerPort.AsBroker, cluster, network, clock, log)
                    .RefuseKRaftAsync(_starting.Token));
            if (!node.IsBroker) return;
        }
        Broker = newBroker(settings);
        Broker.ControllerTrouble = _controllerTrouble;
        Broker.LockLogDir();
    }

    private void Watch(ControllerNode controller)
    {
        _parts.Run(controller.Failed);
        _controllerTrouble = () => controller.Server.Monitored.WhyNotHealthy;
    }

    /// <summary>Completes when the broker serves clients. On a controller-only node, completes when there is a
    /// quorum.</summary>
    public async Task StartAsync()
    {
        var first = await Task.WhenAny(Broker?.StartAsync() ?? Controller!.Joined, Failed).ConfigureAwait(false);
        await first.ConfigureAwait(false);
        Controller?.Requests.PassTo(Broker?.Guarded);
        await _starting.CancelAsync().ConfigureAwait(false);
        if (Broker is not null) _parts.Run(Broker.Failed);
    }

    /// <summary>Stops the broker first, because it may need this controller to hand over its partitions.</summary>
    public async Task StopAsync()
    {
        if (Broker is not null) await Broker.StopAsync().ConfigureAwait(false);
        await DisposeAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _starting.Cancel();
        Controller?.Requests.PassTo(null);
        if (Broker is not null) await Broker.DisposeAsync().ConfigureAwait(false);
        if (Controller is not null) await Controller.DisposeAsync().ConfigureAwait(false);
    }
}
