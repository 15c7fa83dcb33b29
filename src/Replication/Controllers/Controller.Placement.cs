namespace Reference.Replication.Controllers;

/// <summary>The rules that say which brokers get the replicas of new partitions.</summary>
public partial class Controller
{
    private static BrokerSet KnownBrokers(ControllerState s) =>
        BrokerSet.Of(s.Brokers.Keys).Union(s.Roster?.Known ?? []);

    /// <summary>Refuses an assignment with a broker that has never registered, or a partition that nobody can lead.
    /// </summary>
    [Rule("CTRL-TOPIC-11")]
    protected virtual TopicResult? RefuseBrokers(
        ControllerState s, string topic, IEnumerable<ImmutableArray<BrokerId>> partitions)
    {
        if (s.Roster is null) return null;
        return TopicRules.RefuseUnknown(topic, partitions, KnownBrokers(s))
            ?? partitions.Where(replicas => !replicas.Any(s.Brokers.ContainsKey))
                .Select(replicas => new TopicResult(topic, ErrorCode.InvalidReplicaAssignment,
                    $"All of the brokers {BrokerSet.Of(replicas)} are down. Start one, or add a live one."))
                .FirstOrDefault();
    }

    private TopicAssignment Place(ControllerState s, NewTopic topic)
    {
        if (!topic.Assignment.IsEmpty) return new([.. topic.Assignment.Values]);
        var (first, count, factor) =
            (FirstChoice(s), TopicRules.Partitions(topic, settings), TopicRules.ReplicationFactor(topic, settings));
        var placed = RacksOf(s, first) is { HasSeveralRacks: true } racks
            ? racks.Of(count, Math.Min(factor, first.Count), topic.Spread)
            : ReplicaPlacement.Of([.. first], count, Math.Min(factor, first.Count), topic.Spread);
        return new(FillUp(placed, factor, KnownBrokers(s).Except(first)));
    }

    private TopicAssignment Place(ControllerState s, NewPartitions asked, TopicAssignment current)
    {
        var (first, old) = (FirstChoice(s), current.Partitions);
        if (!asked.Assignment.IsEmpty) return new([.. old, .. asked.Assignment]);

        // Added partitions get as many replicas as partition 0 has.
        var narrowed = old.SetItem(0, [.. old[0].Take(first.Count)]);
        var placed = RacksOf(s, first) is { HasSeveralRacks: true } racks
            ? racks.OfAdded(narrowed, asked.Count)
            : ReplicaPlacement.OfAdded([.. first], narrowed, asked.Count);
        return new([.. old, .. FillUp(placed, old[0].Length, KnownBrokers(s).Except(first))]);
    }

    /// <summary>Returns the live brokers. While not even the controller's own is live, any will do.</summary>
    private BrokerSet FirstChoice(ControllerState s) =>
        BrokerSet.Of(s.Brokers.Keys.Where(b => IsLive(s, b))) is { IsEmpty: false } live ? live : KnownBrokers(s);

    /// <summary>If the live brokers are too few, those that are down take turns at the remaining replicas.</summary>
    [Rule("CTRL-SPREAD-3")]
    protected virtual ImmutableArray<ImmutableArray<BrokerId>> FillUp(
        ImmutableArray<ImmutableArray<BrokerId>> placed, int factor, BrokerSet down) =>
    [
        .. placed.Select((replicas, p) =>
            replicas.AddRange(Enumerable.Range(p, factor - replicas.Length).Select(turn => down[turn % down.Count]))),
    ];

    private static RackPlacement RacksOf(ControllerState s, BrokerSet brokers) =>
        new(brokers.Select(id => (id, s.Brokers.GetValueOrDefault(id)?.Registration.Rack)));
}
