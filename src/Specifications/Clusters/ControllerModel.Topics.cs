using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how the controller discovers and deletes topics.</summary>
internal sealed partial class ControllerModel
{
    /// <summary>A special value that Kafka sends in place of a leader's broker id. It means that the partition is being
    /// deleted.</summary>
    private static readonly BrokerId LeaderOfDeleted = new(-2);

    private static readonly Requirement Removal = new("CTRL-DELETE-2",
        "the controller removes a topic's znodes as soon as all logs are deleted and all brokers have been informed");
    private static readonly Requirement ImpossibleDeletions = new("CTRL-DELETE",
        "the controller discards a request to delete a topic if the topic is unknown or deletions are disabled");

    private ImmutableSortedDictionary<string, KnownTopic> _topics =
        ImmutableSortedDictionary.Create<string, KnownTopic>(StringComparer.Ordinal);
    private ImmutableArray<string> _deletionRequests = [];

    private IEnumerable<KnownPartition> PartitionsOf(string topic) => _partitions.Where(p => p.Id.Topic == topic);

    private bool IsDeleting(KnownPartition p) => _topics[p.Id.Topic].IsDeleting;

    private void LearnTopicNames(ImmutableArray<string> names)
    {
        foreach (var name in _topics.Keys.Except(names)) ForgetTopic(name);
        foreach (var name in names) LearnTopicName(name);
    }

    private void LearnTopicName(string name)
    {
        if (_topics.ContainsKey(name)) return;
        _topics = _topics.Add(name, new());
        RequireWatchedRead(Znodes.Topic(name), Znodes.Settings(name));
    }

    private void LearnAssignment(string name, MetadataNode? node)
    {
        if (node?.Value is not TopicAssignment assignment)
        {
            ForgetTopic(name);
            return;
        }
        _topics = _topics.SetItem(name, _topics[name] with { Znode = node });
        foreach (var (number, replicas) in assignment.Partitions.Index().Skip(PartitionsOf(name).Count()))
        {
            _partitions = [.. _partitions.Add(new(new(name, number), replicas)).OrderBy(p => p.Id)];
            RequireRead(Znodes.State(new(name, number)));
        }
        if (_topics[name].IsDeleting) BeginDeletion(name);
    }

    private void RequireDeletions()
    {
        foreach (var name in _deletionRequests)
        {
            if (!settings.DeleteTopics || !_topics.TryGetValue(name, out var topic))
            {
                _deletionRequests = _deletionRequests.Remove(name);
                RequireWrite(ImpossibleDeletions, Znodes.Remove(Znodes.Deletion(name)));
            }
            else if (topic.IsDeleting) RequireRemovalIfDeleted(name);
            else if (topic.Znode is not null && !PartitionsOf(name).Any(p => p.NeedsRead)) BeginDeletion(name);
        }
    }

    private void BeginDeletion(string name)
    {
        _topics = _topics.SetItem(name, _topics[name] with { IsDeleting = true });
        foreach (var p in PartitionsOf(name))
        {
            Update(p with { MustDelete = [.. p.Replicas] });
            AnnounceDeletion(p);
            foreach (var replica in p.Replicas) QueueStop(replica, p, delete: true);
        }
    }

    private void AnnounceDeletion(KnownPartition p)
    {
        var deleted = new PartitionState(LeaderOfDeleted, p.LeaderEpoch, [], [], _epoch, p.State?.Version ?? 0);
        QueueForAll(new(UpdateKind.Metadata, p.Order() with { State = deleted }));
    }

    private void RequireRemovalIfDeleted(string name)
    {
        if (!PartitionsOf(name).All(p => p is { MustDelete: [], Writing: null })) return;
        if (_brokers.Any(broker => broker.LacksUpdateOf(name))) return;
        MetadataKey[] znodes = [Znodes.Topic(name), Znodes.Settings(name), Znodes.Deletion(name)];
        if (!_unanswered.Concat(_topicWrites).Any(request => request.RemovedTopic == name))
            RequireRemoval(name, znodes.Select(Znodes.Remove));
    }

    private void RequireRemoval(string name, IEnumerable<MetadataOperation> removals) =>
        _topicWrites = _topicWrites.Add(new(RequireWrite(Removal, removals), RemovedTopic: name));

    private void LearnResultOfRemoval(string name, ImmutableArray<MetadataOperation> tried, MetadataOperation? failed)
    {
        var remaining = failed is null ? [] : tried.Remove(failed);
        if (remaining.IsEmpty)
        {
            _deletionRequests = _deletionRequests.Remove(name);
            ForgetTopic(name);
        }
        else RequireRemoval(name, remaining);
    }

    private void ForgetTopic(string name)
    {
        foreach (var p in PartitionsOf(name).Where(p => IsActive && !IsDeleting(p))) AnnounceDeletion(p);
        _partitions = _partitions.RemoveAll(p => p.Id.Topic == name);
        _topics = _topics.Remove(name);
    }
}
