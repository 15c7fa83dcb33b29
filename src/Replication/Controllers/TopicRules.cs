namespace Reference.Replication.Controllers;

/// <summary>Decides whether a client can create a topic or add partitions to a topic. The rules are Kafka's, with
/// additional limits on the numbers of partitions and replicas.</summary>
public static class TopicRules
{
    /// <summary>The largest number of characters in a topic's name. The name is also a part of file names, whose length
    /// is limited.</summary>
    public const int MaxNameLength = 249;

    /// <summary>The largest size of a topic's list of replicas, in bytes. ZooKeeper refuses writes of more than 1 MiB
    /// (<c>jute.maxbuffer</c>).</summary>
    public const int MaxAssignmentBytes = 1_000_000;

    /// <summary>Returns what is wrong with a topic's name, or null if the name is allowed.</summary>
    [Rule("CTRL-TOPIC-1")]
    public static string? RefuseName(string name)
    {
        if (name.Length == 0) return "A topic's name can't be empty.";
        if (name is "." or "..") return "A topic's name can't be '.' or '..'.";
        if (name.Length > MaxNameLength)
            return $"A topic's name can have at most {MaxNameLength} characters, but this one has {name.Length}.";
        return name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? null
            : $"Topic name '{name}' may only contain ASCII letters, digits, '.', '_' and '-'.";
    }

    /// <summary>Returns whether two topic names are equal when '.' and '_' count as the same character. Kafka's metrics
    /// can't distinguish such topics.</summary>
    [Rule("CTRL-TOPIC-1")]
    public static bool Collide(string one, string other)
    {
        if (one.Length != other.Length) return false;
        for (var i = 0; i < one.Length; i++)
            if (one[i] != other[i] && !(one[i] is '.' or '_' && other[i] is '.' or '_')) return false;
        return true;
    }

    /// <summary>Returns the reason why a topic can't be created, or null if the topic can be created.</summary>
    /// <remarks>One request can't create more partitions than one topic may have. The parameter
    /// <paramref name="before"/> counts the partitions that the request creates for earlier topics.
    /// Despite its name, <paramref name="live"/> includes brokers that are down but may get replicas.</remarks>
    public static TopicResult? Refuse(NewTopic topic, IEnumerable<string> existing, IEnumerable<BrokerId> live,
        ControllerSettings settings, int before = 0)
    {
        if (RefuseName(topic.Name) is { } wrong) return new(topic.Name, ErrorCode.InvalidTopic, wrong);
        if (RefuseTooMany(topic.Name, Partitions(topic, settings), Partitions(topic, settings), before, settings)
            is { } tooMany)
            return tooMany;
        foreach (var other in existing)
        {
            if (other == topic.Name)
                return new(topic.Name, ErrorCode.TopicAlreadyExists, $"Topic '{other}' already exists.");
            if (Collide(other, topic.Name))
                return new(topic.Name, ErrorCode.InvalidTopic,
                    $"Topic '{topic.Name}' is too similar to '{other}', "
                    + $"because '.' and '_' count as the same character.");
        }
        return (topic.Assignment.IsEmpty ? RefuseNumbers(topic, live.Count(), settings) : RefuseAssignment(topic))
            ?? RefuseSettings(topic);
    }

    /// <summary>Returns an error if the topic would get too many partitions, or if the request adds too many
    /// partitions. Otherwise, returns null.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="count">The number of partitions that the topic would have.</param>
    /// <param name="added">The number of new partitions.</param>
    /// <param name="before">The number of partitions that the same request creates for earlier topics.</param>
    /// <param name="settings">The settings with the limit.</param>
    [Rule("CTRL-TOPIC-7")]
    private static TopicResult? RefuseTooMany(
        string topic, int count, int added, int before, ControllerSettings settings)
    {
        var max = settings.MaxPartitions;
        if (count > max)
            return new(topic, ErrorCode.InvalidPartitions,
                $"{count} partitions are too many. A topic can have at most {max} (max.partitions.per.topic).");
        if (added <= max - before) return null;
        return new(topic, ErrorCode.InvalidPartitions,
            $"One request creates at most {max} partitions (max.partitions.per.topic), and this one creates {before} "
            + $"for other topics. Use a separate request for '{topic}'.");
    }

