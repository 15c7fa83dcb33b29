using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how the controller reacts to brokers that register, disappear or refuse connections.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Connections = new("CTRL-BROKER",
        "the controller connects to each broker that registers, and disconnects when the registration ends");
    private static readonly Requirement LossReports = new("CTRL-REBOOT-2",
        "the controller clears a broker's report of lost records as soon as the broker has left the affected ISRs");

    private ImmutableArray<KnownBroker> _brokers = [];
    private BrokerSet _unreachable = [];

    /// <summary>When the controller asks ZooKeeper to clear a broker's report of data loss, this map remembers the
    /// broker's epoch. When ZooKeeper confirms the write, the controller uses this epoch to notice whether the broker
    /// has registered again in the meantime.</summary>
    private ImmutableDictionary<BrokerId, BrokerEpoch> _clearedIn = ImmutableDictionary<BrokerId, BrokerEpoch>.Empty;

    private KnownBroker? Find(BrokerId id)
    {
        foreach (var broker in _brokers) if (broker.Id == id) return broker;
        return null;
    }

    private void Update(BrokerId id, Func<KnownBroker, KnownBroker> change)
    {
        if (Find(id) is { } broker) _brokers = _brokers.Replace(broker, change(broker));
    }

    private void LearnBrokerIds(ImmutableArray<string> names)
    {
        BrokerSet ids = [.. names.Where(name => name.All(char.IsAsciiDigit)).Select(n => new BrokerId(int.Parse(n)))];
        foreach (var broker in _brokers.Where(broker => !ids.Contains(broker.Id))) RemoveBroker(broker);
        foreach (var id in ids) RequireRead(Znodes.Broker(id));
    }

    private void LearnRegistration(BrokerId id, MetadataNode? node)
    {
        if (node.IsOverwritten()) node = null;
        if (Find(id) is { } known && known.Znode.Epoch.Value != node?.Czxid) RemoveBroker(known);
        if (node is null) return;

        var znode = new RegisteredBroker(id, new(node.Czxid), node.Version, (BrokerRegistration)node.Value);
        if (Find(id) is null)
        {
            _brokers = [.. _brokers.Add(new(znode)).OrderBy(broker => broker.Id)];
            if (IsActive) ConnectTo(znode);
        }
        else Update(id, broker => broker with { Znode = znode });
    }

    private void RemoveBroker(KnownBroker broker)
    {
        var id = broker.Id;
        _brokers = _brokers.RemoveAll(other => other.Id == id);
        (_unreachable, _stopping) = (_unreachable.Remove(id), _stopping.Remove(id));
        if (!IsActive) return;

        _required.Add(Connections, new DisconnectBroker(id));
        QueueForAll(new(UpdateKind.Metadata));
        foreach (var p in PartitionsOn(id))
        {
            var reasons = p.Reasons.Without([id]);
            Update(p with { Reasons = p.State?.Leader == id ? reasons with { LeaderLeft = true } : reasons });
        }
    }

    /// <summary>Specifies what the controller must do when it discovers a broker. The controller must connect to the
    /// broker, send it the cluster's metadata, and tell it which partitions to lead or follow. However, the controller
    /// doesn't tell the broker to lead a partition whose leader epoch is about to change.</summary>
    private void ConnectTo(RegisteredBroker broker)
    {
        _required.Add(Connections, new ConnectBroker(broker));
        QueueForAll(new(UpdateKind.Metadata));
        foreach (var p in _partitions)
        {
            if (p.MustDelete.Contains(broker.Id)) QueueStop(broker.Id, p, delete: true);
            if (IsDeleting(p)) continue;

            Update(WithReportedLoss(p, broker));
            if (p.State is null) continue;

            Queue(broker.Id, new(UpdateKind.Metadata, p.Order()));
            var leadershipEnds = p.State.Leader == broker.Id && (p.Reasons.LeaderLeft || p.Writing is not null);
            if (p.Replicas.Contains(broker.Id) && !leadershipEnds) Queue(broker.Id, new(UpdateKind.Role, p.Order()));
        }
    }

    private static KnownPartition WithReportedLoss(KnownPartition p, RegisteredBroker broker)
    {
        var isDamaged = broker.Registration.Lost.Partitions.Contains(p.Id);
        var isSuspect = p.Replicas.Contains(broker.Id) && (isDamaged || !broker.Registration.TailKept);
        return isSuspect ? p with { Reasons = p.Reasons.WithSuspect(broker.Id, isDamaged) } : p;
    }

    private void RequireClearedLossReports()
    {
        foreach (var (id, epoch, version, registration) in _brokers.Where(b => b.ReportsLoss).Select(b => b.Znode))
        {
            var key = Znodes.Broker(id);
            if (!PartitionsOn(id).All(p => p.IsIdle) || OperationsInFlight.Any(o => o.Key == key)) continue;
            RequireWrite(LossReports, new SetEntry(key, registration.ClearedIn(epoch), version));
            _clearedIn = _clearedIn.SetItem(id, epoch);
        }
    }

    private void LearnThatLossReportIsCleared(BrokerId id)
    {
        if (Find(id) is not { Znode: var old } known) return;
        if (old.Epoch != _clearedIn[id])
        {
            RemoveBroker(known);
            RequireRead(Znodes.Broker(id));
            return;
        }
        var cleared = old with { Version = old.Version + 1, Registration = old.Registration.ClearedIn(old.Epoch) };
        Update(id, broker => broker with { Znode = cleared });
    }

    private void LearnOfRefusal(ConnectionRefused refused)
    {
        var id = refused.Broker;
        if (Phase == ControllerPhase.Standby)
        {
            _unreachable = [id];
            RequireReadOfController();
        }
        else if (IsActive && Find(id)?.Znode.Epoch == refused.BrokerEpoch && !_unreachable.Contains(id))
        {
            _unreachable = _unreachable.Add(id);
            Queue(id, new(UpdateKind.Metadata)); // the response will show that the broker is alive
        }
    }
}
