using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies what the controller writes when a client creates, extends or deletes topics.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement TopicWrites = new("CTRL-TOPIC",
        "the controller stores each allowed change of a topic in one write");

    private void Accept(CreateTopics request)
    {
        var admission = NewAdmission();
        Accept(request.Call, request.TimeoutMs, request.Topics.Select(topic => topic.Name), name =>
        {
            if (request.Topics.RemoveAll(t => t.Name != name) is not [var topic])
                return new(name, ErrorCode.InvalidRequest);
            var error = admission.Create(topic, out var assignment);
            if (error != ErrorCode.None || request.ValidateOnly) return new(name, error);

            admission.Names.Add(name);
            RequireWriteFor(request.Call, new CreateEntry(Znodes.Topic(name), assignment),
                new CreateEntry(Znodes.Settings(name), new TopicOverrides(topic.Settings!)));
            return new(name, Partitions: assignment.Partitions.Length);
        });
    }

    private void Accept(CreatePartitions request)
    {
        var admission = NewAdmission();
        Accept(request.Call, request.TimeoutMs, request.Topics.Select(topic => topic.Name), name =>
        {
            if (request.Topics.RemoveAll(t => t.Name != name) is not [var growth])
                return new(name, ErrorCode.InvalidRequest);
            if (_topics.GetValueOrDefault(name) is not { IsDeleting: false, Znode: { } znode })
                return new(name, ErrorCode.UnknownTopicOrPartition);
            var error = admission.Grow(growth, (TopicAssignment)znode.Value, out var assignment);
            if (error != ErrorCode.None || request.ValidateOnly) return new(name, error);

            RequireWriteFor(request.Call, new SetEntry(Znodes.Topic(name), assignment, znode.Version));
            return new(name, Partitions: growth.Count);
        });
    }

    private void Accept(DeleteTopics request) => Accept(request.Call, request.TimeoutMs, request.Topics, name =>
    {
        if (!settings.DeleteTopics) return new(name, ErrorCode.TopicDeletionDisabled);
        if (!_topics.ContainsKey(name)) return new(name, ErrorCode.UnknownTopicOrPartition);

        RequireWriteFor(request.Call, new CreateEntry(Znodes.Deletion(name), new EmptyEntry()));
        return new(name, Partitions: 0);
    });

    private TopicAdmission NewAdmission()
    {
        var creations = OperationsInFlight.OfType<CreateEntry>().Where(c => c.Value is TopicAssignment).ToList();
        var planned = creations.SelectMany(creation => ((TopicAssignment)creation.Value).Partitions);
        return new(settings, [.. _brokers.Select(broker => broker.Id)])
        {
            Names = [.. _topics.Keys, .. creations.Select(creation => creation.Key.Name)],
            Partitions = [.. _partitions.Select(p => p.Replicas), .. planned],
        };
    }

    private void RequireWriteFor(CallId client, params IEnumerable<MetadataOperation> operations) =>
        _topicWrites = _topicWrites.Add(new(RequireWrite(TopicWrites, operations), client));

    private void LearnResultForClient(CallId client, ImmutableArray<MetadataOperation> tried, MetadataOperation? failed)
    {
        switch (failed)
        {
            case null when tried[0] is CreateEntry { Value: TopicAssignment } created:
                LearnTopicName(created.Key.Name);
                break;
            case CreateEntry { Value: TopicOverrides values }: // a deleted topic's settings still exist
                RequireWriteFor(client, tried[0], new SetEntry(failed.Key, values, Znodes.AnyVersion));
                break;
            case SetEntry { Value: TopicOverrides values }:
                RequireWriteFor(client, tried[0], new CreateEntry(failed.Key, values));
                break;
            case CreateEntry { Value: TopicAssignment }:
                SetResult(client, part => part.Topic == failed.Key.Name, ErrorCode.TopicAlreadyExists);
                break;
            case SetEntry { Value: TopicAssignment }:
                SetResult(client, part => part.Topic == failed.Key.Name, ErrorCode.InvalidRequest);
                break;
        }
    }
}
