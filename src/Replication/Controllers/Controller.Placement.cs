namespace Reference.Replication.Controllers;

/// <summary>The rules that say which brokers get the replicas of new partitions.</summary>
public partial class Controller
{
    private static BrokerSet KnownBrokers(ControllerState s) =>
        BrokerSet.Of(s.Brokers.Keys).Union(s.Roster?.Known ?? []);

    /// <summary>The brokers that are eligible for automatic placement. An unregistered broker of Kafka or an older
    /// release is excluded: it may be decommissioned, and would block the topic's deletion.</summary>
    private static BrokerSet Candidates(ControllerState s) => s.Placeable;

    /// <summary>Rejects an assignment that names a broker that has never registered, or only offline brokers for a
    /// partition.</summary>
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

    private TopicAssignment Place(ControllerState s, NewTopic topic, ImmutableArray<BrokerSet> offline)
    {
        if (!topic.Assignment.IsEmpty) return TopicRules.AssignmentOf(topic, [], settings);
        var live = LiveOrAllCandidates(s);
        var factor = TopicRules.ReplicationFactor(topic, settings, Candidates(s).Count);
        var narrowed = topic with { ReplicationFactor = Math.Min(factor, live.Count) };
        var placed = RacksOf(s, live) is { HasSeveralRacks: true } racks
            ? racks.Of(TopicRules.Partitions(topic, settings), narrowed.ReplicationFactor, topic.Spread)
            : TopicRules.AssignmentOf(narrowed, live, settings).Partitions;
        return new(AddOfflineReplicas(placed, factor, offline));
    }

    private TopicAssignment Place(
        ControllerState s, NewPartitions asked, TopicAssignment current, ImmutableArray<BrokerSet> offline)
    {
        if (!asked.Assignment.IsEmpty) return TopicRules.AssignmentOf(asked, current, []);
        var (live, old) = (LiveOrAllCandidates(s), current.Partitions);

        // Added partitions get as many replicas as partition 0 has. Place as many as possible on live brokers, and the
        // rest on offline ones.
        var narrowed = old.SetItem(0, [.. old[0].Take(live.Count)]);
        var placed = RacksOf(s, live) is { HasSeveralRacks: true } racks
            ? racks.OfAdded(narrowed, asked.Count)
            : TopicRules.AssignmentOf(asked, new TopicAssignment(narrowed), live).Partitions[old.Length..];
        return new([.. old, .. AddOfflineReplicas(placed, old[0].Length, offline)]);
    }

    /// <summary>Returns the live brokers, or all candidates if none is live.</summary>
    private BrokerSet LiveOrAllCandidates(ControllerState s) =>
        BrokerSet.Of(s.Brokers.Keys.Where(b => IsLive(s, b))) is { IsEmpty: false } live ? live : Candidates(s);

    /// <summary>Splits the offline candidates into three groups, those most likely to return first: brokers that are
    /// still registered, brokers that hold a replica, and the rest, which may be retired.</summary>
    private ImmutableArray<BrokerSet> OfflineCandidates(ControllerState s)
    {
        var offline = Candidates(s).Except(LiveOrAllCandidates(s));
        if (offline.Count <= 1) return [offline];
        var gone = offline.Except(BrokerSet.Of(s.Brokers.Keys));
        var drained = BrokerSet.Of(Enumerable.Except(gone, s.Partitions.Values.SelectMany(view => view.Replicas)));
        return [offline.Except(gone), gone.Except(drained), drained];
    }

    /// <summary>Adds replicas on offline brokers if there are too few live ones. It uses the groups of offline brokers
    /// in order, and goes round-robin within each group.</summary>
    [Rule("CTRL-SPREAD-3")]
    protected virtual ImmutableArray<ImmutableArray<BrokerId>> AddOfflineReplicas(
        ImmutableArray<ImmutableArray<BrokerId>> placed, int factor, ImmutableArray<BrokerSet> offline) =>
    [
        .. placed.Select((replicas, p) => replicas.AddRange(offline
            .SelectMany(group => Enumerable.Range(p, group.Count).Select(turn => group[turn % group.Count]))
            .Take(factor - replicas.Length))),
    ];

    private static RackPlacement RacksOf(ControllerState s, BrokerSet brokers) =>
        new(brokers.Select(id => (id, s.Brokers.GetValueOrDefault(id)?.Registration.Rack)));
}
