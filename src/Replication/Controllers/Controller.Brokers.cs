using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller reacts when a broker registers, disappears, restarts or is about to
/// stop.</summary>
public partial class Controller
{
    private Step OnBrokersListed(ControllerState s, ImmutableArray<string> names)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var ids = Ids(names);
        var step = Done(s);
        foreach (var gone in s.Brokers.Keys.Except(ids)) step = step.Then(s => OnBrokerGone(s, gone));
        return step.Then(s => Read(s, ids.Select(MetadataKey.Broker)));
    }

    private Step OnBrokersRead(ControllerState s, ImmutableArray<MetadataEntry> entries)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        return entries.Aggregate(Done(s),
            (step, entry) => step.Then(s => OnBrokerRead(s, new(entry.Key.Number), entry.Node)));
    }

    private Step OnBrokerRead(ControllerState s, BrokerId id, MetadataNode? node)
    {
        var known = s.Brokers.GetValueOrDefault(id);
        if (node is null || node.IsOverwrittenRegistration()) return known is null ? Done(s) : OnBrokerGone(s, id);
        var found = new RegisteredBroker(id, new(node.Czxid), node.Version, (BrokerRegistration)node.Value);
        if (known is not null && IsSameIncarnation(known, found))
        {
            var updated = known with { Version = found.Version, Registration = found.Registration };
            return Done(UpdateRegistration(s, updated));
        }
        return (known is null ? Done(s) : OnBrokerGone(s, id))
            .Then(s => OnBrokerRegistered(s, found)).Then(s => WatchDisksOf(s, found));
    }

    /// <summary>Returns whether two registrations of a broker have the same broker epoch. Different epochs mean that
    /// the broker has registered again.</summary>
    [Rule("CTRL-BROKER-1")]
    protected virtual bool IsSameIncarnation(RegisteredBroker known, RegisteredBroker found) =>
        known.Epoch == found.Epoch;

    /// <summary>A broker's registration has disappeared. The controller chooses other leaders for the broker's
    /// partitions, and removes the broker from their ISRs.</summary>
    [Rule("CTRL-BROKER-2")]
    protected virtual Step OnBrokerGone(ControllerState s, BrokerId id)
    {
        var without = s with
        {
            Brokers = s.Brokers.Remove(id),
            ShuttingDown = s.ShuttingDown.Remove(id),
            Doubted = s.Doubted.Remove(id),
            Outboxes = s.Outboxes.Remove(id),
            Reach = s.Reach with { Refusing = s.Reach.Refusing.Remove(id), Missed = s.Reach.Missed.Remove(id) },
        };
        if (s.Phase != ControllerPhase.Active) return Done(without);
        var concerned = RecheckReplicas(without, id, view => view with
        {
            Suspects = view.Suspects.Remove(id),
            Lost = view.Lost.Remove(id),
            Extents = view.Extents.Remove(id),
            Full = view.Full.Remove(id),
            Offline = view.Offline.Remove(id),
            NeedsNewEpoch = view.NeedsNewEpoch || view.State?.Leader == id,
        });
        return Done(QueueBrokerList(concerned), new DisconnectBroker(id));
    }

    /// <summary>A broker has registered, so the controller sends the complete metadata to this broker. From now on, the
    /// controller can choose this broker as a leader.</summary>
    [Rule("CTRL-BROKER-3")]
    protected virtual Step OnBrokerRegistered(ControllerState s, RegisteredBroker broker)
    {
        var added = s with { Brokers = s.Brokers.SetItem(broker.Id, broker) };
        if (s.Phase != ControllerPhase.Active) return Done(added);
        var marked = RecheckReplicas(added, broker.Id,
            (id, view) => MarkIfKafka(added, MarkIfSuspect(id, EndEpochOf(broker, view), broker), broker.Id));
        var notified = QueueBrokerList(marked);
        var outbox = InitialOutbox(notified, broker, AllMetadata(notified));
        return Done(notified with { Outboxes = notified.Outboxes.SetItem(broker.Id, outbox) },
            new ConnectBroker(broker));
    }

    /// <summary>
    /// Requests a new leader epoch if a newly registered broker is still the stored leader, because it may have
    /// restarted. If a write of the partition's state is in flight, that write raises the epoch anyway.
    /// </summary>
    [Rule("CTRL-BROKER-4")]
    private static PartitionView EndEpochOf(RegisteredBroker broker, PartitionView view) =>
        view.State?.Leader == broker.Id && !view.IsWriting ? view with { NeedsNewEpoch = true } : view;

    /// <summary>Returns whether a broker may have lost acknowledged records, for example in a power failure. The broker
    /// itself reports this risk when it registers in ZooKeeper.</summary>
    [Rule("CTRL-REBOOT-1")]
    protected virtual bool MayLackRecords(RegisteredBroker broker) => !broker.Registration.ReportsNoLoss;

    /// <summary>Returns whether a broker has started since a controller has last examined it. Its disk may then be
    /// older than it was, without any sign of that.</summary>
    [Rule("CTRL-REBOOT-5")]
    protected virtual bool HasRestarted(RegisteredBroker broker) => broker.Registration.IsRestart;

    private bool HasReport(RegisteredBroker broker) => MayLackRecords(broker) || broker.Registration.IsRestart;

    /// <summary>Returns whether the broker's disk has lost a part of this partition's log, such as a whole file. The
    /// broker must then copy the log from the partition's leader.</summary>
    [Rule("CTRL-DISK-1")]
    protected virtual bool HasLostLog(RegisteredBroker broker, PartitionId partition) =>
        broker.Registration.Lost.Contains(partition);

    /// <summary>Marks a broker's replica for removal from the ISR if the broker has restarted, or may have lost
    /// records of the partition.</summary>
    private PartitionView MarkIfSuspect(PartitionId id, PartitionView view, RegisteredBroker broker)
    {
        var hasLost = HasLostLog(broker, id);
        var mayHaveLost = MayLackRecords(broker) && (!broker.Registration.TailKept || hasLost);
        if (!mayHaveLost && !HasRestarted(broker)) return view;
        return view with
        {
            Suspects = view.Suspects.Add(broker.Id),
            Lost = hasLost ? view.Lost.Add(broker.Id) : view.Lost,
        };
    }

    /// <summary>Clears the reports of possible data loss from the brokers' registration znodes. The controller clears a
    /// broker's report only after removing the broker from the ISRs of the affected partitions. Until the report is
    /// cleared, the broker isn't allowed to lead or follow.</summary>
    [Rule("CTRL-REBOOT-2")]
    protected virtual Step ClearLossReports(ControllerState s) => s.Brokers.Values
        .Where(b => HasReport(b) && CanClearReport(s, b.Id))
        .Aggregate(Done(s), (step, b) =>
            step.Then(s => Commit(s, new ClearLossReport(b.Id, b.Epoch), [ClearReport(b)])));

    /// <summary>A broker reports in its registration znode that it may have lost data. This method returns the
    /// ZooKeeper operation that removes that report.</summary>
    [Rule("CTRL-REBOOT-4")]
    protected virtual SetEntry ClearReport(RegisteredBroker broker) =>
        new(MetadataKey.Broker(broker.Id), WithoutLossReport(broker), broker.Version);

    /// <summary>Returns a copy of a broker's registration that no longer reports possible data loss. If the broker
    /// registers again while the controller is writing this copy to ZooKeeper, the write can overwrite the new
    /// registration. The copy contains the old broker epoch, so the controller can detect this mistake later.</summary>
    protected static BrokerRegistration WithoutLossReport(RegisteredBroker broker) =>
        broker.Registration.ClearedAt(broker.Epoch);

    /// <summary>A broker that may have lost data reports this in its registration znode. This method returns whether
    /// the controller can clear the report now. ZooKeeper must first have stored the new leaders and ISRs of the
    /// broker's partitions.</summary>
    private static bool CanClearReport(ControllerState s, BrokerId id) =>
        !s.Writes.Any(w => w is ClearLossReport m && m.Broker == id)
        && s.ToCheck.All(p => !s.Partitions[p].Replicas.Contains(id))
        && s.Partitions.Values.All(v => !v.Replicas.Contains(id) || (v.IsLoaded && !v.IsWriting));

    /// <summary>Called when the controller has rewritten a broker's registration znode to clear a report of data loss.
    /// The broker may have registered again while the write was in flight. If so, the write has replaced the new
    /// registration with outdated data, and the controller treats the broker as unregistered.</summary>
    [Rule("CTRL-REBOOT-4")]
    private Step OnReportCleared(ControllerState s, ClearLossReport m)
    {
        if (!s.Brokers.TryGetValue(m.Broker, out var broker)) return Ignore(s, "the broker is no longer registered");
        if (broker.Epoch != m.Epoch)
            return OnBrokerGone(s, m.Broker).Then(s => Read(s, [MetadataKey.Broker(m.Broker)]));
        var cleared = broker with { Version = broker.Version + 1, Registration = WithoutLossReport(broker) };
        return Done(UpdateRegistration(s, cleared));
    }

    /// <summary>New partitions may have waited for the end of the broker's report (CTRL-LEAD-2).</summary>
    private ControllerState UpdateRegistration(ControllerState s, RegisteredBroker broker)
    {
        var updated = s with { Brokers = s.Brokers.SetItem(broker.Id, broker) };
        if (HasReport(broker) || !HasReport(s.Brokers[broker.Id])) return updated;
        var waiting = s.Partitions.Where(p => p.Value is { State: null, IsLoaded: true, IsWriting: false }
            && p.Value.Replicas.Contains(broker.Id));
        return updated with { ToCheck = s.ToCheck.Union(waiting.Select(p => p.Key)) };
    }

    /// <summary>Returns whether a broker is registered and accepts connections. Only such a broker can lead
    /// partitions.</summary>
    [Rule("CTRL-LEAD-1")]
    protected virtual bool IsLive(ControllerState s, BrokerId broker) =>
        s.Brokers.ContainsKey(broker) && !s.Doubted.Contains(broker);

    /// <summary>Handles a refused connection, which suggests that the broker at the other end is dead. The active
    /// controller elects new leaders for the dead broker's partitions. A broker on standby checks whether the
    /// controller is the one that died.</summary>
    [Rule("CTRL-DOUBT-1")]
    protected virtual Step OnConnectionRefused(ControllerState s, ConnectionRefused m)
    {
        if (s.Phase == ControllerPhase.Standby) return WatchController(s with { Doubted = [m.Broker] });
        if (s.Phase != ControllerPhase.Active
            || !s.Brokers.TryGetValue(m.Broker, out var broker)
            || broker.Epoch != m.BrokerEpoch)
            return Ignore(s, "this registration of the broker has ended");
        if (s.Doubted.Contains(m.Broker)) return Ignore(s, "the broker is already doubted");
        var doubting = s with { Doubted = s.Doubted.Add(m.Broker) };
        var asked = Post(doubting, m.Broker, outbox => outbox with { BrokersChanged = true });
        return Done(RecheckReplicas(asked, m.Broker, view => view));
    }

    /// <summary>A broker that had refused connections has responded to a request. The controller treats the broker as
    /// alive again.</summary>
    [Rule("CTRL-DOUBT-2")]
    protected virtual ControllerState Trust(ControllerState s, BrokerId broker) =>
        s.Doubted.Contains(broker)
            ? RecheckReplicas(s with { Doubted = s.Doubted.Remove(broker) }, broker, view => view)
            : s;

    /// <summary>A broker is about to stop. The controller chooses other leaders for the broker's partitions if
    /// possible, and removes the broker from the ISRs.</summary>
    [Rule("CTRL-SHUTDOWN-1")]
    protected virtual Step OnControlledShutdown(ControllerState s, ControlledShutdown m)
    {
        if (s.Phase != ControllerPhase.Active) return Done(s, new AnswerShutdown(m.Call, ErrorCode.NotController, []));
        if (!s.Brokers.TryGetValue(m.Broker, out var broker) || broker.Epoch != m.BrokerEpoch)
            return Done(s, new AnswerShutdown(m.Call, ErrorCode.StaleBrokerEpoch, []));
        var leaving = s with
        {
            ShuttingDown = s.ShuttingDown.Add(m.Broker),
            Calls = s.Calls.SetItem(m.Call, new ShutdownCall(m.Broker)),
        };
        return Done(RecheckReplicas(StopFollowing(leaving, m.Broker), m.Broker, view => view));
    }

    /// <summary>Called for a broker that is shutting down. The controller tells the broker to stop replicating every
    /// partition for which it isn't in the ISR. This keeps the broker from joining an ISR just before it
    /// exits.</summary>
    private static ControllerState StopFollowing(ControllerState s, BrokerId id) => s.Partitions
        .Where(p => p.Value.State is { } state && p.Value.Replicas.Contains(id) && !state.Isr.Contains(id)
            && !s.Topics[p.Key.Topic].Deleting)
        .Aggregate(s, (s, p) =>
            Post(s, id, outbox => outbox.WithStop(new(p.Key, p.Value.State!.LeaderEpoch, Delete: false))));

    /// <summary>Schedules a leader check for every partition that has a replica on the given broker. Also updates the
    /// controller's in-memory view of each of these partitions with the function <c>change</c>.</summary>
    private static ControllerState RecheckReplicas(
        ControllerState s, BrokerId id, Func<PartitionView, PartitionView> change) =>
        RecheckReplicas(s, id, (_, view) => change(view));

    private static ControllerState RecheckReplicas(ControllerState s, BrokerId id,
        Func<PartitionId, PartitionView, PartitionView> change)
    {
        var partitions = s.Partitions.ToBuilder();
        var toCheck = s.ToCheck.ToBuilder();
        foreach (var (partition, view) in s.Partitions)
        {
            if (!view.Replicas.Contains(id)) continue;
            if (change(partition, view) is var changed && changed != view) partitions[partition] = changed;
            toCheck.Add(partition);
        }
        return s with { Partitions = partitions.ToImmutable(), ToCheck = toCheck.ToImmutable() };
    }
}
