using System.Numerics;
using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Models.Compiled.Partition.Decision;
using static Reference.Models.ReplicaView;
using M = Reference.Models.Compiled.Partition;

namespace Reference.Models;

/// <summary>Checks the controller's cached partition states, its ZooKeeper writes and its requests to brokers against
/// the model in spec/proofs/Partition.dfy. Topics that are being deleted aren't checked.</summary>
internal static class ControllerJudge
{
    public static Refusal? Refuses(
        Controller core, ControllerState was, Input input, Step<ControllerState, Effect> step)
    {
        var s = step.State;
        var refusal = AdmissionJudge.OfController(was, input, step) ?? OfBeliefs(was, input, s);
        foreach (var effect in step.Effects)
            if (effect is Write write) refusal ??= OfWrite(core, was, input, s, write);
        if (ReferenceEquals(was.Outboxes, s.Outboxes)) return refusal;
        foreach (var (broker, outbox) in s.Outboxes)
            refusal ??= OfCommands(s, broker, was.Outboxes.GetValueOrDefault(broker), outbox);
        return refusal;
    }

    /// <summary>Checks the decision to let a broker host a partition again after the broker has reported lost
    /// records.</summary>
    public static Refusal? OfReadmission(PartitionState known, BrokerSet replicas, BrokerId broker) =>
        About("the partition",
            M.__default.JudgeController(ViewOf(known, replicas), create_Readmit(broker.Value, hasLost: true)));

    /// <summary>Checks that each partition state that has changed in the controller's cache matches what the controller
    /// has just read from ZooKeeper or written to it.</summary>
    private static Refusal? OfBeliefs(ControllerState was, Input input, ControllerState s)
    {
        if (ReferenceEquals(was.Partitions, s.Partitions)) return null;
        ILookup<PartitionId, PartitionState>? heard = null;
        foreach (var (id, view) in s.Partitions)
        {
            var old = was.Partitions.GetValueOrDefault(id)?.State;
            if (view.State is not { } believed || ReferenceEquals(believed, old)) continue;
            var stored = (heard ??= Heard(was, input))[id].LastOrDefault() ?? old;
            if (OfBelief(id, stored, believed) is { } refusal) return refusal;
        }
        return null;
    }

    private static Refusal? OfBelief(PartitionId id, PartitionState? stored, PartitionState believed) =>
        About(id, M.__default.JudgeController(
            stored is null ? NoLead.dtor_known : ViewOf(stored, []), create_Command(ViewOf(believed, []))));

    private static ILookup<PartitionId, PartitionState> Heard(ControllerState was, Input input) => input is Found found
        ? found.Entries.Where(entry => entry.Node?.Value is PartitionEntry).ToLookup(entry => entry.Key.PartitionId,
            entry => ((PartitionEntry)entry.Node!.Value).State with { Version = entry.Node.Version })
        : (input is Wrote { Error: MetadataError.None } && was.Writes is [ChangeLeaders m, ..] ? m.Changes : [])
            .ToLookup(change => change.Partition, change => change.State);

