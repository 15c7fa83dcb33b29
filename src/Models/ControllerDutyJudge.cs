using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Models.Compiled.Availability.__default;
using static Reference.Models.ReplicaView;
using M = Reference.Models.Compiled.Availability;
using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Models;

/// <summary>Checks each step of the active controller against its liveness obligations in spec/proofs/Availability.dfy.
/// Partitions that are being created, reassigned or deleted aren't checked.</summary>
[Rule("REPL-INV-30")]
internal static class ControllerDutyJudge
{
    private static readonly M._ICommand NoCommand = new M.Command_NoCommand(), Queued = new M.Command_Queued(),
        InFlight = new M.Command_InFlight();

    public static Refusal? Refuses(Controller core, ControllerState was, Input input, Step step)
    {
        if (step.State.Phase != ControllerPhase.Active) return null;
        foreach (var (broker, outbox) in step.State.Outboxes)
            if (OfOutbox(core, was, input, step, broker, outbox) is { } refusal) return refusal;
        return OfPartitions(core, was, input, step);
    }

    private static Refusal? OfPartitions(Controller core, ControllerState was, Input input, Step step)
    {
        var s = step.State;
        var news = NewsIn(was, input);
        var isCalm = was.Phase == s.Phase && was.Brokers == s.Brokers && was.Doubted.Equals(s.Doubted)
            && was.ShuttingDown.Equals(s.ShuttingDown) && was.Reach.Missed == s.Reach.Missed
            && was.Topics == s.Topics && was.Defaults == s.Defaults;
        if (isCalm && was.Partitions == s.Partitions && news.Count == 0) return null;

        var (before, after) = (ChangesIn(was), ChangesIn(s));
        var written = step.Effects.OfType<Write>().SelectMany(w => w.Operations, (_, one) => one.Key).ToHashSet();
        var read = step.Effects.OfType<Read>().SelectMany(effect => effect.Keys).ToHashSet();
        // An operator's election makes the controller reread a state without a conflict.
        var continues = was.Phase == s.Phase && input is not HoldElections;
        foreach (var (id, view) in s.Partitions)
        {
            if (isCalm && ReferenceEquals(view, was.Partitions.GetValueOrDefault(id)) && !news.ContainsKey(id))
                continue;
            if (PartitionOf(core, s, id, after) is not { } next) continue;
            var key = MetadataKey.Partition(id);
            var duty = continues && PartitionOf(core, was, id, before) is { } last
                ? JudgeController(new M.ControllerStep(last,
                    news.TryGetValue(id, out var heard) ? heard : new M.ControllerInput_Bystander(), next,
                    written.Contains(key), read.Contains(key), Set(BrokerSet.Of(
                        view.Replicas.Where(replica => IsTold(s, replica, id, view.State!))))))
                : JudgePartition(next);
            if (!duty.is_Allowed) return Guards.Describe(duty) with { What = $"what it does about {id}" };
        }
        return null;
    }

    /// <summary>Returns what an input says about partitions' states in ZooKeeper.</summary>
    private static Dictionary<PartitionId, M._IControllerInput> NewsIn(
        ControllerState was, Input input)
    {
        Dictionary<PartitionId, M._IControllerInput> news = [];
        if (input is Wrote wrote && was.Writes is [ChangeLeaders write, ..])
            foreach (var (at, change) in write.Changes.Index())
                news[change.Partition] = wrote.Error == MetadataError.None ? new M.ControllerInput_Stored()
                    : wrote.FailedIndex == at + 1 ? new M.ControllerInput_Conflict()    // after the epoch's check
                    : new M.ControllerInput_Rollback();
        if (input is Found found && was.StaleReads == 0)
            foreach (var (key, node) in found.Entries)
                if (node?.Value is PartitionEntry entry)
                    news[key.PartitionId] =
                        new M.ControllerInput_Found(StateOf(entry.State with { Version = node.Version }));
        return news;
    }

    /// <summary>Returns the changes of leaders and ISRs that are being written, apart from reassignments.</summary>
    private static Dictionary<PartitionId, PartitionChange> ChangesIn(ControllerState s) =>
        s.Writes.OfType<ChangeLeaders>().Where(write => write.Topic is null).SelectMany(write => write.Changes)
            .DistinctBy(change => change.Partition).ToDictionary(change => change.Partition);

    private static M.Partition? PartitionOf(
        Controller core, ControllerState s, PartitionId id, Dictionary<PartitionId, PartitionChange> changes)
    {
        if (s.Partitions.GetValueOrDefault(id) is not { State: { } state } view || s.Topics[id.Topic].Deleting)
            return null;
        var isWriting = changes.TryGetValue(id, out var change);
        if (view.IsWriting != isWriting) return null;

        var live = BrokerSet.Of(view.Replicas.Where(s.Brokers.ContainsKey)).Except(s.Doubted)
            .Except(Controller.Disabled(s, view with { Suspects = view.Suspects.Union(change.Suspects ?? []) }));
        var silent = BrokerSet.Of(live.Where(b => s.Reach.Missed.GetValueOrDefault(b) >= Controller.PatientRounds));
        // Apache Kafka's brokers report no lost records, so they count only in the ISR (CTRL-MIX-5). A restarted
        // replica needs the others' reports (CTRL-LEAD-11), which the model doesn't know.
        var unsure = BrokerSet.Of(state.Elr.Where(b => Controller.IsKafka(s, b))).Union(state.Restarted);
        // A full replica may be the leader of last resort, but doesn't help to commit (CTRL-DISK-4).
        var fit = live.Except(silent).Except(s.ShuttingDown).Except(unsure).Except(view.Suspects)
            .Except(change.Suspects ?? []).Except(view.Full);
        M._IPending pending = isWriting ? new M.Pending_Stores(StateOf(change.State))
            : view.IsLoaded ? new M.Pending_Idle() : new M.Pending_Rereads();
        return new(StateOf(state), pending, Set(live), Set(silent), Set(fit), core.MinInsyncReplicas(s, id),
            change.WantsPreferred || s.Reach.Stuck.ContainsKey(id));
    }