    /// <summary>Returns an error if the list of a topic's replicas is too large for a znode. Otherwise, returns
    /// null.</summary>
    [Rule("CTRL-TOPIC-7")]
    public static TopicResult? RefuseSize(string topic, TopicAssignment assignment)
    {
        const int AroundPartition = 5, Comma = 1;      // "7":[1,2,3],
        var bytes = assignment.Partitions
            .Select((replicas, p) => Digits(p) + AroundPartition + replicas.Sum(r => Digits(r.Value) + Comma))
            .Sum();
        if (bytes <= MaxAssignmentBytes) return null;
        return new(topic, ErrorCode.InvalidPartitions,
            $"The replicas of {assignment.Partitions.Length} partitions take {bytes} bytes in the ensemble, which "
            + $"stores at most {MaxAssignmentBytes} for a topic. Use fewer partitions or fewer replicas.");
    }

    /// <summary>Returns an error if the new partitions would add replicas to a broker beyond the limit
    /// <c>MaxReplicasPerBroker</c>. Otherwise, returns null.</summary>
    /// <param name="topic">The topic that needs the replicas.</param>
    /// <param name="before">The number of replicas that each broker holds without the new partitions.</param>
    /// <param name="after">The number of replicas that each broker would hold with the new partitions.</param>
    /// <param name="settings">The settings with the limit.</param>
    [Rule("CTRL-TOPIC-8")]
    public static TopicResult? RefuseLoad(string topic, ImmutableSortedDictionary<BrokerId, int> before,
        ImmutableSortedDictionary<BrokerId, int> after, ControllerSettings settings)
    {
        var max = settings.MaxReplicasPerBroker;
        foreach (var (broker, replicas) in after)
            if (replicas > max && replicas > before.GetValueOrDefault(broker))
                return new(topic, ErrorCode.InvalidPartitions,
                    $"Broker {broker} would hold {replicas} replicas, but a broker can have at most {max} "
                    + "(max.replicas.per.broker). Use fewer partitions or more brokers, or raise the limit.");
        return null;
    }

    /// <summary>Returns how many replicas each broker will store after the given partitions are added.</summary>
    public static ImmutableSortedDictionary<BrokerId, int> LoadAfter(ImmutableSortedDictionary<BrokerId, int> before,
        IEnumerable<ImmutableArray<BrokerId>> partitions)
    {
        var load = before.ToBuilder();
        foreach (var replicas in partitions)
            foreach (var broker in replicas) load[broker] = load.GetValueOrDefault(broker) + 1;
        return load.ToImmutable();
    }

    private static int Digits(int number)
    {
        var digits = 1;
        while ((number /= 10) != 0) digits++;
        return digits;
    }

    private static TopicResult? RefuseNumbers(NewTopic topic, int brokers, ControllerSettings settings)
    {
        if (topic.Partitions is 0 or < -1)
            return new(topic.Name, ErrorCode.InvalidPartitions,
                "The number of partitions must be at least 1, or -1 for the default.");
        if (topic.ReplicationFactor is 0 or < -1)
            return new(topic.Name, ErrorCode.InvalidReplicationFactor,
                "The replication factor must be at least 1, or -1 for the default.");
        var factor = ReplicationFactor(topic, settings, brokers);
        if (factor <= brokers) return null;
        return new(topic.Name, ErrorCode.InvalidReplicationFactor,
            $"Replication factor {factor} is larger than the number of brokers, {brokers}.");
    }

    private static TopicResult? RefuseAssignment(NewTopic topic)
    {
        if (topic.Partitions != -1 || topic.ReplicationFactor != -1)
            return new(topic.Name, ErrorCode.InvalidRequest,
                "Give either an assignment, or the numbers of partitions and replicas, but not both.");
        if (topic.Assignment.Keys.First() != 0 || topic.Assignment.Keys.Last() != topic.Assignment.Count - 1)
            return new(topic.Name, ErrorCode.InvalidReplicaAssignment,
                "The partition numbers of the assignment must start at 0 and have no gaps.");
        return RefuseReplicas(topic.Name, topic.Assignment.Values, topic.Assignment[0].Length);
    }

    internal static TopicResult? RefuseReplicas(
        string topic, IEnumerable<ImmutableArray<BrokerId>> partitions, int count)
    {
        foreach (var replicas in partitions)
        {
            if (replicas.IsEmpty || replicas.Distinct().Count() != replicas.Length || replicas.Any(r => r.Value < 0))
                return new(topic, ErrorCode.InvalidReplicaAssignment,
                    $"[{string.Join(',', replicas)}] isn't a valid list of replicas. "
                    + $"List at least one broker, and no broker twice.");
            if (replicas.Length != count)
                return new(topic, ErrorCode.InvalidReplicaAssignment,
                    "All partitions must have the same number of replicas.");
        }
        return null;
    }

