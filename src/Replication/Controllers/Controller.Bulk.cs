using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The rules by which the controller prioritizes its work when thousands of partitions change at once, for example
/// after a broker failure.
/// </summary>
public partial class Controller
{
    private const int TopicsPerWrite = 100;

    /// <summary>Up to this many topics or partitions of a request are handled one by one.</summary>
    private int FewWaiting => Math.Min(16, Bulk);

    /// <summary>With more pending partitions than this, the controller handles the urgent ones first.</summary>
    protected virtual int Bulk => settings.Bulk;

    /// <summary><see cref="Bulk"/>, for the proved model's judge.</summary>
    internal int BulkLimit => Bulk;

    /// <summary>
    /// Runs the pending leader and ISR checks. Above <see cref="Bulk"/> partitions, those that need a new leader are
    /// handled at once, and the rest wait until the new leaders are stored and sent to the brokers.
    /// </summary>
    [Rule("CTRL-LEAD-10")]
    private Step CheckPartitions(ControllerState before, Input input, ControllerState s)
    {
        if (s.ToCheck.Count <= Bulk) return ElectLeaders(s, s.ToCheck);
        var concerned = IsBusy(s) ? ConcernedBy(before, input, s) : s.ToCheck;
        return ElectLeaders(s, [.. concerned.Where(id => NeedsLeader(s, id, s.Partitions[id]))])
            .Then(s => IsBusy(s) ? Done(s) : ElectLeaders(s, s.ToCheck));
    }

    /// <summary>
    /// Returns whether a partition is unavailable until the controller acts. This includes a restarted leader, which
    /// gets no LeaderAndIsr until it has a new leader epoch.
    /// </summary>
    private bool NeedsLeader(ControllerState s, PartitionId id, PartitionView view) => view.State is { } state
        && (view.NeedsNewEpoch || !KeepsLeader(s, view, state, state.Isr.Except(view.Suspects))
            || PassedOver(s, id, view).Contains(state.Leader) || Disabled(s, view).Contains(state.Leader));

    /// <summary>
    /// Returns the pending partitions whose election this input may have made necessary or possible. Scanning all
    /// pending partitions after every input would take quadratic time.
    /// </summary>
    private static IEnumerable<PartitionId> ConcernedBy(ControllerState before, Input input, ControllerState s) =>
        input switch
        {
            _ when before.Phase != s.Phase || HaveBrokersChanged(before, s) => s.ToCheck,
            HoldElections or DefaultsChanged or Found { Entries: [{ Key.Kind: MetadataKind.TopicSettings }, ..] } =>
                s.ToCheck,
            AlarmFired { Alarm: ProbeRoundEnds or ReportsDue } => s.ToCheck,
            Found m => m.Entries.Where(e => e.Key.Kind == MetadataKind.Partition).Select(e => e.Key.PartitionId)
                .Distinct().Where(s.ToCheck.Contains),
            ProbeAnswered m when Silent(before).Contains(m.Broker) => s.ToCheck,
            Wrote or Denied when before.Writes is [ChangeLeaders written, ..] =>
                written.Changes.Select(c => c.Partition).Where(s.ToCheck.Contains),
            Answered m => m.Partitions.Where(p => p.Error != ErrorCode.None || p.Extent is not null)
                .Select(p => p.Partition).Distinct().Where(s.ToCheck.Contains),
            _ => [],
        };

    /// <summary>
    /// Returns whether non-urgent work must wait: partition states are being written or read, or the brokers have a
    /// backlog of requests.
    /// </summary>
    private bool IsBusy(ControllerState s) =>
        s.Writes.Any(w => w is ChangeLeaders { Topic: null })
        || (s.PendingReads > 0 && !s.ToCheck.IsEmpty && !s.Partitions[s.ToCheck.Min].IsLoaded)
        || (MaySendMetadata(s)
            && AwaitsBrokers(s, s.Outboxes.Count(one => HasBacklog(s.Brokers[one.Key], one.Value))));

