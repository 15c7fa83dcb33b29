using Reference.Broker.Settings;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Answers DescribeTopicPartitions from the broker's metadata, which has no eligible leader replicas.
/// </summary>
/// <param name="view">The cluster as the client's listener shows it.</param>
/// <param name="maxPartitions">The size of the largest page.</param>
internal sealed class PartitionPages(ClusterView view, int maxPartitions)
{
    /// <summary>Whether the client may describe a topic. Unauthorized topics don't count towards the page size, and
    /// never appear in a cursor.</summary>
    public Func<string, bool> MaySee { get; init; } = _ => true;

    public Func<string, int> OperationsOn { get; init; } = _ => MetadataAnswer.AllOnTopic;

    public DescribeTopicPartitionsResponse Describe(DescribeTopicPartitionsRequest request)
    {
        string[] named = [.. request.Topics.Select(t => t.Name).Distinct().Order(StringComparer.Ordinal)];
        if (request.Cursor is { } given && (given.Index < 0 || (named.Length > 0 && !named.Contains(given.Topic))))
            return new() { Topics = [.. named.Select(name => Refused(name, ErrorCode.InvalidRequest))] };

        var start = request.Cursor ?? new();
        var hidden = named.Where(IsAhead).Where(name => !MaySee(name)).ToHashSet();
        var shown = named.Length > 0
            ? named.Where(IsAhead).Except(hidden)
            : view.Topics.Keys.Where(IsAhead).Where(MaySee);
        var page = PageOf(shown, start, Math.Clamp(request.PartitionLimit, 1, maxPartitions));
        page.Topics = [.. page.Topics, .. hidden.Select(name => Refused(name, ErrorCode.TopicAuthorizationFailed))];
        return page;

        bool IsAhead(string topic) => string.CompareOrdinal(topic, start.Topic) >= 0;
    }

    private DescribeTopicPartitionsResponse PageOf(IEnumerable<string> names, PartitionCursor start, int room)
    {
        List<PagedTopic> topics = [];
        foreach (var name in names)
        {
            if (room == 0) return new() { Topics = [.. topics], NextCursor = new() { Topic = name } };
            var first = name == start.Topic ? start.Index : 0;
            var rest = view.Topics.GetValueOrDefault(name)?.Values.Where(p => p.Index >= first).ToList() ?? [];
            topics.Add(Described(name, rest.Take(room)));
            if (rest.Count > room)
                return new() { Topics = [.. topics], NextCursor = new() { Topic = name, Index = rest[room].Index } };
            room -= rest.Count;
        }
        return new() { Topics = [.. topics] };
    }

    private PagedTopic Described(string name, IEnumerable<PartitionView> partitions) => new()
    {
        Error = view.Topics.ContainsKey(name) ? ErrorCode.None
            : MetadataAnswer.IsTopicName(name) ? ErrorCode.UnknownTopicOrPartition
            : ErrorCode.InvalidTopicException,
        Name = name,
        TopicId = view.IdOf(name),
        IsInternal = InternalTopics.Contains(name),
        AuthorizedOperations = OperationsOn(name),
        Partitions = [.. partitions.Select(p => new PagedPartition
        {
            Index = p.Index,
            LeaderId = view.Brokers.ContainsKey(p.Leader) ? p.Leader : -1,
            LeaderEpoch = p.LeaderEpoch,
            Replicas = p.Replicas,
            Isr = p.Isr,
            OfflineReplicas = [.. p.Replicas.Where(replica => !view.Brokers.ContainsKey(replica))],
        })],
    };

    private static PagedTopic Refused(string name, ErrorCode error) => new() { Name = name, Error = error };
}
