using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using WireError = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Translates the requests that create, grow and delete topics.</summary>
public sealed partial class ControllerHost
{
    private const int RegistrationPolls = 200, RegistrationPollMs = 10;

    /// <summary>Reads from the ensemble which brokers are registered.</summary>
    internal Func<Task<int[]>>? ReadRegistered { get; init; }

    /// <summary>Passes a CreateTopics request to the controller's state machine, which validates it. Returns the
    /// response for the client.</summary>
    public async Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request)
    {
        await AwaitRegistrationsAsync([.. request.Topics.SelectMany(t => t.Assignments).SelectMany(a => a.BrokerIds)])
            .ConfigureAwait(false);
        var answer = (AnswerTopics)await Call(
            call => new CreateTopics(
                call, [.. request.Topics.Select(NewTopic)], request.TimeoutMs, request.ValidateOnly),
            call => new AnswerTopics(call, NotController(request.Topics.Select(t => t.Name)))).ConfigureAwait(false);
        var state = await ActiveStateAsync().ConfigureAwait(false) ?? ControllerState.Initial;
        var asked = request.Topics.ToLookup(t => t.Name);
        return new() { Topics = [.. answer.Topics.Select(t => ResultOf(t, asked[t.Topic].First(), state))] };
    }

    /// <summary>A client that has just started a broker can be faster than the controller's watch.</summary>
    private async Task AwaitRegistrationsAsync(HashSet<int> named)
    {
        if (ReadRegistered is null || !await IsAnyUnseenAsync().ConfigureAwait(false)) return;
        named.IntersectWith(await ReadRegistered().ConfigureAwait(false));
        for (var poll = 0; poll < RegistrationPolls && await IsAnyUnseenAsync().ConfigureAwait(false); poll++)
            await _clock.Delay(RegistrationPollMs, default).ConfigureAwait(false);

        async Task<bool> IsAnyUnseenAsync() => named.Count > 0
            && await ActiveStateAsync().ConfigureAwait(false) is { } s
            && !named.All(id => s.Brokers.ContainsKey(new(id)));
    }

    private CreatableTopicResult ResultOf(TopicResult result, CreatableTopic asked, ControllerState state)
    {
        if (result.Error != ControlError.None)
            return new() { Name = result.Topic, Error = (WireError)result.Error, ErrorMessage = result.Message };
        var (partitions, replicas) = asked.Assignments is [var first, ..] lists
            ? (lists.DistinctBy(a => a.Index).Count(), first.BrokerIds.Length)
            : (asked.PartitionCount, asked.ReplicationFactor);
        var topic = state.Topics.GetValueOrDefault(result.Topic);
        if (replicas == -1)
            replicas = topic?.Assignment?.Partitions is [var placed, ..] ? placed.Length
                : ReplicaCounts.Factor(_settings.DefaultReplicationFactor, state.Placeable.Count);
        return new()
        {
            Name = result.Topic,
            TopicId = topic?.Id.ToGuid() ?? Guid.Empty,
            PartitionCount = partitions == -1 ? _settings.DefaultPartitions : partitions,
            ReplicationFactor = (short)replicas,
        };
    }

    /// <summary>Deletes topics by name or by id. The controller checks each id again, so that the request can't delete
    /// a later topic with the same name.</summary>
    public async Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request)
    {
        DeletableTopic[] asked = [.. request.Names.Select(n => new DeletableTopic { Name = n }), .. request.Topics];
        var state = await ActiveStateAsync().ConfigureAwait(false);
        var nameOf = (state?.Topics ?? ControllerState.Initial.Topics).ToLookup(t => t.Value.Id.ToGuid(), t => t.Key);
        List<DeletableTopicResult> refused = [];
        List<string> names = [];
        var ids = ImmutableSortedDictionary.CreateBuilder<string, TopicUuid>(StringComparer.Ordinal);
        foreach (var (topic, times) in asked.GroupBy(t => (t.Name, t.TopicId), (_, all) => (all.First(), all.Count())))
        {
            if (topic.Name is null == (topic.TopicId == Guid.Empty))
                Refuse(topic, WireError.InvalidRequest, "Name a topic either by its name or by its id.");
            else if (times > 1) Refuse(topic, WireError.InvalidRequest, "Name each topic only once.");
            else if ((topic.Name ?? nameOf[topic.TopicId].FirstOrDefault()) is { } name)
            {
                names.Add(name);
                if (topic.Name is null) ids[name] = topic.TopicId.ToTopicUuid();
            }
            else if (state is null) Refuse(topic, WireError.NotController, NotControllerText);
            else Refuse(topic, WireError.UnknownTopicId, $"No topic has the id {topic.TopicId.ToTopicUuid()}.");
        }
        var answer = (AnswerTopics)await Call(
            call => new DeleteTopics(call, [.. names], request.TimeoutMs) { Ids = ids.ToImmutable() },
            call => new AnswerTopics(call, NotController(names))).ConfigureAwait(false);
        var results = answer.Topics.Select(t => new DeletableTopicResult
        {
            Name = t.Topic,
            TopicId = (ids.TryGetValue(t.Topic, out var id) ? id : state?.Topics.GetValueOrDefault(t.Topic)?.Id)
                ?.ToGuid() ?? Guid.Empty,
            Error = (WireError)t.Error,
            ErrorMessage = t.Message,
        });
        return new() { Topics = [.. results, .. refused] };

        void Refuse(DeletableTopic topic, WireError error, string why) =>
            refused.Add(new() { Name = topic.Name!, TopicId = topic.TopicId, Error = error, ErrorMessage = why });
    }

    public async Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request)
    {
        var assignments = request.Topics.SelectMany(t => t.Assignments ?? []);
        await AwaitRegistrationsAsync([.. assignments.SelectMany(a => a.BrokerIds)]).ConfigureAwait(false);
        // To the controller, an empty assignment is none.
        var isEmpty = request.Topics.ToLookup(t => t.Assignments is []);
        var answer = (AnswerTopics)await Call(
            call => new CreatePartitions(
                call, [.. isEmpty[false].Select(NewPartitions)], request.TimeoutMs, request.ValidateOnly),
            call => new AnswerTopics(call, NotController(isEmpty[false].Select(t => t.Name)))).ConfigureAwait(false);
        var refused = isEmpty[true].Select(t => new TopicResult(t.Name, ControlError.InvalidReplicaAssignment,
            "The assignment is empty. List the replicas of each new partition, or give no assignment."));
        var results = answer.Topics.Concat(refused).Select(t =>
            new CreatePartitionsResult { Name = t.Topic, Error = (WireError)t.Error, ErrorMessage = t.Message });
        return new() { Results = [.. results] };
    }

    private NewTopic NewTopic(CreatableTopic topic) => new(
        topic.Name, topic.PartitionCount, topic.ReplicationFactor,
        topic.Assignments.DistinctBy(a => a.Index).ToImmutableSortedDictionary(a => a.Index, a => Brokers(a.BrokerIds)),
        topic.Configs.DistinctBy(c => c.Name)
            .ToImmutableSortedDictionary(c => c.Name, c => c.Value, StringComparer.Ordinal),
        _nextSpread());

    private static NewPartitions NewPartitions(CreatePartitionsTopic topic) =>
        new(topic.Name, topic.Count, [.. (topic.Assignments ?? []).Select(a => Brokers(a.BrokerIds))]);

    private static ImmutableArray<BrokerId> Brokers(int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static ImmutableArray<TopicResult> NotController(IEnumerable<string> topics) =>
        [.. topics.Select(t => new TopicResult(t, ControlError.NotController, NotControllerText))];
}
