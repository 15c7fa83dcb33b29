using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using WireError = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Handles AlterPartition and AllocateProducerIds, which only Apache Kafka brokers send.</summary>
public sealed partial class ControllerHost
{
    private const short FirstAlterationById = 2;

    /// <summary>
    /// Resolves topic ids to names, and passes the request to the controller. The controller rechecks the ids, so the
    /// request can't hit a recreated topic with the same name.
    /// </summary>
    internal async Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request, short version)
    {
        if (await ActiveStateAsync().ConfigureAwait(false) is not { } state)
            return new() { Error = WireError.NotController };

        var usesIds = version >= FirstAlterationById;
        var nameOf = state.Topics.ToLookup(t => t.Value.Id.ToGuid(), t => t.Key);
        var proposals = from topic in request.Topics
                        let name = usesIds ? nameOf[topic.TopicId].FirstOrDefault("") : topic.Name
                        from partition in topic.Partitions
                        select ProposalOf(name, topic.TopicId, partition);
        var answer = (AnswerIsrs)await Call(
            call => new AlterIsrs(call, new(request.BrokerId), new(request.BrokerEpoch), [.. proposals]),
            call => new AnswerIsrs(call, ControlError.NotController, [])).ConfigureAwait(false);
        if (answer.Error != ControlError.None) return new() { Error = (WireError)answer.Error };

        var outcomes = new Queue<IsrOutcome>(answer.Outcomes);
        var results = request.Topics.Select(topic => new AlteredTopicResult
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(p => ResultOf(p.Index, outcomes.Dequeue(), usesIds))],
        });
        return new() { Topics = [.. results] };
    }

    internal async Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request)
    {
        var answer = (AnswerProducerIds)await Call(
            call => new AllocateProducerIds(call, new(request.BrokerId), new(request.BrokerEpoch)),
            call => new AnswerProducerIds(call, ControlError.NotController)).ConfigureAwait(false);
        return new() { Error = (WireError)answer.Error, First = answer.First, Count = answer.Count };
    }

    private static IsrProposal ProposalOf(string topic, Guid id, AlteredPartition asked)
    {
        var members = asked.Isr.Select(broker => new IsrMember(new(broker), BrokerEpoch.Unknown))
            .Concat(asked.IsrWithEpochs.Select(one => new IsrMember(new(one.ReplicaId), new(one.BrokerEpoch))));
        return new(new(topic, asked.Index), new(asked.LeaderEpoch), asked.PartitionEpoch, [.. members])
        {
            TopicId = id.ToTopicUuid(),
            IsRecovering = asked.LeaderRecoveryState != 0,
        };
    }

    /// <summary>
    /// Converts one partition's result. Versions without topic ids don't know INELIGIBLE_REPLICA, so they get
    /// OPERATION_NOT_ATTEMPTED instead.
    /// </summary>
    private static AlteredPartitionResult ResultOf(int index, IsrOutcome outcome, bool usesIds) => outcome switch
    {
        { State: { } stored } => new()
        {
            Index = index,
            Leader = stored.Leader.Value,
            LeaderEpoch = stored.LeaderEpoch.Value,
            Isr = [.. stored.Isr.Select(broker => broker.Value)],
            PartitionEpoch = stored.Version,
        },
        { Error: ControlError.IneligibleReplica } when !usesIds =>
            new() { Index = index, Error = WireError.OperationNotAttempted },
        _ => new() { Index = index, Error = (WireError)outcome.Error },
    };
}
