using Reference.Broker.Cluster;
using Reference.Broker.Monitoring;
using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker;

/// <summary>Registers the broker in the ensemble, and follows that registration.</summary>
public sealed partial class KafkaBroker
{
    /// <summary>Starts all parts of the broker, and waits for its first registration.</summary>
    private async Task Register(string? cluster, ImmutableArray<Endpoint> endpoints)
    {
        var waitMs = 2 * settings.ZooKeeperSessionTimeoutMs;
        await BrokerIdentity.AwaitFreeAddressesAsync(_cluster!, endpoints, waitMs, clock, _closing.Token)
            .ConfigureAwait(false);
        var registration =
            new RegistrarSettings(_cluster!.Self, endpoints, Dirs.RegistrationName, LogDirs.NewId(), waitMs)
            {
                Rack = settings.Rack,
            };
        var unregistered = RegistrarState.Start(cluster, _folders!.TailKept, _folders.Lost);
        RegistrationEvents events = new(Join, OnRegistered, OnUnregistered, _folders.MarkTailKept);
        _registrar = new(registration, unregistered, events, clock, logs.CreateLogger("registration"),
            observers.Registrar(registration, unregistered));
        _running.AddRange(
        [
            _groups!.RunAsync(), _controller!.RunAsync(), _registrar.RunAsync(),
            _partitions!.Completion, _session!.Faulted, _cluster.Background.Failed, _server!.RunAsync(),
        ]);
        Monitored =
            new BrokerMonitor(_cluster, _session, _partitions, _groups, _controller, _elections, _registrar, _server)
            {
                Transactions = _transactions,
                Audit = _audit,
                Acls = _acls,
                Quotas = _quotas,
                Disks = WatchDisks(),
            };
        _session.Add(_registrar.Listener);
        _cluster.Configs.Changed += _partitions.OnClusterChanged;
        _session.Add(new ConfigWatch(_cluster, _partitions.OnClusterChanged));
        await await Task.WhenAny([_registrar.FirstRegistration, Failed]).ConfigureAwait(false);
    }

    private void Join(string cluster)
    {
        Dirs.Join(settings.BrokerId, cluster);
        _cluster!.ClusterId = cluster;
    }

    /// <summary>Stores the new broker epoch after this broker has registered in ZooKeeper. The first call also starts
    /// the broker's controller state machine, which requires a registered broker.</summary>
    private void OnRegistered(BrokerEpoch epoch)
    {
        _cluster!.SelfEpoch = epoch;
        if (!_registered) _session!.Add(_controller!.Listener);
        _registered = true;
    }

    /// <summary>Makes the broker refuse the commands of all controllers until the broker is registered again.
    /// Meanwhile, the broker still leads and follows the same partitions.</summary>
    /// <remarks>If another broker leads a partition by now, the ensemble refuses this broker's ISR writes. Followers
    /// refuse its leader epoch.</remarks>
    private void OnUnregistered() => _cluster!.SelfEpoch = BrokerEpoch.Unknown;
}