    /// <summary>The work waits only while every broker has a backlog, so that a silent one doesn't hold it up.
    /// </summary>
    [Rule("CTRL-LEAD-10")]
    protected virtual bool AwaitsBrokers(ControllerState s, int withBacklog) => withBacklog == s.Outboxes.Count;

    private bool HasBacklog(RegisteredBroker broker, Outbox outbox) =>
        (!outbox.Orders.IsEmpty && MayServe(broker)) || HasBulkOfMetadata(outbox);

    /// <summary>
    /// Returns the partitions for a broker's next LeaderAndIsr, or none if UpdateMetadata goes first. With a large
    /// backlog, a new controller sends its own changes and the metadata before it resends inherited states.
    /// </summary>
    [Rule("CTRL-SEND-5")]
    private ImmutableArray<PartitionOrder> NextOrders(ControllerState s, Outbox outbox)
    {
        var (all, most) = (outbox.Orders.Values, settings.PartitionsPerRequest);
        if (outbox.Orders.Count <= Bulk) return [.. all.Take(most)];
        ImmutableArray<PartitionOrder> own = [.. all.Where(order => order.State.ControllerEpoch == s.Epoch).Take(most)];
        return !own.IsEmpty || (outbox.Metadata.Count > Bulk && MaySendMetadata(s)) ? own : [.. all.Take(most)];
    }

    /// <summary>
    /// Returns the retry backoff. It grows with the size of a failed UpdateMetadata, because rebuilding a large request
    /// for a dead broker is expensive.
    /// </summary>
    private int RetryMsOf(ControllerRequest? failed) =>
        settings.RetryMs * Math.Max(1, ((failed as UpdateMetadata)?.Partitions.Length ?? 0) / Bulk);

    /// <summary>
    /// Returns whether to postpone checking a large election request, because a broker still has a large metadata
    /// backlog. Scanning all its partitions after every input would be slow.
    /// </summary>
    private bool AwaitsBulk(ControllerState s, PartitionsCall call) => call.Waiting.Count > Bulk
        && s.Outboxes.Values.Any(outbox => !outbox.IsBackingOff && HasBulkOfMetadata(outbox));

    /// <summary>
    /// Returns whether a large batch of ISR change notifications may already have been handled. That is possible while
    /// the deletion of an earlier batch is in flight.
    /// </summary>
    private bool MayRepeatBulk(ControllerState s, ImmutableArray<MetadataEntry> notes) =>
        s.Writes.Any(w => w is RemoveNotifications { From.Kind: MetadataKind.IsrChanges })
        && notes.Sum(note => ((PartitionList)note.Node!.Value).Partitions.Length) > Bulk;

    /// <summary>
    /// Returns whether to put off a look at many waiting topics or partitions until the ensemble has answered. A look
    /// after each answer would take quadratic time. Timers force one, in case the ensemble is always busy.
    /// </summary>
    [Rule("CTRL-TOPIC-10")]
    private bool PutsOffScan(ControllerState s, Input input, int waiting) =>
        waiting > FewWaiting && s.Writes.Count + s.PendingReads > 0 && input is not AlarmFired;

    /// <summary>Drops the topics that some brokers have yet to hear of, where asking for each would cost more.
    /// </summary>
    private IEnumerable<string> SkipQueued(IEnumerable<string> topics, int count, IEnumerable<Outbox> outboxes) =>
        count > FewWaiting ? topics.Except(outboxes.SelectMany(outbox => outbox.Topics)) : topics;

    private static IEnumerable<Outbox> Reachable(ControllerState s) => s.Outboxes.Values.Where(o => !o.IsBackingOff);

    private bool HasBulkOfMetadata(Outbox outbox) =>
        outbox.Metadata.Count > Bulk || (outbox.InFlight as UpdateMetadata)?.Partitions.Length > Bulk;

    private static bool HaveBrokersChanged(ControllerState before, ControllerState after) =>
        before.Brokers != after.Brokers || !before.Doubted.Equals(after.Doubted)
        || !before.ShuttingDown.Equals(after.ShuttingDown);
}
