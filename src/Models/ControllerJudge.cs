using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Models.Compiled.Partition.Decision;
using static Reference.Models.ReplicaView;
using M = Reference.Models.Compiled.Partition;

namespace Reference.Models;

/// <summary>Lets the proved model of spec/proofs/Partition.dfy judge what a controller's step writes and commands.
/// Topics that are being deleted promise nothing, and are left out.</summary>
internal static class ControllerJudge
{
    public static Refusal? Refuses(
        this Controller core, ControllerState was, Input _, Step<ControllerState, Effect> step)
    {
        var s = step.State;
        Refusal? refusal = null;
        foreach (var effect in step.Effects)
            if (effect is Write write) refusal ??= OfWrite(core, s, write);
        if (ReferenceEquals(was.Outboxes, s.Outboxes)) return refusal;
        foreach (var (broker, outbox) in s.Outboxes)
            refusal ??= OfCommands(s, broker, was.Outboxes.GetValueOrDefault(broker), outbox);
        return refusal;
    }

    /// <summary>Judges letting a broker serve again after it has reported a loss of records.</summary>
    public static Refusal? OfReadmission(PartitionState known, BrokerSet replicas, BrokerId broker) =>
        About("the partition", M.__default.JudgeController(ViewOf(known, replicas), create_Readmit(broker.Value)));

    private static Refusal? OfWrite(Controller core, ControllerState s, Write write)
    {
        var moved = write.Operations.OfType<SetEntry>().Select(set => set.Value).OfType<TopicAssignment>()
            .FirstOrDefault();
        ILookup<PartitionId, PartitionChange>? reasons = null;
        return First(write.Operations.Select(operation => operation switch
        {
            CreateEntry { Value: PartitionEntry first, Key: var key } =>
                About(key.PartitionId, M.__default.JudgeState(Placed(key.PartitionId, first.State))),
            SetEntry { Value: PartitionEntry next } set => OfState(set.Key.PartitionId, set.Version, next.State),
            SetEntry { Value: BrokerRegistration } => OfClearing(s, s.Brokers[new(operation.Key.Number)]),
            _ => null,
        }));

        M._IStored Placed(PartitionId id, PartitionState state) =>
            ViewOf(state, [.. moved?.Partitions[id.Partition] ?? s.Partitions[id].Replicas]);

        Refusal? OfState(PartitionId id, int version, PartitionState next)
        {
            reasons ??= s.Writes.OfType<ChangeLeaders>().SelectMany(w => w.Changes).ToLookup(c => c.Partition);
            var why = reasons[id].LastOrDefault();
            return Judge(s, id, create_Write(version, Placed(id, next), Set(why.Suspects ?? []),
                core.MinInsyncReplicas(s, id.Topic), why.WantsUnclean || core.AllowsUnclean(s, id.Topic)));
        }
    }

    private static Refusal? OfClearing(ControllerState s, RegisteredBroker broker) => First(
        from id in s.Partitions.Keys
        where !broker.Registration.TailKept || broker.Registration.Lost.Contains(id)
        select Judge(s, id, create_Readmit(broker.Id.Value)));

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
