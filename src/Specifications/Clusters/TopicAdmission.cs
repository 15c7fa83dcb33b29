using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how the controller validates a request for new topics or partitions. Also specifies which brokers
/// store the new partitions (CTRL-TOPIC, CTRL-SPREAD-1).</summary>
internal sealed class TopicAdmission(ControllerSettings settings, ImmutableArray<BrokerId> brokers)
{
    /// <summary>The value that a client sends to ask for the default number of partitions or replicas.</summary>
    public const int Unspecified = -1;

    public const int MaxNameLength = 249;

    private const string NameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    /// <summary>The names of the existing topics.</summary>
    public List<string> Names { get; init; } = [];

    /// <summary>The replica assignments of all partitions in the cluster, including new partitions that have been
    /// approved but not yet created.</summary>
    public List<ImmutableArray<BrokerId>> Partitions { get; init; } = [];

    /// <summary>The number of new partitions approved so far for the current client request, across all its
    /// topics.</summary>
    public long Admitted { get; set; }

    public ErrorCode Create(NewTopic topic, out TopicAssignment assignment)
    {
        var count = !topic.Assignment.IsEmpty ? topic.Assignment.Count
            : topic.Partitions == Unspecified ? settings.DefaultPartitions : topic.Partitions;
        var size = topic.ReplicationFactor == Unspecified ? settings.DefaultReplicationFactor : topic.ReplicationFactor;
        assignment = new([.. topic.Assignment.Values]);

        if (!IsLegal(topic.Name)) return ErrorCode.InvalidTopic;
        if (Admitted + count > settings.MaxPartitions) return ErrorCode.InvalidPartitions;
        if (Names.Find(name => MetricName(name) == MetricName(topic.Name)) is { } taken)
            return taken == topic.Name ? ErrorCode.TopicAlreadyExists : ErrorCode.InvalidTopic;
        if (count < 1) return ErrorCode.InvalidPartitions;
        if (ErrorInReplicas(topic, size) is { } error) return error;
        if (!topic.Settings.All(s => TopicSettingRules.Allows(s.Key, s.Value))) return ErrorCode.InvalidConfig;

        if (topic.Assignment.IsEmpty) assignment = new([.. RoundRobin(0, count, size, topic.Spread)]);
        return Admit(assignment.Partitions);
    }

    public ErrorCode Grow(NewPartitions growth, TopicAssignment before, out TopicAssignment after)
    {
        after = before;
        if (before.Partitions is not [[var firstBroker, ..] first, ..] old) return ErrorCode.UnknownTopicOrPartition;
        var (count, added) = ((long)growth.Count - old.Length, growth.Assignment);
        if (count < 1 || Math.Max(growth.Count, Admitted + count) > settings.MaxPartitions)
            return ErrorCode.InvalidPartitions;
        if (added.IsEmpty && first.Length > brokers.Length) return ErrorCode.InvalidReplicationFactor;

        var start = brokers.Contains(firstBroker) ? brokers.IndexOf(firstBroker) : 0;
        if (added.IsEmpty) added = [.. RoundRobin(old.Length, growth.Count, first.Length, new(start, start))];
        if (added.Length != count || !added.All(r => AreReplicas(r, first.Length) && r.All(brokers.Contains)))
            return ErrorCode.InvalidReplicaAssignment;

        after = new([.. old, .. added]);
        return Admit(added);
    }

    /// <summary>Returns the name under which a topic appears in Kafka's metrics.</summary>
    public static string MetricName(string topic) => topic.Replace('.', '_');

    private static bool IsLegal(string name) =>
        name is not ("" or "." or "..") && name.Length <= MaxNameLength && name.All(NameCharacters.Contains);

    private ErrorCode? ErrorInReplicas(NewTopic topic, int size)
    {
        var chosen = topic.Assignment;
        if (chosen.IsEmpty) return size >= 1 && size <= brokers.Length ? null : ErrorCode.InvalidReplicationFactor;
        if (topic is not { Partitions: Unspecified, ReplicationFactor: Unspecified }) return ErrorCode.InvalidRequest;
        var isValid = chosen.Keys.SequenceEqual(Enumerable.Range(0, chosen.Count))
            && chosen.Values.All(replicas => AreReplicas(replicas, chosen[0].Length));
        return isValid ? null : ErrorCode.InvalidReplicaAssignment;
    }

    private static bool AreReplicas(ImmutableArray<BrokerId> ids, int size) =>
        size > 0 && ids.Length == size && ids.Where(id => id.Value >= 0).Distinct().Count() == size;

    private ErrorCode Admit(ImmutableArray<ImmutableArray<BrokerId>> added)
    {
        var chosen = added.SelectMany(replicas => replicas).ToHashSet();
        var loads = Partitions.Concat(added).SelectMany(replicas => replicas).Where(chosen.Contains).CountBy(id => id);
        if (loads.Any(load => load.Value > settings.MaxReplicasPerBroker)) return ErrorCode.InvalidPartitions;
        Partitions.AddRange(added);
        Admitted += added.Length;
        return ErrorCode.None;
    }

    /// <summary>Assigns the replicas of new partitions to brokers in round-robin order. For example, take three brokers
    /// A, B and C, and six partitions with two replicas each. One possible result is AB, BC, CA, AC, BA, CB.</summary>
    private IEnumerable<ImmutableArray<BrokerId>> RoundRobin(int from, int to, int size, Spread spread)
    {
        for (var number = from; number < to; number++)
        {
            var passes = Enumerable.Range(from, number - from + 1).Count(n => n > 0 && n % brokers.Length == 0);
            var ring = Rotate(brokers, (long)spread.Start + number);
            yield return [ring[0], .. Rotate(ring[1..], spread.Shift % brokers.Length + passes).Take(size - 1)];
        }
    }

    private static ImmutableArray<BrokerId> Rotate(ImmutableArray<BrokerId> ring, long steps) =>
        [.. ring.Select((_, index) => ring[(int)((index + steps) % ring.Length)])];
}
