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
        if (known is not null && IsSameLife(known, found))
            return Done(s
                with { Brokers = s.Brokers.SetItem(id, known
                    with { Version = found.Version, Registration = found.Registration }) });
        return (known is null ? Done(s) : OnBrokerGone(s, id)).Then(s => OnBrokerCame(s, found));
    }

    /// <summary>Returns whether two registrations of a broker have the same broker epoch. Different epochs mean that
    /// the broker has registered again.</summary>
    [Rule("CTRL-BROKER-1")]
    protected virtual bool IsSameLife(RegisteredBroker known, RegisteredBroker found) => known.Epoch == found.Epoch;

    /// <summary>A broker's registration has disappeared. The controller chooses other leaders for the broker's
    /// partitions, and removes the broker from their ISRs.</summary>
    [Rule("CTRL-BROKER-2")]
    protected virtual Step OnBrokerGone(ControllerState s, BrokerId id)
    {
        var without = s
            with { Brokers = s.Brokers.Remove(id), Leaving = s.Leaving.Remove(id), Doubted = s.Doubted.Remove(id),
                Outboxes = s.Outboxes.Remove(id) };
        if (s.Phase != ControllerPhase.Active) return Done(without);
        var concerned =
            ForReplicas(without, id, view => view
                with { Doubtful = view.Doubtful.Remove(id), Lost = view.Lost.Remove(id), Refresh = view.Refresh
                    || view.State?.Leader == id });
        return Done(TellBrokers(concerned), new Forget(id));
    }

    /// <summary>A broker has registered, so the controller sends the complete metadata to this broker. From now on, the
    /// controller can choose this broker as a leader.</summary>
    [Rule("CTRL-BROKER-3")]
    protected virtual Step OnBrokerCame(ControllerState s, RegisteredBroker broker)
    {
        var with = s with { Brokers = s.Brokers.SetItem(broker.Id, broker) };
        if (s.Phase != ControllerPhase.Active) return Done(with);
        var told = TellBrokers(ForReplicas(with, broker.Id, (id, view) => Examine(id, view, broker)));
        return Done(told with { Outboxes = told.Outboxes.SetItem(broker.Id, FirstWords(told, broker)) },
            new Reach(broker));
    }

    /// <summary>Returns whether the broker may have lost records that it had acknowledged. Such a broker can't lead any
    /// partition until the controller has removed it from every ISR.</summary>
    [Rule("CTRL-REBOOT-1")]
    protected virtual bool MustLeave(RegisteredBroker broker) => !broker.Registration.IsSettled;

    /// <summary>Returns whether the broker's disk has lost a part of this partition's log, such as a whole file. The
    /// broker must then copy the log from the partition's leader.</summary>
    [Rule("CTRL-DISK-1")]
    protected virtual bool HasLost(RegisteredBroker broker, PartitionId partition) =>
        broker.Registration.Lost.Contains(partition);

    /// <summary>Marks a broker's replica for removal from the ISR if the broker may have lost records of the
    /// partition.</summary>
    private PartitionView Examine(PartitionId id, PartitionView view, RegisteredBroker broker)
    {
        var hasLost = HasLost(broker, id);
        if (!MustLeave(broker) || (broker.Registration.TailKept && !hasLost)) return view;
        return view
            with { Doubtful = view.Doubtful.Add(broker.Id), Lost = hasLost ? view.Lost.Add(broker.Id) : view.Lost };
    }

    /// <summary>A broker that may have lost records puts a warning in its registration znode. The controller clears the
    /// warning once the broker has left every ISR. After that, the broker can lead and follow partitions
    /// again.</summary>
    [Rule("CTRL-REBOOT-2")]
    protected virtual Step SettleTails(ControllerState s) =>
        s.Brokers.Values.Where(b => MustLeave(b) && IsSettled(s, b.Id)).Aggregate(
        Done(s), (step, b) => step.Then(s => Commit(s, new SettleTail(b.Id, b.Epoch), [ClearReport(b)])));

    /// <summary>Returns a ZooKeeper write that removes the data-loss warning from a broker's registration.</summary>
    [Rule("CTRL-REBOOT-4")]
    protected virtual SetEntry ClearReport(RegisteredBroker broker) =>
        new(MetadataKey.Broker(broker.Id), Cleared(broker), broker.Version);

    /// <summary>Returns a copy of a broker's registration with the "may have lost records" flag cleared. The copy
    /// includes the broker epoch. If the copy accidentally overwrites a newer registration, the outdated epoch reveals
    /// the mistake.</summary>
    protected static BrokerRegistration Cleared(RegisteredBroker broker) =>
        broker.Registration with { TailKept = true, Lost = LostLogs.None, ClearedFor = broker.Epoch };

    /// <summary>Returns whether all of the controller's changes to a broker's partitions are stored in ZooKeeper. The
    /// caller must first call <see cref="ElectDue"/>, which starts writing these changes.</summary>
    private static bool IsSettled(ControllerState s, BrokerId id) =>
        !s.Writes.Any(w => w is SettleTail m && m.Broker == id)
            && s.Partitions.Values.All(v => !v.Replicas.Contains(id) || (v.Known && !v.Busy));

    /// <summary>Called after the controller has updated a broker's registration in ZooKeeper. If the broker registered
    /// again while the update was in flight, the update has overwritten the new registration. In that case, the
    /// controller treats the broker as unregistered.</summary>
    [Rule("CTRL-REBOOT-4")]
    private Step OnTailSettled(ControllerState s, SettleTail m)
    {
        if (!s.Brokers.TryGetValue(m.Broker, out var broker)) return Ignore(s, "the broker is no longer registered");
        if (broker.Epoch != m.Epoch)
            return OnBrokerGone(s, m.Broker).Then(s => Read(s, [MetadataKey.Broker(m.Broker)]));
        var cleared = broker with { Version = broker.Version + 1, Registration = Cleared(broker) };
        return Done(s with { Brokers = s.Brokers.SetItem(m.Broker, cleared) });
    }

    /// <summary>Returns whether a broker is registered and accepts connections. Only such a broker can lead
    /// partitions.</summary>
    [Rule("CTRL-LEAD-1")]
    protected virtual bool IsLive(ControllerState s, BrokerId broker) =>
        s.Brokers.ContainsKey(broker) && !s.Doubted.Contains(broker);

    /// <summary>A registered broker refuses connections, so the controller treats this broker as dead. The controller
    /// immediately chooses other leaders for the broker's partitions.</summary>
    [Rule("CTRL-DOUBT-1")]
    protected virtual Step OnConnectionRefused(ControllerState s, ConnectionRefused m)
    {
        if (s.Phase == ControllerPhase.Standby) return LookAtSeat(s with { Doubted = [m.Broker] });
        if (s.Phase != ControllerPhase.Active || !s.Brokers.TryGetValue(m.Broker, out var broker)
            || broker.Epoch != m.BrokerEpoch) return Ignore(s, "this registration of the broker has ended");
        if (s.Doubted.Contains(m.Broker)) return Ignore(s, "the broker is already doubted");
        var asked = Post(s with { Doubted = s.Doubted.Add(m.Broker) }, m.Broker, outbox => outbox
            with { BrokersChanged = true });
        return Done(ForReplicas(asked, m.Broker, view => view));
    }

    /// <summary>A broker that had refused connections has responded to a request. The controller treats the broker as
    /// alive again.</summary>
    [Rule("CTRL-DOUBT-2")]
    protected virtual ControllerState Trust(ControllerState s, BrokerId broker) =>
        s.Doubted.Contains(broker) ? ForReplicas(s with { Doubted = s.Doubted.Remove(broker) }, broker, view => view)
            : s;

    /// <summary>A broker is about to stop. The controller chooses other leaders for the broker's partitions if
    /// possible, and removes the broker from the ISRs.</summary>
    [Rule("CTRL-SHUTDOWN-1")]
    protected virtual Step OnControlledShutdown(ControllerState s, ControlledShutdown m)
    {
        if (s.Phase != ControllerPhase.Active) return Done(s, new AnswerShutdown(m.Call, ErrorCode.NotController, []));
        if (!s.Brokers.TryGetValue(m.Broker, out var broker) || broker.Epoch != m.BrokerEpoch)
            return Done(s, new AnswerShutdown(m.Call, ErrorCode.StaleBrokerEpoch, []));
        var leaving = s
            with { Leaving = s.Leaving.Add(m.Broker), Calls = s.Calls.SetItem(m.Call, new ShutdownCall(m.Broker)) };
        return Done(ForReplicas(StopFollowing(leaving, m.Broker), m.Broker, view => view));
    }

    /// <summary>Stops the out-of-sync replicas on a broker that is shutting down, so that they can no longer join the
    /// ISR.</summary>
    private static ControllerState StopFollowing(ControllerState s, BrokerId id) => s.Partitions
        .Where(p => p.Value.State is { } state && p.Value.Replicas.Contains(id) && !state.Isr.Contains(id)
            && !s.Topics[p.Key.Topic].Deleting)
        .Aggregate(s,
            (s, p) => Post(s, id, outbox => outbox.Stop(new(p.Key, p.Value.State!.LeaderEpoch, Delete: false))));

    /// <summary>Applies <c>change</c> to the controller's view of each partition that has a replica on the given
    /// broker. The controller later checks whether these partitions need a new leader.</summary>
    private static ControllerState ForReplicas(ControllerState s, BrokerId id,
        Func<PartitionView, PartitionView> change) => ForReplicas(s, id, (_, view) => change(view));

    private static ControllerState ForReplicas(ControllerState s, BrokerId id,
        Func<PartitionId, PartitionView, PartitionView> change)
    {
        var partitions = s.Partitions.ToBuilder();
        var due = s.Due.ToBuilder();
        foreach (var (partition, view) in s.Partitions)
        {
            if (!view.Replicas.Contains(id)) continue;
            partitions[partition] = change(partition, view);
            due.Add(partition);
        }
        return s with { Partitions = partitions.ToImmutable(), Due = due.ToImmutable() };
    }
}