    private static Refusal? OfWrite(Controller core, ControllerState was, Input input, ControllerState s, Write write)
    {
        var moved = write.Operations.OfType<SetEntry>().Select(set => set.Value).OfType<TopicAssignment>()
            .FirstOrDefault();
        var noted = ChangesIn(s.Writes);
        var failed = ChangesIn(input is Wrote { Error: not MetadataError.None } or Denied ? was.Writes.Take(1) : []);
        return First(write.Operations.Select(operation => operation switch
        {
            CreateEntry { Value: PartitionEntry first, Key: var key } =>
                About(key.PartitionId, M.__default.JudgeState(Placed(key.PartitionId, first.State)))
                ?? OfNote(key.PartitionId, first.State with { Version = 0 }),
            SetEntry { Value: PartitionEntry asked, Key.PartitionId: var id } set when IsRelayed(s, set, asked.State) =>
                About(id, M.__default.JudgeState(Placed(id, asked.State)))
                    ?? OfNote(id, asked.State with { Version = set.Version + 1 }),
            SetEntry { Value: PartitionEntry next } set => OfState(set.Key.PartitionId, set.Version, next.State),
            SetEntry { Value: BrokerRegistration } => OfClearing(s, s.Brokers[new(operation.Key.Number)]),
            SetEntry { Value: TopicAssignment } => OfAssignment(operation.Key.Name),
            _ => null,
        }));

        // The model treats a new replica set as a write of the partition's state. Skip partitions for which this write
        // only keeps or reverts an operator's manual edit of the topic's znode, because that changes no replicas.
        Refusal? OfAssignment(string topic) => First(
            from old in (s.Topics.GetValueOrDefault(topic)?.Assignment?.Partitions ?? []).Index()
            let id = new PartitionId(topic, old.Index)
            let view = s.Partitions.GetValueOrDefault(id)
            let next = BrokerSet.Of(moved!.Partitions[old.Index])
            where view?.State is not null && !next.Equals(BrokerSet.Of(old.Item))
                && !next.Equals(BrokerSet.Of(view.Replicas))
                && !write.Operations.Any(operation => operation.Key == MetadataKey.Partition(id))
            select OfState(id, view.State!.Version, view.State));

        M._IStored Placed(PartitionId id, PartitionState state) =>
            ViewOf(state, [.. moved?.Partitions[id.Partition] ?? s.Partitions[id].Replicas]);

        // Checks the write of a new leader and ISR. The controller's reasons (suspected data loss, a request for an
        // unclean election) count only if an earlier step has recorded them, or if this step's input or the broker's
        // registration confirms them.
        Refusal? OfState(PartitionId id, int version, PartitionState next)
        {
            var (why, old) = (noted[id].LastOrDefault(), was.Partitions.GetValueOrDefault(id));
            var earlier = (old?.Suspects ?? []).Union(failed[id].LastOrDefault().Suspects ?? []);
            var suspects = (why.Suspects ?? []).Except(s.OnlyRestarted(why.Suspects ?? [], why.Lost ?? []))
                .Where(b => earlier.Contains(b) || HasReported(was, s, input, b, id));
            var isAsked = old?.WantsUnclean == true || failed[id].Any(change => change.WantsUnclean)
                || input is HoldElections { Unclean: true } m && (m.All || m.Partitions.Contains(id));

            // If the leader is an Apache Kafka broker, we guarantee only what min.insync.replicas=1 does (CTRL-MIX-4).
            var minInSync = Controller.IsKafka(s, next.Leader) ? 1 : core.MinInsyncReplicas(s, id);
            return Judge(s, id, create_Write(version, Placed(id, next), Set([.. suspects]),
                    LogsOf(s.Partitions[id]), minInSync, isAsked || core.AllowsUnclean(s, id.Topic)))
                ?? OfNote(id, next with { Version = version + 1 });
        }

        // Checks the state that the controller will cache once ZooKeeper confirms the write.
        Refusal? OfNote(PartitionId id, PartitionState written) =>
            noted[id].LastOrDefault().State is { } believed ? OfBelief(id, written, believed) : null;
    }

    private static Dafny.IMap<BigInteger, M._IExtent> LogsOf(PartitionView view)
    {
        Dafny.IMap<BigInteger, M._IExtent> logs = Dafny.Map<BigInteger, M._IExtent>.Empty;
        foreach (var (broker, log) in view.Extents)
            logs = Dafny.Map<BigInteger, M._IExtent>.Update(logs, broker.Value, M.Extent.create(
                ViewOf(log.Epochs), log.Start, log.End, log.IsIncomplete || view.State!.LastKnown.Contains(broker)));
        return logs;
    }

    /// <summary>Returns whether the controller only writes an ISR change that the partition's leader has requested
    /// (AlterPartition). The model treats such a write as the leader's own.</summary>
    private static bool IsRelayed(ControllerState s, SetEntry write, PartitionState next) =>
        s.Partitions.GetValueOrDefault(write.Key.PartitionId)?.State is { } known
        && (known.Leader, known.LeaderEpoch) == (next.Leader, next.LeaderEpoch)
        && s.Calls.Values.OfType<IsrsCall>().Where(call => call.Request.Broker == next.Leader)
            .SelectMany(call => call.Request.Proposals).Any(asked => asked.Partition == write.Key.PartitionId
                && (asked.LeaderEpoch, asked.Version) == (next.LeaderEpoch, write.Version)
                && asked.Isr.Equals(next.Isr.Union(next.Elr)));

