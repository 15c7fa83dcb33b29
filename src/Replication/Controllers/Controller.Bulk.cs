using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller orders its work when thousands of partitions need it at once.</summary>
public partial class Controller
{
    /// <summary>The most partitions that the controller checks as they come.</summary>
    protected virtual int Bulk => 1000;

    /// <summary>Of very many partitions, those that need a leader go first, however busy the controller is. The others
    /// wait until those leaders are stored and announced.</summary>
    [Rule("CTRL-LEAD-10")]
    private Step CheckPartitions(ControllerState before, Input input, ControllerState s)
    {
        if (s.ToCheck.Count <= Bulk) return ElectLeaders(s, s.ToCheck);
        var concerned = IsBusy(s) ? ConcernedBy(before, input, s) : s.ToCheck;
        return ElectLeaders(s, [.. concerned.Where(id => NeedsLeader(s, id, s.Partitions[id]))])
            .Then(s => IsBusy(s) ? Done(s) : ElectLeaders(s, s.ToCheck));
    }

    /// <summary>A leader that has restarted gets no command in its old epoch, so it leaves its partition idle
    /// too.</summary>
    private bool NeedsLeader(ControllerState s, PartitionId id, PartitionView view) => view.State is { } state
        && (view.NeedsNewEpoch || !KeepsLeader(s, view, state, state.Isr.Except(view.Suspects))
            || PassedOver(s, id, view).Contains(state.Leader));

    /// <summary>Returns the waiting partitions for which an input can have made an election necessary or possible. To
    /// look at all of them after each input would take quadratic time.</summary>
    private static IEnumerable<PartitionId> ConcernedBy(ControllerState before, Input input, ControllerState s) =>
        input switch
        {
            _ when before.Phase != s.Phase || HaveBrokersChanged(before, s) => s.ToCheck,
            HoldElections or DefaultsChanged or Found { Entries: [{ Key.Kind: MetadataKind.TopicSettings }, ..] } =>
                s.ToCheck,
            AlarmFired { Alarm: ProbeRoundEnds } => s.ToCheck,
            Found m => m.Entries.Where(e => e.Key.Kind == MetadataKind.Partition).Select(e => e.Key.PartitionId)
                .Distinct().Where(s.ToCheck.Contains),
            Wrote when before.Writes is [ChangeLeaders written, ..] =>
                written.Changes.Select(c => c.Partition).Where(s.ToCheck.Contains),
            Answered m => m.Partitions.Where(p => p.Error != ErrorCode.None).Select(p => p.Partition)
                .Distinct().Where(s.ToCheck.Contains),
            _ => [],
        };

    /// <summary>One broker without a backlog is enough to go on, so that a slow one holds up nobody.</summary>
    private bool IsBusy(ControllerState s) =>
        s.Writes.Any(w => w is ChangeLeaders { Topic: null })
        || (s.PendingReads > 0 && !s.ToCheck.IsEmpty && !s.Partitions[s.ToCheck.Min].IsLoaded)
        || (MaySendMetadata(s) && s.Outboxes.All(one => HasBacklog(s.Brokers[one.Key], one.Value)));

    private bool HasBacklog(RegisteredBroker broker, Outbox outbox) =>
        (!outbox.Orders.IsEmpty && MayServe(broker)) || HasBulkOfMetadata(outbox);

    /// <summary>Returns the commands for a broker's next request, or none if its metadata goes first. What a new
    /// controller merely repeats of very many partitions comes after its own decisions and their metadata.</summary>
    [Rule("CTRL-SEND-5")]
    private ImmutableArray<PartitionOrder> NextOrders(ControllerState s, Outbox outbox)
    {
        var (all, most) = (outbox.Orders.Values, settings.PartitionsPerRequest);
        if (outbox.Orders.Count <= Bulk) return [.. all.Take(most)];
        ImmutableArray<PartitionOrder> own = [.. all.Where(order => order.State.ControllerEpoch == s.Epoch).Take(most)];
        return !own.IsEmpty || (outbox.Metadata.Count > Bulk && MaySendMetadata(s)) ? own : [.. all.Take(most)];
    }

    /// <summary>To repeat the metadata of very many partitions to a dead broker is work, so it waits longer.</summary>
    private int RetryMsOf(ControllerRequest? failed) =>
        settings.RetryMs * Math.Max(1, ((failed as UpdateMetadata)?.Partitions.Length ?? 0) / Bulk);

    /// <summary>Returns whether it is too early to go through the partitions of a large request.</summary>
    private bool AwaitsBulk(ControllerState s, PartitionsCall call) => call.Waiting.Count > Bulk
        && s.Outboxes.Values.Any(outbox => !outbox.IsBackingOff && HasBulkOfMetadata(outbox));

    /// <summary>Rounds of notifications overlap, and one whose deletion is in flight may have had the same ones.
    /// </summary>
    private bool MayRepeatBulk(ControllerState s, ImmutableArray<MetadataEntry> notes) =>
        s.Writes.Any(w => w is RemoveNotifications { From.Kind: MetadataKind.IsrChanges })
        && notes.Sum(note => ((PartitionList)note.Node!.Value).Partitions.Length) > Bulk;

    private bool HasBulkOfMetadata(Outbox outbox) =>
        outbox.Metadata.Count > Bulk || (outbox.InFlight as UpdateMetadata)?.Partitions.Length > Bulk;

    private static bool HaveBrokersChanged(ControllerState before, ControllerState after) =>
        before.Brokers != after.Brokers || !before.Doubted.Equals(after.Doubted)
        || !before.ShuttingDown.Equals(after.ShuttingDown);
}
