using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Conformance.Kafka;

/// <summary>This part plays the members of the consumer protocol (KIP-848). They ask for the assignor <c>range</c>,
/// whose result follows from their ids.</summary>
internal sealed partial class KafkaConversation
{
    private const sbyte GroupResource = 32;

    private bool _assignsAtOnce;

    private async Task ActAsConsumerAsync()
    {
        var (version, member) = (Version(Apis.ConsumerGroupHeartbeat), MemberAt(3 + Below(HasTrait(9, 3) ? 3 : 2)));
        var coordinator = await GroupAsync();
        await TopicAsync("a");
        if (!_assignsAtOnce) await SetAssignmentIntervalAsync("0");
        if (OneIn(20))
        {
            await (OneIn(2) ? LeaveAsync(member) : AddPartitionsAsync());
            return;
        }
        if (OneIn(20)) member.Restart();
        if (member.Id == "") LearnMember(member.Id = NextClient());
        var (claim, changesTopics) = (ClaimOf(member), OneIn(8));
        if (changesTopics) member.Topics = Any<string[]>(["a"], ["a", "b"], ["b"], ["a", "missing"], []);
        if (member.Topics.Contains("b")) await TopicAsync("b");
        var request = HeartbeatOf(member, claim, OneIn(7) ? Any(-1, -1, -2, 0) : Math.Max(0, claim.Epoch), changesTopics);
        await RepeatablyAsync(async () =>
        {
            var answer = await AskAsync(coordinator, Apis.ConsumerGroupHeartbeat, request, version);
            Heed(member, claim, answer.Error);
            if (answer.Error == ErrorCode.None && request.MemberEpoch < 0) EndIfLeaderIsOpen(_classicJoins);
            if (answer.Error != ErrorCode.None || claim.Id != member.Id) return;
            member.Epoch = answer.MemberEpoch;
            if (answer.Assignment is { } assigned)
                member.Owned = [.. from one in assigned.TopicPartitions
                                   join topic in _topics.Values on one.TopicId equals topic.Id
                                   from index in one.Partitions
                                   select new TopicPartition(topic.Name, index)];
            if (answer.MemberEpoch < 0) member.Restart();
        });
    }

    private ConsumerGroupHeartbeatRequest HeartbeatOf(Member member, Claim claim, int epoch, bool changesTopics)
    {
        var isFull = OneIn(4) || epoch == 0;
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = claim.Id,
            MemberEpoch = epoch,
            InstanceId = claim.Instance,
            RebalanceTimeoutMs = isFull ? GroupTimeoutMs : -1,
            ServerAssignor = isFull ? "range" : null,
            SubscribedTopicNames = isFull || changesTopics ? [.. member.Topics.Select(name => Run.Prefix + name)] : null,
            TopicPartitions = OneIn(4) && !isFull ? null :
            [
                .. member.Owned.Where(_ => epoch != 0).GroupBy(one => one.Topic, one => one.Partition).Select(owned =>
                    new TopicIdPartitions { TopicId = Named(owned.Key[Run.Prefix.Length..]).Id, Partitions = [.. owned] }),
            ],
        };
        if (OneIn(8))
            Any<Action>(() => request.ServerAssignor = "odd", () => request.InstanceId = "", () => request.RackId = Any("", "r"),
                () => request.RebalanceTimeoutMs = -1, () => request.SubscribedTopicNames = null, () => request.MemberEpoch = -3,
                () => request.SubscribedTopicRegex = Any("(", ""), () => request.TopicPartitions = null,
                () => request.TopicPartitions = [new() { TopicId = Named("a").Id, Partitions = [0, 1, 2] }])();
        return request;
    }

    /// <summary>Kafka 4.3 puts off an assignment that comes within a second of the last, unless the group's settings
    /// say otherwise. A server without that setting refuses it, which does no harm.</summary>
    private async Task SetAssignmentIntervalAsync(string? ms)
    {
        _assignsAtOnce = true;
        if (!Serves(Apis.IncrementalAlterConfigs)) return;
        ChangedConfig interval = new() { Name = "consumer.assignment.interval.ms", Value = ms, Operation = (sbyte)(ms is null ? 1 : 0) };
        await Links.SendAsync(_coordinators[Group], Apis.IncrementalAlterConfigs,
            new() { Resources = [new() { Type = GroupResource, Name = Group, Configs = [interval] }] });
        if (ms is not null) await Task.Delay(Grace, Run.Stop);
    }
}
