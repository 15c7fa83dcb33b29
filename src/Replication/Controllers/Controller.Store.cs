using System.Globalization;
using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller processes watch events from the ensemble, and the ensemble's responses to
/// reads and writes.</summary>
public partial class Controller
{
    private Step OnChanged(ControllerState s, MetadataKey key)
    {
        if (key.Kind == MetadataKind.Controller) return OnSeatChanged(s);
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        return key.Kind switch
        {
            MetadataKind.Brokers or MetadataKind.Topics or MetadataKind.Deletions or MetadataKind.IsrChanges
                or MetadataKind.PreferredElection => Look(s, key),
            MetadataKind.Topic or MetadataKind.TopicSettings when s.Topics.ContainsKey(key.Name) => Look(s, key),
            _ => Ignore(s, "the controller no longer watches this znode"),
        };
    }

    private Step OnListed(ControllerState s, Listed m)
    {
        if (s.Stale > 0) return Ignore(s with { Stale = s.Stale - 1 }, "the read began before the last election");
        var heard = s with { Awaited = s.Awaited - 1 };
        return m.Folder.Kind switch
        {
            MetadataKind.Brokers => OnBrokersListed(heard, m.Names),
            MetadataKind.Topics => OnTopicsListed(heard, m.Names),
            MetadataKind.Deletions => Done(heard with { Deletions = heard.Deletions.Clear().Union(m.Names) }),
            MetadataKind.IsrChanges => Read(heard, m.Names.Order(StringComparer.Ordinal).Select(MetadataKey.IsrChange)),
            _ => Ignore(heard, "the controller lists no such folder"),
        };
    }

    private Step OnFound(ControllerState s, Found m)
    {
        if (s.Stale > 0) return Ignore(s with { Stale = s.Stale - 1 }, "the read began before the last election");
        var heard = s with { Awaited = s.Awaited - 1 };
        return m.Entries[0].Key.Kind switch
        {
            MetadataKind.ControllerEpoch => OnSeatRead(heard, m.Entries[0].Node, m.Entries[1].Node, m.Entries[2].Node),
            MetadataKind.Broker => OnBrokersRead(heard, m.Entries),
            MetadataKind.Topic or MetadataKind.TopicSettings => OnTopicsRead(heard, m.Entries),
            MetadataKind.Partition => OnStatesRead(heard, m.Entries),
            MetadataKind.IsrChange => OnIsrChangesRead(heard, m.Entries),
            MetadataKind.PreferredElection => OnPreferredElectionRead(heard, m.Entries[0].Node),
            _ => Ignore(heard, "the controller reads no such znode"),
        };
    }

    private Step OnWrote(ControllerState s, Wrote m)
    {
        var purpose = s.Writes[0];
        var heard = s with { Writes = s.Writes.RemoveFirst(1) };
        if (purpose is Bygone) return Ignore(heard, "the write began before the last election");
        if (heard.IsController && m.Error != MetadataError.None && m.Culprit < Fence(heard).Length)
            return Depose(heard, "a later controller has been elected");
        return m.Error == MetadataError.None ? OnWritten(heard, purpose) : OnRefused(heard, purpose, m);
    }

    private Step OnWritten(ControllerState s, Purpose purpose) => purpose switch
    {
        TakeSeat m => OnElected(s, m.Epoch, m.EpochVersion),
        ClearSeat => LookAtSeat(s),
        ChangeLeaders m => OnLeadersChanged(s, m),
        CreateTopic m => AddTopics(s, [m.Topic]),
        RemoveTopic m => OnRemoved(s, m.Topic),
        SettleTail m => OnTailSettled(s, m),
        _ => Done(s),           // a watch reports the result
    };

    private Step OnRefused(ControllerState s, Purpose purpose, Wrote m) => purpose switch
    {
        TakeSeat or ClearSeat => LookAtSeat(s),
        ChangeLeaders p => OnLeadersRefused(s, p, m.Culprit - Fence(s).Length),
        CreateTopic p => OnTopicRefused(s, p, m),
        GrowTopic p =>
            EndTopic(s, p.Call,
                new(p.Topic, ErrorCode.InvalidRequest,
                    "Another request changed the topic at the same time. Try again.")),
        WishDeletion p => m.Error == MetadataError.NodeExists ? Done(s)
            : EndTopic(s, p.Call, new(p.Topic, ErrorCode.UnknownTopicOrPartition)),
        RemoveTopic p => OnRemovalRefused(s, p, m.Culprit - Fence(s).Length),
        TakeDown p => Look(s, p.From),
        SettleTail => Look(s, MetadataKey.Brokers),
        _ => Done(s),
    };

    /// <summary>A leader that changes an ISR creates a znode to notify the controller. The controller reads the changed
    /// partition state, and deletes the znode.</summary>
    [Rule("CTRL-ISR-1")]
    protected virtual Step OnIsrChangesRead(ControllerState s, ImmutableArray<MetadataEntry> notes)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var there = notes.Where(n => n.Node is not null).ToImmutableArray();
        if (there.IsEmpty) return Done(s);
        var partitions = there.SelectMany(n => ((PartitionList)n.Node!.Value).Partitions)
            .Where(s.Partitions.ContainsKey).Distinct().Order();
        return Read(s, partitions.Select(MetadataKey.Partition))
            .Then(s => Commit(s, new TakeDown(MetadataKey.IsrChanges), there.Select(n => new RemoveEntry(n.Key))));
    }

    private Step OnPreferredElectionRead(ControllerState s, MetadataNode? wish)
    {
        if (!s.IsController || wish is null) return Done(s);
        var wanted = Want(s, ((PartitionList)wish.Value).Partitions);
        return Commit(wanted, new TakeDown(MetadataKey.PreferredElection),
            [new RemoveEntry(MetadataKey.PreferredElection)]);
    }

    private static ImmutableArray<BrokerId> Ids(ImmutableArray<string> names) =>
        [.. names.Select(n => int.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : -1)
            .Where(id => id >= 0).Order().Select(id => new BrokerId(id))];
}
