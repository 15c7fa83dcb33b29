using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller sends commands and metadata to the brokers, and processes their
/// responses.</summary>
public partial class Controller
{
    /// <summary>A new controller has read all metadata. The controller now checks every partition, and sends the
    /// complete metadata to every broker.</summary>
    [Rule("CTRL-LOAD-2")]
    protected virtual Step OnLoaded(ControllerState s)
    {
        var partitions = s.Partitions.ToBuilder();
        foreach (var (id, view) in s.Partitions) partitions[id] = AsLoaded(s, id, view);
        var active = s with
        {
            Phase = ControllerPhases.After(s.Phase, ControllerTrigger.Loaded),
            Partitions = partitions.ToImmutable(),
        };
        var metadata = AllMetadata(active);
        var step = Done(active, new Activate(s.Epoch))
            .Then(s => ReadWatched(s, MetadataKey.PreferredElection, MetadataKey.Reassignments));
        foreach (var broker in s.Brokers.Values)
        {
            step = step.Then(s => Done(
                s with { Outboxes = s.Outboxes.SetItem(broker.Id, InitialOutbox(s, broker, metadata)) },
                new ConnectBroker(broker)));
        }
        return settings.AutoLeaderRebalance
            ? step.Then(new SetAlarm(new RebalanceLeaders(), settings.LeaderImbalanceCheckMs))
            : step;
    }

    /// <summary>Called for each partition when a new controller takes over. Notes whether the partition's leader may
    /// have restarted, and which replicas may have lost records. The controller learns this from the brokers'
    /// registrations in ZooKeeper.</summary>
    private PartitionView AsLoaded(ControllerState s, PartitionId id, PartitionView view)
    {
        if (view.State is not { } state) return view;
        var marked = MarkSuspects(s, id, view with { Suspects = BrokerSet.Empty, Lost = BrokerSet.Empty });
        foreach (var one in view.Replicas)
            if (IsKafka(s, one) && HasReregistered(s.Brokers[one], view)) marked = MarkIfKafka(s, marked, one);
        return marked with
        {
            NeedsNewEpoch = s.Brokers.TryGetValue(state.Leader, out var leader) && HasReregistered(leader, view),
            Mzxid = 0,
        };
    }

    private PartitionView MarkSuspects(ControllerState s, PartitionId id, PartitionView view)
    {
        foreach (var replica in view.Replicas)
            if (s.Brokers.TryGetValue(replica, out var broker)) view = MarkIfSuspect(id, view, broker);
        return view;
    }

    /// <summary>Returns whether the leader's broker registration is newer than the partition's state in ZooKeeper. If
    /// so, the leader may have restarted, and the partition needs a new leader epoch.</summary>
    [Rule("CTRL-LOAD-3")]
    protected virtual bool HasReregistered(RegisteredBroker leader, PartitionView view) =>
        leader.Epoch.Value > view.Mzxid;

    /// <summary>Creates the requests that the controller sends when it first contacts a broker. They contain the
    /// complete metadata, and commands for the broker's replicas.</summary>
    private Outbox InitialOutbox(
        ControllerState s, RegisteredBroker broker, ImmutableSortedDictionary<PartitionId, PartitionOrder> metadata)
    {
        var outbox = new Outbox(broker.Epoch) { BrokersChanged = true, NeedsFirstMetadata = true, Metadata = metadata };
        var (mine, others) = (ImmutableArray.CreateBuilder<PartitionId>(), ImmutableArray.CreateBuilder<PartitionId>());
        foreach (var (id, view) in s.Partitions)
        {
            var deleting = s.Topics[id.Topic].Deleting;
            if ((deleting && view.Undeleted.Contains(broker.Id)) || Dismissed(s, id).Contains(broker.Id))
                outbox = outbox.WithStop(DeleteOrder(id, view));
            if (deleting || view.State is null) continue;
            (view.Replicas.Contains(broker.Id) && !LeadsInEndingEpoch(broker, view) ? mine : others).Add(id);
        }
        // Both branches give the same result. Removing is faster if the broker hosts most partitions.
        return outbox with
        {
            Orders = mine.Count > others.Count
                ? metadata.RemoveRange(others)
                : outbox.Orders.AddRange(mine.Select(id => KeyValuePair.Create(id, metadata[id]))),
        };
    }

    private static ImmutableSortedDictionary<PartitionId, PartitionOrder> AllMetadata(ControllerState s)
    {
        var all = ImmutableSortedDictionary.CreateBuilder<PartitionId, PartitionOrder>();
        foreach (var (id, view) in s.Partitions)
            if (view.State is not null && !s.Topics[id.Topic].Deleting) all.Add(id, OrderOf(s, id, view, isNew: false));
        return all.ToImmutable();
    }

