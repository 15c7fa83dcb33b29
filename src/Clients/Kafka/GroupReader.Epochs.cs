using System.Collections.Concurrent;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class sends the heartbeats of the consumer protocol (KIP-848).</summary>
public sealed partial class GroupReader
{
    private readonly string _memberId = "";

    /// <summary>A name stays here, so that a broker with stale metadata costs the member no partition.</summary>
    private readonly ConcurrentDictionary<Guid, string> _topicNames = [];

    /// <summary>Null if the member uses the classic protocol.</summary>
    private Core<EpochConsumerState, ConsumerInput, ConsumerEffect>? _epochCore;

    /// <summary>False from the poll in which the member falls back to the classic protocol.</summary>
    internal bool UsesConsumerProtocol => _epochCore is not null;

    private ConsumerGroupHeartbeatRequest HeartbeatIn(int epoch) =>
        new() { GroupId = _group, MemberId = _memberId, MemberEpoch = epoch, InstanceId = _membership.Instance };

    private async Task<ConsumerInput> HeartbeatAsync(SendEpochHeartbeat e)
    {
        var connection = await Coordinator().ConfigureAwait(false);
        if (!connection.Serves(Apis.ConsumerGroupHeartbeat)) return new EpochsUnsupported(NowMs);

        var request = HeartbeatIn(e.Epoch);
        request.RebalanceTimeoutMs = _membership.MaxPollMs;
        request.SubscribedTopicNames = [.. _membership.Topics];
        request.TopicPartitions = TopicIdPartitions.Of(e.Owned);
        var asked = connection.Send(Apis.ConsumerGroupHeartbeat, request);
        var r = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
        if (r.Error == ErrorCode.UnsupportedVersion) return new EpochsUnsupported(NowMs);

        var assigned = r.Assignment is { } told ? await WithNames(told.TopicPartitions).ConfigureAwait(false) : null;
        if (assigned is not null && (r.MemberEpoch != e.Epoch || !e.Owned.SetEquals(assigned.Keys)))
            _settings.Assigned?.Invoke(r.MemberEpoch, EpochConsumerState.Named(assigned));
        return new EpochAnswered(
            e.Request, (GroupError)r.Error, r.ErrorMessage, r.MemberEpoch, r.HeartbeatIntervalMs, assigned, NowMs);
    }

    private async Task<ImmutableSortedDictionary<TopicIdPartition, string>> WithNames(TopicIdPartitions[] topics)
    {
        if (!topics.All(IsNamed))
            foreach (var topic in (await _coordination.RefreshAsync(_membership.Topics).ConfigureAwait(false)).Topics)
                _topicNames[topic.TopicId] = topic.Name;
        return TopicIdPartitions.SetOf([.. topics.Where(IsNamed)])
            .ToImmutableSortedDictionary(p => p, p => _topicNames[p.Topic.ToGuid()]);

        bool IsNamed(TopicIdPartitions topic) => _topicNames.ContainsKey(topic.TopicId);
    }
}
