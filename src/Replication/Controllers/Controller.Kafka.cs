using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The controller's special cases for Apache Kafka brokers in a mixed cluster. Those brokers have no eligible leader
/// replicas (ELR), and don't report lost data when they register.
/// </summary>
public partial class Controller
{
    internal static bool IsKafka(ControllerState s, BrokerId broker) =>
        s.Brokers.TryGetValue(broker, out var registered) && registered.Registration.IsKafka;

    /// <summary>
    /// Returns whether a partition with this leader may have eligible leader replicas (ELR). An Apache Kafka leader
    /// doesn't know the ELR, so it wouldn't clear the list before committing records that the members lack.
    /// </summary>
    [Rule("CTRL-MIX-4")]
    protected virtual bool KnowsElr(ControllerState s, BrokerId leader) => !IsKafka(s, leader);

    /// <summary>
    /// Returns the eligible leader replicas (ELR) that aren't Apache Kafka brokers. Only those would have reported lost
    /// records, so only those can be trusted to have all committed records.
    /// </summary>
    [Rule("CTRL-MIX-5")]
    protected virtual BrokerSet Vouching(ControllerState s, BrokerSet elr) =>
        elr.IsEmpty ? elr : BrokerSet.Of(elr.Where(member => !IsKafka(s, member)));

    /// <summary>
    /// An Apache Kafka broker that registers may have lost records without reporting it. So it is removed from the
    /// eligible leader replicas (ELR), and also from the ISR if another live, trusted member remains.
    /// </summary>
    [Rule("CTRL-MIX-6")]
    protected virtual PartitionView MarkIfKafka(ControllerState s, PartitionView view, BrokerId broker)
    {
        if (!IsKafka(s, broker) || view.State is not { Isr: var isr, Elr: var elr }) return view;

        var suspect = view with { Suspects = view.Suspects.Add(broker) };
        var restarted = view.State.Restarted.Union(s.OnlyRestarted(view.Suspects, view.Lost).Intersection(isr));
        // It reports no log, so it can't be compared with a replica of ours that has only restarted.
        if (elr.Contains(broker) || (isr.Contains(broker) && restarted.Any(other => IsLive(s, other))))
            return suspect with { Lost = view.Lost.Add(broker) };
        return isr.Contains(broker) && isr.Except(suspect.Suspects).Any(other => IsLive(s, other)) ? suspect : view;
    }

    /// <summary>
    /// Returns whether UpdateMetadata must precede LeaderAndIsr. An Apache Kafka broker ignores a command to follow a
    /// leader that isn't in its metadata cache.
    /// </summary>
    [Rule("CTRL-MIX-7")]
    protected virtual bool NeedsBrokersFirst(RegisteredBroker to, Outbox outbox) =>
        to.Registration.IsKafka && outbox.BrokersChanged;

    /// <summary>
    /// Returns whether a new topic's partitions must wait until the topic id is in ZooKeeper. Otherwise, after a
    /// failover, an Apache Kafka controller would assign an id that differs from the one in the brokers' logs.
    /// </summary>
    [Rule("CTRL-MIX-8")]
    protected virtual bool AwaitsStoredId(ControllerState s, TopicView topic) =>
        topic.Assignment!.Id != topic.Id && !topic.IsDenied && s.Brokers.Values.Any(b => b.Registration.IsKafka);

    private Step WatchDisksOf(ControllerState s, RegisteredBroker broker) =>
        broker.Registration.IsKafka ? ReadWatched(s, MetadataKey.DiskFailures) : Done(s);

    /// <summary>
    /// Handles <c>/log_dir_event_notification</c>. A notification doesn't name the offline replicas, so each Apache
    /// Kafka broker gets a full LeaderAndIsr, and answers KAFKA_STORAGE_ERROR for those replicas.
    /// </summary>
    [Rule("CTRL-MIX-9")]
    protected virtual Step OnDiskFailuresListed(ControllerState s, ImmutableArray<string> names)
    {
        if (!s.IsController || names.IsEmpty) return Ignore(s, "no disk has failed");

        var metadata = AllMetadata(s);
        foreach (var broker in s.Brokers.Values.Where(b => b.Registration.IsKafka && !s.ShuttingDown.Contains(b.Id)))
            s = Post(s, broker.Id, outbox =>
                InitialOutbox(s, broker, metadata).Orders.Values.Aggregate(outbox, (all, one) => all.WithOrder(one)));
        return Commit(s, new RemoveNotifications(MetadataKey.DiskFailures),
            names.Take(NotificationsPerRound).Select(name => new RemoveEntry(MetadataKey.DiskFailure(name))));
    }
}