    /// <summary>Returns whether the broker leads the partition in a leader epoch that is about to end. If so, the
    /// controller doesn't tell the broker to lead until the next epoch is stored. The reason is that a restarted leader
    /// may have lost records, and must not reuse their offsets in the same epoch.</summary>
    [Rule("CTRL-BROKER-4")]
    protected virtual bool LeadsInEndingEpoch(RegisteredBroker broker, PartitionView view) =>
        view.State!.Leader == broker.Id && (view.NeedsNewEpoch || view.IsWriting);

    /// <summary>After the ensemble has stored a new partition state, the controller sends it to all brokers. Brokers
    /// that store a replica also get a command to lead or to follow.</summary>
    [Rule("CTRL-SEND-1")]
    protected virtual ControllerState Announce(ControllerState s, PartitionId id)
    {
        var view = s.Partitions[id];
        if (s.Phase != ControllerPhase.Active || view.State is not { } state || s.Topics[id.Topic].Deleting) return s;
        var order = OrderOf(s, id, view, isNew: state.Version == 0);
        foreach (var replica in view.Replicas)
        {
            // A broker in controlled shutdown gets StopReplica for a partition whose ISR it has left.
            var stops = s.ShuttingDown.Contains(replica) && !state.Isr.Contains(replica);
            s = Post(s, replica,
                outbox => stops ? outbox.WithStop(new(id, state.LeaderEpoch, Delete: false)) : outbox.WithOrder(order));
        }
        return QueueMetadata(s, order);
    }

    private static PartitionOrder OrderOf(ControllerState s, PartitionId id, bool isNew) =>
        OrderOf(s, id, s.Partitions[id], isNew);

    private static PartitionOrder OrderOf(ControllerState s, PartitionId id, PartitionView view, bool isNew) =>
        new(id, view.State!, view.Replicas, isNew) { TopicId = s.Topics[id.Topic].Id, Adding = Adding(s, id, view) };

    private static ControllerState QueueMetadata(ControllerState s, PartitionOrder order) =>
        s.Outboxes.Keys.Aggregate(s, (s, broker) => Post(s, broker, outbox => outbox.WithMetadata(order)));

    private static ControllerState QueueBrokerList(ControllerState s) =>
        s.Outboxes.Keys.Aggregate(s, (s, broker) => Post(s, broker, outbox => outbox with { BrokersChanged = true }));

    private static ControllerState Post(ControllerState s, BrokerId to, Func<Outbox, Outbox> change) =>
        s.Outboxes.TryGetValue(to, out var outbox) ? s with { Outboxes = s.Outboxes.SetItem(to, change(outbox)) } : s;

    /// <summary>Sends each broker its next queued request. A broker is skipped if it hasn't answered the previous
    /// request yet, or if the retry delay after a failed request isn't over.</summary>
    private Step SendRequests(ControllerState s)
    {
        var step = Done(s);
        foreach (var (id, outbox) in s.Outboxes)
        {
            if (outbox.InFlight is not null || outbox.IsBackingOff) continue;
            if (StartNextRequest(s, s.Brokers[id], outbox) is not { } next) continue;
            step = step.Then(s =>
                Done(s with { Outboxes = s.Outboxes.SetItem(id, next) }, new Send(id, next.InFlight!)));
        }
        return step;
    }

    private Outbox? StartNextRequest(ControllerState s, RegisteredBroker to, Outbox outbox)
    {
        if (NeedsBrokersFirst(to, outbox)) return MaySendMetadata(s) ? StartMetadata(s, to, outbox) : null;
        if (SendsMetadataFirst(outbox) && MaySendMetadata(s)) return StartMetadata(s, to, outbox);
        if (!outbox.Stops.IsEmpty)
        {
            ImmutableArray<StopOrder> stops = [.. outbox.Stops.Values.Take(settings.PartitionsPerRequest)];
            return outbox with
            {
                Stops = outbox.Stops.RemoveRange(stops.Select(o => o.Partition)),
                InFlight = new StopReplica(settings.Me, s.Epoch, to.Epoch, stops),
            };
        }
        if (!outbox.Orders.IsEmpty && MayServe(to))
        {
            var orders = NextOrders(s, outbox);
            if (orders.IsEmpty) return StartMetadata(s, to, outbox);
            var named = orders.Aggregate(BrokerSet.Empty,
                (set, o) => o.Replicas.Aggregate(set.Add(o.State.Leader), (set, replica) => set.Add(replica)));
            var brokers = named.Where(s.Brokers.ContainsKey).Select(b => s.Brokers[b]);
            return outbox with
            {
                Orders = outbox.Orders.RemoveRange(orders.Select(o => o.Partition)),
                InFlight = new LeaderAndIsr(settings.Me, s.Epoch, to.Epoch, orders, [.. brokers]),
            };
        }
        var hasMetadata = outbox.BrokersChanged || !outbox.Metadata.IsEmpty;
        return hasMetadata && MaySendMetadata(s) ? StartMetadata(s, to, outbox) : null;
    }