    private static ILookup<PartitionId, PartitionChange> ChangesIn(IEnumerable<PendingWrite> writes) =>
        writes.OfType<ChangeLeaders>().SelectMany(write => write.Changes).ToLookup(change => change.Partition);

    /// <summary>A new controller acts on what it has read when its last read ends, which may be a listing.</summary>
    private static bool HasReported(
        ControllerState was, ControllerState s, Input input, BrokerId broker, PartitionId id) =>
        s.Brokers.TryGetValue(broker, out var registered) && MayHaveLost(registered, id)
        || (input is Found || was.Phase == ControllerPhase.Loading) && Controller.IsKafka(s, broker)
        || input is Answered m && m.Broker == broker
            && m.Partitions.Any(answer => answer.Partition == id
                && answer is { Error: ErrorCode.KafkaStorageError, Folder: FolderState.Working })
        || input is Answered any && any.Partitions.Any(
            answer => answer.Partition == id && Controller.ShowsRestore(answer, was.Partitions.GetValueOrDefault(id)));

    private static bool MayHaveLost(RegisteredBroker broker, PartitionId id) =>
        broker.Registration.MayLackTails || broker.Registration.Lost.Contains(id);

    /// <summary>Checks that the controller may clear a broker's report of a restart or a loss. If it hasn't read a
    /// partition's state yet, the check assumes that all replicas are in the ISR.</summary>
    private static Refusal? OfClearing(ControllerState s, RegisteredBroker broker) => First(
        from id in s.Partitions.Keys
        let hasLost = MayHaveLost(broker, id)
        where hasLost || broker.Registration.IsRestart
        let all = BrokerSet.Of(s.Partitions[id].Replicas)
        select s.Partitions[id].IsLoaded || s.Topics[id.Topic].Deleting
            ? Judge(s, id, create_Readmit(broker.Id.Value, hasLost))
            : OfReadmission(new(BrokerId.None, LeaderEpoch.None, all, [], 0, 0), all, broker.Id));

    /// <summary>Checks the new LeaderAndIsr and StopReplica requests for a broker. The model treats the controller's
    /// send queue as part of the network, so a request counts as sent once it is queued.</summary>
    private static Refusal? OfCommands(ControllerState s, BrokerId broker, Outbox? old, Outbox outbox)
    {
        var sent = ReferenceEquals(outbox.InFlight, old?.InFlight) ? null : outbox.InFlight;
        Refusal? refusal = null;
        if (sent is LeaderAndIsr || !(outbox.Orders.IsEmpty || outbox.Orders == old?.Orders))
            foreach (var one in Orders(outbox).Except<PartitionOrder>(Orders(old), ReferenceEqualityComparer.Instance))
                refusal ??= Judge(s, one.Partition, create_Command(ViewOf(one.State, [.. one.Replicas])));
        if (sent is StopReplica || !(outbox.Stops.IsEmpty || outbox.Stops == old?.Stops))
            foreach (var one in Stops(outbox).Except(Stops(old)).Where(stop => stop.Delete))
                refusal ??= Judge(s, one.Partition, create_Dismiss(broker.Value, one.LeaderEpoch.Value));
        return refusal;
    }

    private static IEnumerable<PartitionOrder> Orders(Outbox? outbox) =>
        outbox?.Orders.Values.Concat((outbox.InFlight as LeaderAndIsr)?.Partitions ?? []) ?? [];

    private static IEnumerable<StopOrder> Stops(Outbox? outbox) =>
        outbox?.Stops.Values.Concat((outbox.InFlight as StopReplica)?.Partitions ?? []) ?? [];

    private static Refusal? Judge(ControllerState s, PartitionId id, M._IDecision decision) =>
        s.Partitions.GetValueOrDefault(id) is { State: { } known } view && !s.Topics[id.Topic].Deleting
            ? About(id, M.__default.JudgeController(ViewOf(known, [.. view.Replicas]), decision))
            : null;

    private static Refusal? About<T>(T partition, M._IGuard guard) =>
        guard.is_Allowed ? null : Guards.Describe(guard) with { What = $"a decision about {partition}" };

    private static Refusal? First(IEnumerable<Refusal?> refusals) => refusals.FirstOrDefault(one => one is not null);
}