    private static TopicResult? RefuseSettings(NewTopic topic)
    {
        foreach (var (key, value) in topic.Settings)
        {
            if (TopicConfigs.Refuse(key, value) is { } wrong) return new(topic.Name, ErrorCode.InvalidConfig, wrong);
        }
        return TopicConfigs.RefuseTogether(topic.Settings.GetValueOrDefault) is { } conflict
            ? new(topic.Name, ErrorCode.InvalidConfig, conflict)
            : null;
    }

    /// <summary>Returns the reason why a topic can't get more partitions, or null if the partitions can be
    /// added.</summary>
    /// <remarks>One request can't create more partitions than one topic may have. The parameter
    /// <paramref name="before"/> counts the partitions that the request creates for earlier topics.
    /// Despite its name, <paramref name="live"/> includes brokers that are down but may get replicas.</remarks>
    public static TopicResult? Refuse(NewPartitions asked, TopicView? topic, IEnumerable<BrokerId> live,
        ControllerSettings settings, int before = 0)
    {
        if (topic?.Assignment is not { Partitions: [{ IsEmpty: false }, ..] current } || topic.Deleting)
            return new(asked.Name, ErrorCode.UnknownTopicOrPartition, $"Topic '{asked.Name}' doesn't exist.");
        if (asked.Count <= current.Length)
            return new(asked.Name, ErrorCode.InvalidPartitions,
                $"Topic '{asked.Name}' already has {current.Length} partitions, and their number can only grow.");
        if (RefuseTooMany(asked.Name, asked.Count, asked.Count - current.Length, before, settings) is { } tooMany)
            return tooMany;
        if (asked.Assignment.IsEmpty)
        {
            if (current[0].Length <= live.Count()) return null;
            return new(asked.Name, ErrorCode.InvalidReplicationFactor,
                $"Replication factor {current[0].Length} is larger than the number of brokers, {live.Count()}.");
        }
        if (asked.Assignment.Length != asked.Count - current.Length)
            return new(asked.Name, ErrorCode.InvalidReplicaAssignment,
                $"The topic gets {asked.Count - current.Length} new partitions, "
                + $"but the assignment lists {asked.Assignment.Length}.");
        return RefuseReplicas(asked.Name, asked.Assignment, current[0].Length)
            ?? RefuseUnknown(asked.Name, asked.Assignment, BrokerSet.Of(live));
    }

    internal static TopicResult? RefuseUnknown(
        string topic, IEnumerable<ImmutableArray<BrokerId>> partitions, BrokerSet known) =>
        partitions.SelectMany(replicas => replicas).Where(broker => !known.Contains(broker))
            .Select(broker => new TopicResult(topic, ErrorCode.InvalidReplicaAssignment,
                $"Broker {broker} has never registered. Start it first, or choose among the brokers {known}."))
            .FirstOrDefault();

    /// <summary>Returns which brokers will store each partition of a new topic.</summary>
    public static TopicAssignment AssignmentOf(NewTopic topic, IEnumerable<BrokerId> live, ControllerSettings settings)
    {
        if (!topic.Assignment.IsEmpty) return new([.. topic.Assignment.Values]);
        return new(ReplicaPlacement.Of(
            [.. live], Partitions(topic, settings), ReplicationFactor(topic, settings, live.Count()), topic.Spread));
    }

    /// <summary>Returns which brokers store each partition after a topic gets more partitions. The existing partitions
    /// keep their replicas.</summary>
    public static TopicAssignment AssignmentOf(NewPartitions asked, TopicAssignment current, IEnumerable<BrokerId> live)
    {
        var added = asked.Assignment.IsEmpty
            ? ReplicaPlacement.OfAdded([.. live], current.Partitions, asked.Count)
            : asked.Assignment;
        return new([.. current.Partitions, .. added]);
    }

    internal static int Partitions(NewTopic topic, ControllerSettings settings)
    {
        if (!topic.Assignment.IsEmpty) return topic.Assignment.Count;
        return topic.Partitions == -1 ? settings.DefaultPartitions : topic.Partitions;
    }

    internal static int ReplicationFactor(NewTopic topic, ControllerSettings settings, int brokers) =>
        topic.ReplicationFactor == -1
            ? ReplicaCounts.Factor(settings.DefaultReplicationFactor, brokers)
            : topic.ReplicationFactor;
}
