using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using WireError = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Translates the requests that move partitions and elect leaders.</summary>
public sealed partial class ControllerHost
{
    private const sbyte PreferredElection = 0, UncleanElection = 1;

    internal async Task<AlterPartitionReassignmentsResponse> MovePartitionsAsync(
        AlterPartitionReassignmentsRequest request)
    {
        ImmutableArray<PartitionTarget> targets = [.. request.Topics.SelectMany(t => t.Partitions.Select(p =>
            new PartitionTarget(new(t.Name, p.Index), Brokers(p.Replicas ?? []), Cancels: p.Replicas is null)))];
        var answer = (AnswerPartitions)await Call(
            call => request.AllowReplicationFactorChange
                ? new MovePartitions(call, targets, request.TimeoutMs)
                : new MoveKeepingFactor(new(call, targets, request.TimeoutMs)),
            call => Refusal(call, targets.Select(t => t.Partition))).ConfigureAwait(false);
        return new()
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            Error = (WireError)answer.Error,
            ErrorMessage = answer.Error == ControlError.NotController ? NotControllerText : null,
            Topics = ByTopic(answer.Partitions),
        };
    }

    internal async Task<ListPartitionReassignmentsResponse> ListMovesAsync(ListPartitionReassignmentsRequest request)
    {
        if (await ActiveStateAsync().ConfigureAwait(false) is not { } state)
            return new() { Error = WireError.NotController, ErrorMessage = NotControllerText };
        var asked = request.Topics is null ? null : PartitionsIn(request.Topics).ToHashSet();
        var moving = from topic in asked?.Select(id => id.Topic).Distinct() ?? state.Topics.Keys
                     let assignment = state.Topics.GetValueOrDefault(topic)?.Assignment
                     where assignment is not null
                     from move in assignment.Moves
                     where asked?.Contains(new(topic, move.Key)) ?? true
                     let replicas = assignment.Partitions[move.Key]
                     group new MovingPartition
                     {
                         Index = move.Key,
                         Replicas = [.. replicas.Select(b => b.Value)],
                         AddingReplicas = [.. move.Value.Adding.Select(b => b.Value)],
                         RemovingReplicas = [.. replicas.Except(move.Value.Target).Select(b => b.Value)],
                     } by topic;
        return new() { Topics = [.. moving.Select(t => new MovingTopic { Name = t.Key, Partitions = [.. t] })] };
    }

    internal async Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request)
    {
        var (partitions, isUnclean) = (PartitionsIn(request.Topics ?? []), request.ElectionType == UncleanElection);
        if (!isUnclean && request.ElectionType != PreferredElection)
            return new()
            {
                Error = WireError.InvalidRequest,
                Topics = ByTopic(partitions.Select(p => new PartitionOutcome(
                    p, ControlError.InvalidRequest, "The election type must be 0 (preferred) or 1 (unclean)."))),
            };
        var answer = (AnswerPartitions)await Call(
            call => new HoldElections(call, partitions, All: request.Topics is null, isUnclean, request.TimeoutMs),
            call => Refusal(call, partitions)).ConfigureAwait(false);
        return new() { Error = (WireError)answer.Error, Topics = ByTopic(answer.Partitions) };
    }

    private static ImmutableArray<PartitionId> PartitionsIn(TopicPartitions[] topics) =>
        [.. topics.SelectMany(t => t.Partitions.Select(p => new PartitionId(t.Name, p)))];

    private static AnswerPartitions Refusal(CallId call, IEnumerable<PartitionId> partitions) => new(call,
        ControlError.NotController, [.. partitions.Select(p => new PartitionOutcome(p, ControlError.NotController))]);

    private static ExplainedTopicErrors[] ByTopic(IEnumerable<PartitionOutcome> outcomes) =>
    [
        .. outcomes.GroupBy(o => o.Partition.Topic).Select(topic => new ExplainedTopicErrors
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(o => new ExplainedPartitionResult
            {
                Index = o.Partition.Partition,
                Error = (WireError)o.Error,
                ErrorMessage = o.Message,
            })],
        }),
    ];
}
