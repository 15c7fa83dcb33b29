using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Models.Compiled.Partition.Decision;
using static Reference.Models.ReplicaView;
using M = Reference.Models.Compiled.Partition;

namespace Reference.Models;

/// <summary>Lets the proved model of spec/proofs/Partition.dfy judge what a controller believes, writes and
/// commands. Topics that are being deleted promise nothing, and are left out.</summary>
internal static class ControllerJudge
{
    public static Refusal? Refuses(
        this Controller core, ControllerState was, Input input, Step<ControllerState, Effect> step)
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

    /// <summary>Judges letting a broker serve again after it has reported a loss of records.</summary>
    public static Refusal? OfReadmission(PartitionState known, BrokerSet replicas, BrokerId broker) =>
        About("the partition", M.__default.JudgeController(ViewOf(known, replicas), create_Readmit(broker.Value)));

    /// <summary>Holds each state that the controller newly believes against what it has just read or stored.</summary>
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

        // Other replicas make another state. The znode may also keep or undo an operator's edit, which means nothing.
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

        // A reason counts only if an earlier step has noted it, or if this one has a cause for it.
        Refusal? OfState(PartitionId id, int version, PartitionState next)
        {
            var (why, old) = (noted[id].LastOrDefault(), was.Partitions.GetValueOrDefault(id));
            var earlier = (old?.Suspects ?? []).Union(failed[id].LastOrDefault().Suspects ?? []);
            var suspects = (why.Suspects ?? []).Where(b => earlier.Contains(b) || HasReported(s, input, b, id));
            var isAsked = old?.WantsUnclean == true || failed[id].Any(change => change.WantsUnclean)
                || input is HoldElections { Unclean: true } m && (m.All || m.Partitions.Contains(id));

            // Under a leader of Kafka, the promise is that of min.insync.replicas=1 (CTRL-MIX-4).
            var minInSync = Controller.IsKafka(s, next.Leader) ? 1 : core.MinInsyncReplicas(s, id.Topic);
            return Judge(s, id, create_Write(version, Placed(id, next), Set([.. suspects]),
                    minInSync, isAsked || core.AllowsUnclean(s, id.Topic)))
                ?? OfNote(id, next with { Version = version + 1 });
        }

        // The controller will believe its note once the write is confirmed.
        Refusal? OfNote(PartitionId id, PartitionState written) =>
            noted[id].LastOrDefault().State is { } believed ? OfBelief(id, written, believed) : null;
    }

    /// <summary>To the model, a write that is exactly what the leader has asked for is the leader's own, and the
    /// controller only its way to the ensemble.</summary>
    private static bool IsRelayed(ControllerState s, SetEntry write, PartitionState next) =>
        s.Partitions.GetValueOrDefault(write.Key.PartitionId)?.State is { } known
        && (known.Leader, known.LeaderEpoch) == (next.Leader, next.LeaderEpoch)
        && s.Calls.Values.OfType<IsrsCall>().Where(call => call.Request.Broker == next.Leader)
            .SelectMany(call => call.Request.Proposals).Any(asked => asked.Partition == write.Key.PartitionId
                && (asked.LeaderEpoch, asked.Version) == (next.LeaderEpoch, write.Version)
                && asked.Isr.Equals(next.Isr.Union(next.Elr)));

    private static ILookup<PartitionId, PartitionChange> ChangesIn(IEnumerable<PendingWrite> writes) =>
        writes.OfType<ChangeLeaders>().SelectMany(write => write.Changes).ToLookup(change => change.Partition);

    private static bool HasReported(ControllerState s, Input input, BrokerId broker, PartitionId id) =>
        s.Brokers.TryGetValue(broker, out var registered) && MayHaveLost(registered, id)
        || input is Found && Controller.IsKafka(s, broker)
        || input is Answered m && m.Broker == broker && m.Partitions.Contains(new(id, ErrorCode.KafkaStorageError));

    private static bool MayHaveLost(RegisteredBroker broker, PartitionId id) =>
        !broker.Registration.TailKept || broker.Registration.Lost.Contains(id);

    /// <summary>Until a state is read, any replica may be electable.</summary>
    private static Refusal? OfClearing(ControllerState s, RegisteredBroker broker) => First(
        from id in s.Partitions.Keys
        where MayHaveLost(broker, id)
        let all = BrokerSet.Of(s.Partitions[id].Replicas)
        select s.Partitions[id].IsLoaded || s.Topics[id.Topic].Deleting ? Judge(s, id, create_Readmit(broker.Id.Value))
            : OfReadmission(new(BrokerId.None, LeaderEpoch.None, all, [], 0, 0), all, broker.Id));

    /// <summary>An outbox is part of the network, so a command counts when it is put there.</summary>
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
        guard.is_Allowed ? null : Refusal.Of(guard) with { What = $"a decision about {partition}" };

    private static Refusal? First(IEnumerable<Refusal?> refusals) => refusals.FirstOrDefault(one => one is not null);
}