    private Outbox StartMetadata(ControllerState s, RegisteredBroker to, Outbox outbox) => outbox with
    {
        BrokersChanged = false,
        Metadata = outbox.Metadata.Clear(),
        InFlight =
            new UpdateMetadata(settings.Me, s.Epoch, to.Epoch, [.. outbox.Metadata.Values], [.. s.Brokers.Values])
            { IsComplete = outbox.NeedsFirstMetadata },
    };

    /// <summary>The controller queues requests for each broker. This method returns whether metadata goes ahead of the
    /// other requests in the queue. Metadata goes first until the broker has acknowledged one UpdateMetadata
    /// request.</summary>
    [Rule("CTRL-META-2")]
    protected virtual bool SendsMetadataFirst(Outbox outbox) => outbox.NeedsFirstMetadata;

    /// <summary>Returns whether the controller is allowed to send cluster metadata to the brokers. The broker that runs
    /// the controller must be registered first. An unregistered broker is missing from the metadata, so clients
    /// couldn't find the controller.</summary>
    [Rule("CTRL-META-3")]
    protected virtual bool MaySendMetadata(ControllerState s) => s.Brokers.ContainsKey(settings.Me);

    /// <summary>Returns whether the controller is allowed to send LeaderAndIsr requests to a broker. A broker that has
    /// restarted or lost data gets none until the controller has removed it from the affected ISRs.</summary>
    [Rule("CTRL-REBOOT-2")]
    protected virtual bool MayServe(RegisteredBroker broker) => !HasReport(broker);

    private Step OnAnswered(ControllerState s, Answered m)
    {
        if (!s.Outboxes.TryGetValue(m.Broker, out var outbox)
            || outbox.Epoch != m.BrokerEpoch
            || outbox.InFlight is not { } request)
            return Ignore(s, "no request to this broker is in flight");
        s = Trust(s, m.Broker);
        if (m.Error == ErrorCode.StaleControllerEpoch)
            return StepDown(s, $"broker {m.Broker} knows of a later controller");
        if (m.Error != ErrorCode.None) return BackOff(s, m.Broker, outbox with { Failures = 0 });

        var next = Post(s, m.Broker, outbox => outbox.Acknowledged());
        return request switch
        {
            StopReplica stop => Done(AfterStopReplica(next, m, stop)),
            LeaderAndIsr sent => NoteLogs(NoteFolders(AfterLeaderAndIsr(next, m), m), sent, m),
            _ => Done(next),
        };
    }

    private Step OnUnanswered(ControllerState s, Unanswered m)
    {
        if (!s.Outboxes.TryGetValue(m.Broker, out var outbox)
            || outbox.Epoch != m.BrokerEpoch
            || outbox.InFlight is null)
            return Ignore(s, "no request to this broker is in flight");
        return BackOff(s, m.Broker, outbox.IsFailing ? outbox : outbox with { Failures = outbox.Failures + 1 });
    }

    /// <summary>A request to a broker has failed, so the controller sends it again after a short wait. The controller
    /// stops trying only when the broker's registration ends.</summary>
    [Rule("CTRL-SEND-2")]
    protected virtual Step BackOff(ControllerState s, BrokerId broker, Outbox outbox) =>
        Done(s with { Outboxes = s.Outboxes.SetItem(broker, outbox.Requeued() with { IsBackingOff = true }) },
            new SetAlarm(new RetryBroker(broker), RetryMsOf(outbox.InFlight)));

    private static Step OnRetryBroker(ControllerState s, BrokerId broker) =>
        Done(Post(s, broker, outbox => outbox with { IsBackingOff = false }));

    /// <summary>Handles a broker's response to LeaderAndIsr. If a replica reports a storage error, the controller stops
    /// counting it as in sync or as eligible to lead. The controller makes an exception if no other replica is in sync
    /// or eligible.</summary>
    [Rule("CTRL-REBOOT-3")]
    protected virtual ControllerState AfterLeaderAndIsr(ControllerState s, Answered m)
    {
        foreach (var answer in m.Partitions)
        {
            if (answer is not (var id, ErrorCode.KafkaStorageError) { Folder: FolderState.Working }) continue;
            if (!s.Partitions.TryGetValue(id, out var view) || view.State is not { } state) continue;
            var next = view.IsWriting ? StateInFlight(s, id) ?? state : state;
            var eligible = next.Isr.Union(next.Elr).Except(view.Suspects);
            if (!eligible.Contains(m.Broker) || eligible.Count == 1) continue;
            var marked = view with { Suspects = view.Suspects.Add(m.Broker), Lost = view.Lost.Add(m.Broker) };
            s = s with { Partitions = s.Partitions.SetItem(id, marked), ToCheck = s.ToCheck.Add(id) };
        }
        return s;
    }

    /// <summary>Returns the partition's new state if the controller is currently writing one to ZooKeeper. Otherwise,
    /// returns null.</summary>
    private static PartitionState? StateInFlight(ControllerState s, PartitionId id) =>
        s.Writes.OfType<ChangeLeaders>().SelectMany(w => w.Changes)
            .Where(c => c.Partition == id).Select(c => c.State).LastOrDefault();
}
