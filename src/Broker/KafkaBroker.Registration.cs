using Reference.Broker.Cluster;
using Reference.Broker.Monitoring;
using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Stalls;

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
        var unregistered = RegistrarState.Start(cluster, _folders!.TailKept, _folders.Lost) with
        {
            IsRestart = true,
            Flushes = _folders.All.All(folder => folder.FlushMark.IsSet),
        };
        RegistrationEvents events = new(Join, OnRegistered, () => OnRegistered(BrokerEpoch.Unknown),
            _folders.MarkTailKept);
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
                Authorization = _authorization,
                Quotas = _quotas,
                Disks = WatchDisks(),
                FolderStates = FolderStates,
                ControllerTrouble = ControllerTrouble,
            };
        _session.Add(_registrar.Listener);
        _cluster.Configs.Changed += _partitions.FollowSettings;
        _session.Add(new ConfigWatch(_cluster, changed: () => { }));
        await await Task.WhenAny([_registered.Task, Failed]).ConfigureAwait(false);
    }

    private void Join(string cluster)
    {
        Dirs.Join(settings.BrokerId, cluster);
        _cluster!.ClusterId = cluster;
    }

    private void OnRegistered(BrokerEpoch epoch) => Presence.Inbox.Post(new RegistrationChanged(epoch));

    /// <summary>Without an epoch, the broker refuses the commands of all controllers. Its first epoch also starts its
    /// controller, which needs a registered broker.</summary>
    private void AdoptEpoch(BrokerEpoch epoch, BrokerEpoch roleEpoch)
    {
        _cluster!.AdoptEpoch(epoch, roleEpoch);
        _partitions!.DropEndedRoles();
        if (epoch == BrokerEpoch.Unknown || _registered.Task.IsCompleted) return;
        _session!.Add(_controller!.Listener);
        _session.Add(new StalledControllerResigner(_session, _cluster));
        _registered.SetResult();
    }
}
