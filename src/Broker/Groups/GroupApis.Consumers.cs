using System.Buffers.Text;
using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Replication.Admission;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>The requests of the consumer protocol (KIP-848).</summary>
public sealed partial class GroupApis
{
    /// <summary>Each change of a member is stored with all its topics.</summary>
    private const int MostLettersOfTopics = 512 * 1024;

    private const string ProtocolIsOff = "The consumer protocol is off in this cluster. Set group.protocol=classic, or "
        + "have an operator run: features upgrade --feature group.version=1";

    private bool ServesConsumers => cluster.Features.LevelOf(Feature.Groups) >= 1;

    internal async Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(ConsumerGroupHeartbeatRequest r, Caller caller)
    {
        if (!ServesConsumers) return new() { Error = ErrorCode.UnsupportedVersion, ErrorMessage = ProtocolIsOff };
        if (r.SubscribedTopicNames?.Sum(name => name.Length + 1L) > MostLettersOfTopics)
            return new() { Error = ErrorCode.InvalidRequest, ErrorMessage = "The list of topics is too long." };

        var id = r is { MemberId: "", MemberEpoch: 0 } && caller.Version == 0
            ? Base64Url.EncodeToString(Guid.NewGuid().ToByteArray())
            : r.MemberId;
        var heartbeat = new ConsumerHeartbeatReceived(Token: 0, r.GroupId, id, r.MemberEpoch, NowMs: 0)
        {
            ClientId = caller.ClientId ?? "",
            ClientHost = caller.Host,
            Instance = r.InstanceId,
            Rack = r.RackId,
            RebalanceTimeoutMs = r.RebalanceTimeoutMs == -1 ? null : r.RebalanceTimeoutMs,
            Topics = r.SubscribedTopicNames is { } names ? ConsumerMember.Sorted(names) : null,
            Regex = r.SubscribedTopicRegex,
            Assignor = r.ServerAssignor,
            Owned = r.TopicPartitions is { } owned ? TopicIdPartitions.SetOf(owned) : null,
        };
        var answer =
            (ConsumerHeartbeatAnswer)await groups.Ask(PartitionOf(r.GroupId), heartbeat, caller).ConfigureAwait(false);
        return new()
        {
            Error = (ErrorCode)answer.Error,
            ErrorMessage = answer.Why,
            MemberId = answer.Member,
            MemberEpoch = answer.Epoch,
            HeartbeatIntervalMs = answer.HeartbeatIntervalMs,
            Assignment = answer.Assigned is { } assigned
                ? new() { TopicPartitions = TopicIdPartitions.Of(assigned) }
                : null,
        };
    }

    internal async Task<ConsumerGroupDescribeResponse> DescribeAsync(ConsumerGroupDescribeRequest r) => new()
    {
        Groups = await r.GroupIds.InChunksAsync(id => DescribeConsumersAsync(id, r.IncludeAuthorizedOperations))
            .ConfigureAwait(false),
    };

    private async Task<DescribedConsumerGroup> DescribeConsumersAsync(string id, bool withOperations)
    {
        if (!ServesConsumers)
            return new() { GroupId = id, Error = ErrorCode.UnsupportedVersion, ErrorMessage = ProtocolIsOff };
        var answer = (DescribeAnswer)await Ask(id, (token, now) => new DescribeRequested(token, id, now))
            .ConfigureAwait(false);
        if (answer.Error != GroupError.None) return new() { GroupId = id, Error = (ErrorCode)answer.Error };
        if (answer.Group?.Kind is not ConsumerGroup g)
            return new()
            {
                GroupId = id,
                Error = ErrorCode.GroupIdNotFound,
                ErrorMessage = $"Group {id} {(answer.Group is null ? "doesn't exist" : "uses the classic protocol")}.",
            };
        return new()
        {
            GroupId = id,
            GroupState = g.State,
            GroupEpoch = g.Epoch,
            AssignmentEpoch = g.AssignmentEpoch,
            AssignorName = ConsumerGroups.AssignorOf(g, settings.Consumers.Protocol),
            AuthorizedOperations = withOperations ? AllOperations : int.MinValue,
            Members = [.. g.Members.Select(member => Describe(g, member.Key, member.Value))],
        };
    }

    private DescribedConsumer Describe(ConsumerGroup g, string id, ConsumerMember member) => new()
    {
        MemberId = id,
        InstanceId = member.Instance,
        RackId = member.Rack,
        MemberEpoch = g.AssignmentOf(id).Epoch,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        SubscribedTopicNames = [.. member.Topics],
        SubscribedTopicRegex = member.Regex ?? "",
        Assignment = Named(g.AssignmentOf(id).Assigned.Keys.Union(g.AssignmentOf(id).Revoking.Keys).Order()),
        TargetAssignment = Named(g.TargetOf(id)),
        MemberType = (sbyte)(member.Classic is null ? 1 : 0),
    };

    /// <summary>Leaves out the topics that have been deleted.</summary>
    private DescribedAssignment Named(IEnumerable<TopicIdPartition> partitions) => new()
    {
        TopicPartitions =
        [
            .. from topic in TopicIdPartitions.Of(partitions)
               let name = cluster.View.NameOf(topic.TopicId)
               where name is not null
               select new AssignedTopic { TopicId = topic.TopicId, TopicName = name, Partitions = topic.Partitions },
        ],
    };
}