    private static M.State StateOf(PartitionState s) =>
        new(s.Version, s.LeaderEpoch.Value, s.Leader.Value, Set(s.Isr.Union(s.Elr)));

    private static bool IsTold(ControllerState s, BrokerId broker, PartitionId id, PartitionState state) =>
        s.Outboxes.GetValueOrDefault(broker) is { } outbox
        && (outbox.Orders.TryGetValue(id, out var queued) ? queued.State == state
            : outbox.InFlight is LeaderAndIsr sent && sent.Partitions.Any(o => o.Partition == id && o.State == state));

    private static Refusal? OfOutbox(
        Controller core, ControllerState was, Input input, Step step, BrokerId broker, Outbox outbox)
    {
        var old = was.Outboxes.GetValueOrDefault(broker) is { } known && known.Epoch == outbox.Epoch
            ? known
            : new(outbox.Epoch);
        M._IOutboxInput seen = input switch
        {
            Answered m when m.Broker == broker && m.BrokerEpoch == old.Epoch && old.InFlight is not null =>
                m.Error == ErrorCode.None ? new M.OutboxInput_Accepted() : new M.OutboxInput_Failed(),
            Unanswered m when m.Broker == broker && m.BrokerEpoch == old.Epoch && old.InFlight is not null =>
                new M.OutboxInput_Failed(),
            AlarmFired { Alarm: RetryBroker m } when m.Broker == broker && old.IsBackingOff =>
                new M.OutboxInput_PauseEnds(),
            _ => new M.OutboxInput_Elsewhere(),
        };
        if (seen.is_Elsewhere && ReferenceEquals(old, outbox) && was.Brokers == step.State.Brokers) return null;

        var isAdmitted = step.State.Brokers[broker].Registration.IsAdmitted
            && step.State.Brokers.ContainsKey(core.Settings.Me);
        var sends = step.Effects.Any(effect => effect is Send send && send.To == broker);
        var setsRetry = step.Effects.Any(effect => effect is SetAlarm { Alarm: RetryBroker m } && m.Broker == broker);
        var (before, after) = (BacklogOf(core, was, broker, old), BacklogOf(core, step.State, broker, outbox));
        var unsent = sends ? BacklogOf(core, step.State, broker, outbox.Requeued()) : after;
        foreach (var (first, then) in FatesOfCommands(old, outbox).Distinct())
        {
            var duty = JudgeOutbox(new M.OutboxStep(new M.Outbox(first, LinkOf(old), isAdmitted, before), seen,
                new M.Outbox(then, LinkOf(outbox), isAdmitted, after), sends, setsRetry, unsent));
            if (!duty.is_Allowed) return Guards.Describe(duty) with { What = $"its requests to broker {broker}" };
        }
        return null;
    }

    private static M.Backlog BacklogOf(Controller core, ControllerState s, BrokerId broker, Outbox outbox)
    {
        var isBulk = outbox.Orders.Count > core.BulkLimit;
        return new(outbox.Stops.Count, outbox.Orders.Count, core.Settings.PartitionsPerRequest, new M.Urgent(
            (outbox.NeedsFirstMetadata && outbox.InFlight is not UpdateMetadata)
                || (outbox.BrokersChanged && Controller.IsKafka(s, broker)),
            isBulk && outbox.Orders.Values.Any(order => order.State.ControllerEpoch == s.Epoch),
            isBulk && outbox.Metadata.Count > core.BulkLimit));
    }

    private static M._ILink LinkOf(Outbox outbox) => outbox.InFlight is not null ? new M.Link_Busy()
        : outbox.IsBackingOff ? new M.Link_Pausing() : new M.Link_Free();

    /// <summary>Returns each command's status before and after the step. A newer command for the same partition may
    /// replace it.</summary>
    private static IEnumerable<(M._ICommand, M._ICommand)> FatesOfCommands(Outbox old, Outbox outbox)
    {
        var (queued, sent) = (QueuedIn(outbox).ToHashSet(), SentBy(outbox).ToHashSet());
        var isNewRequest = !ReferenceEquals(old.InFlight, outbox.InFlight);
        yield return (NoCommand, queued.Count > 0 ? Queued : NoCommand);
        foreach (var id in QueuedIn(old))
            yield return (Queued,
                queued.Contains(id) ? Queued : isNewRequest && sent.Contains(id) ? InFlight : NoCommand);
        foreach (var id in SentBy(old))
            yield return (InFlight, sent.Contains(id) ? InFlight : queued.Contains(id) ? Queued : NoCommand);
    }

    private static IEnumerable<PartitionId> QueuedIn(Outbox outbox) => outbox.Orders.Keys.Concat(outbox.Stops.Keys);

    private static IEnumerable<PartitionId> SentBy(Outbox outbox) => outbox.InFlight switch
    {
        LeaderAndIsr request => request.Partitions.Select(order => order.Partition),
        StopReplica request => request.Partitions.Select(stop => stop.Partition),
        _ => [],
    };
}
