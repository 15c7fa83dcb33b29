using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller allows for what Kafka's brokers don't know or don't say.</summary>
public partial class Controller
{
    internal static bool IsKafka(ControllerState s, BrokerId broker) =>
        s.Brokers.TryGetValue(broker, out var registered) && registered.Registration.IsKafka;

    /// <summary>Kafka's leaders know no ELR, and so wouldn't empty it before they commit.</summary>
    [Rule("CTRL-MIX-4")]
    protected virtual bool KnowsElr(ControllerState s, BrokerId leader) => !IsKafka(s, leader);

    /// <summary>Returns the members of an ELR that would have reported a loss of records.</summary>
    [Rule("CTRL-MIX-5")]
    protected virtual BrokerSet Vouching(ControllerState s, BrokerSet elr) =>
        elr.IsEmpty ? elr : BrokerSet.Of(elr.Where(member => !IsKafka(s, member)));

    /// <summary>A broker of Kafka that registers may have lost any record, so it leaves an ELR for good, and an ISR
    /// that can do without it.</summary>
    [Rule("CTRL-MIX-6")]
    protected virtual PartitionView MarkIfKafka(ControllerState s, PartitionView view, BrokerId broker)
    {
        if (!IsKafka(s, broker) || view.State is not { Isr: var isr, Elr: var elr }) return view;

        var suspect = view with { Suspects = view.Suspects.Add(broker) };
        if (elr.Contains(broker)) return suspect with { Lost = view.Lost.Add(broker) };
        return isr.Contains(broker) && isr.Except(suspect.Suspects).Any(other => IsLive(s, other)) ? suspect : view;
    }

    /// <summary>Kafka's brokers drop a command to follow a leader that their metadata doesn't list.</summary>
    [Rule("CTRL-MIX-7")]
    protected virtual bool NeedsBrokersFirst(RegisteredBroker to, Outbox outbox) =>
        to.Registration.IsKafka && outbox.BrokersChanged;

    /// <summary>Kafka's controller would give a topic without a stored id another one than its logs have.</summary>
    [Rule("CTRL-MIX-8")]
    protected virtual bool AwaitsStoredId(ControllerState s, TopicView topic) =>
        topic.Assignment!.Id != topic.Id && !topic.IsDenied && s.Brokers.Values.Any(b => b.Registration.IsKafka);

    private Step WatchDisksOf(ControllerState s, RegisteredBroker broker) =>
        broker.Registration.IsKafka ? ReadWatched(s, MetadataKey.DiskFailures) : Done(s);

    /// <summary>A note doesn't say which replicas a disk has taken with it. So Kafka's brokers get all their commands
    /// again, and answer with a storage error for those.</summary>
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
