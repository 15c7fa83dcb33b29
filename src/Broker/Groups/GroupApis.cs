using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>Handles the requests of consumer groups. Passes each request to the group's coordinator, and converts the
/// result into a response.</summary>
public sealed class GroupApis(BrokerSettings settings, BrokerCluster cluster, GroupHost groups, TopicCreation topics)
{
    private const sbyte GroupKeyType = 0;
    private const short FirstVersionRequiringId = 4;
    private const short FirstVersionWithBatchLeave = 3;
    private const int MaxNameInMemberId = 1000;

    private readonly TopicWatch _watch = groups.WatchTopics(cluster);

    /// <summary>Handles a FindCoordinator request, with which a client looks up the coordinator of a consumer group.
    /// Creates the topic <c>__consumer_offsets</c> if it doesn't exist yet.</summary>
    public async Task<FindCoordinatorResponse> FindAsync(FindCoordinatorRequest request)
    {
        if (request.KeyType != GroupKeyType)
            return new()
            {
                Error = ErrorCode.InvalidRequest,
                ErrorMessage = "Only consumer groups have coordinators. Transactions aren't supported.",
            };
        if (request.Key.Length == 0)
            return new() { Error = ErrorCode.InvalidGroupId, ErrorMessage = "The id of a group can't be empty." };
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        if (!cluster.View.Topics.TryGetValue(InternalTopics.ConsumerOffsets, out var partitions))
        {
            await topics.CreateAsync(InternalTopics.ConsumerOffsets).ConfigureAwait(false);
            return Unavailable("The offsets topic is being created. Try again.");
        }
        var view = cluster.View;
        var index = OffsetsTopic.PartitionOf(request.Key, partitions.Count);
        var leader = partitions.GetValueOrDefault(index)?.Leader ?? -1;
        return view.Brokers.TryGetValue(leader, out var address)
            ? new() { NodeId = leader, Host = address.Host, Port = address.Port }
            : Unavailable("The group's partition of the offsets topic has no leader now. Try again.");

        static FindCoordinatorResponse Unavailable(string why) =>
            new() { Error = ErrorCode.CoordinatorNotAvailable, ErrorMessage = why };
    }

    /// <summary>Handles a JoinGroup request, with which a consumer joins a group. The response is delayed until the
    /// group's next generation begins.</summary>
    public async Task<JoinGroupResponse> JoinAsync(JoinGroupRequest r, Caller caller)
    {
        var client = caller.ClientId ?? "";
        // The whole of a long name would make an id that no response and no record can hold.
        var name = string.Concat((r.GroupInstanceId ?? client).EnumerateRunes().Take(MaxNameInMemberId));
        var id = $"{name}-{Guid.NewGuid()}";
        var protocols = r.Protocols.Select(p => new GroupProtocol(p.Name, OffsetsRecords.Wrap(p.Metadata)))
            .ToImmutableArray();
        var rebalanceMs = r.RebalanceTimeoutMs < 0 ? r.SessionTimeoutMs : r.RebalanceTimeoutMs;
        var answer = (JoinAnswer)await Ask(r.GroupId, (token, now) => new JoinRequested(
            token, r.GroupId, r.MemberId, id, r.GroupInstanceId, client, caller.Host, r.SessionTimeoutMs, rebalanceMs,
            r.ProtocolType, protocols, caller.Version >= FirstVersionRequiringId, now)).ConfigureAwait(false);
        return new()
        {
            Error = (ErrorCode)answer.Error,
            GenerationId = answer.Generation,
            ProtocolName = answer.Protocol ?? "",
            Leader = answer.Leader ?? "",
            MemberId = answer.Member,
            Members = [.. answer.Members.Select(m => new JoinGroupMember
            {
                MemberId = m.Id,
                GroupInstanceId = m.Instance,
                Metadata = OffsetsRecords.Unwrap(m.Metadata),
            })],
        };
    }

    /// <summary>Handles a SyncGroup request, with which a group member asks for its partitions. The response is delayed
    /// until the group leader's assignment is stored.</summary>
    public async Task<SyncGroupResponse> SyncAsync(SyncGroupRequest r)
    {
        var assignments = r.Assignments.DistinctBy(a => a.MemberId).ToImmutableSortedDictionary(
            a => a.MemberId, a => OffsetsRecords.Wrap(a.Assignment), StringComparer.Ordinal);
        var answer = (SyncAnswer)await Ask(r.GroupId, (token, now) => new SyncRequested(
            token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId, assignments, now)).ConfigureAwait(false);
        return new() { Error = (ErrorCode)answer.Error, Assignment = OffsetsRecords.Unwrap(answer.Assignment) };
    }

    public async Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest r)
    {
        var answer = await Ask(r.GroupId, (token, now) => new HeartbeatReceived(
            token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId, now)).ConfigureAwait(false);
        return new() { Error = (ErrorCode)answer.Error };
    }

    /// <summary>Handles a LeaveGroup request. Since version 3, one request can remove several members from the
    /// group.</summary>
    public async Task<LeaveGroupResponse> LeaveAsync(LeaveGroupRequest r, short version)
    {
        var leaving = version < FirstVersionWithBatchLeave ? [new LeavingMember { MemberId = r.MemberId }] : r.Members;
        var answer = (LeaveAnswer)await Ask(r.GroupId, (token, now) => new LeaveRequested(
            token, r.GroupId, [.. leaving.Select(m => (m.MemberId, m.GroupInstanceId))], now)).ConfigureAwait(false);
        if (version < FirstVersionWithBatchLeave)
            return new() { Error = (ErrorCode)(answer.Error != GroupError.None ? answer.Error : answer.Members[0]) };
        return new()
        {
            Error = (ErrorCode)answer.Error,
            Members = [.. leaving.Zip(answer.Members, (m, error) => new LeftMember
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.GroupInstanceId,
                Error = (ErrorCode)error,
            })],
        };
    }

    /// <summary>Handles an OffsetCommit request of version 1 or later, which stores a consumer group's
    /// offsets.</summary>
    public async Task<OffsetCommitResponse> CommitAsync(OffsetCommitRequest r)
    {
        var refused = new Dictionary<TopicPartition, ErrorCode>();
        var answer = await Ask(r.GroupId, (token, now) => new CommitRequested(
            token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId, Accepted(now), now)).ConfigureAwait(false);
        return ConsumerZnodes.Answer(r, p => refused.GetValueOrDefault(p, (ErrorCode)answer.Error));

        // This runs on the coordinators' event loop. Otherwise a topic's deletion could pass between check and commit.
        ImmutableSortedDictionary<TopicPartition, CommittedOffset> Accepted(long nowMs)
        {
            var offsets = ImmutableSortedDictionary.CreateBuilder<TopicPartition, CommittedOffset>();
            foreach (var topic in r.Topics)
            {
                var id = _watch.IdOf(topic.Name);
                foreach (var p in topic.Partitions)
                {
                    var partition = new TopicPartition(topic.Name, p.Index);
                    if (!Exists(partition)) refused[partition] = ErrorCode.UnknownTopicOrPartition;
                    else if ((p.Metadata?.Length ?? 0) > settings.OffsetMetadataMaxBytes)
                        refused[partition] = ErrorCode.OffsetMetadataTooLarge;
                    else offsets[partition] = new(p.Offset, p.LeaderEpoch, p.Metadata ?? "", nowMs) { TopicId = id };
                }
            }
            return offsets.ToImmutable();
        }
    }

    /// <summary>Handles an OffsetDelete request, which deletes a group's offsets for some partitions.</summary>
    public async Task<OffsetDeleteResponse> DeleteOffsetsAsync(OffsetDeleteRequest r)
    {
        var known = r.Topics.SelectMany(t => t.Partitions, (t, p) => new TopicPartition(t.Name, p)).Where(Exists)
            .ToImmutableSortedSet();
        var answer = await Ask(r.GroupId, (token, now) => new OffsetDeletionRequested(
            token, r.GroupId, [.. known], now)).ConfigureAwait(false);
        if (answer is not OffsetDeletionAnswer { TopicsInUse: var inUse })
            return new() { Error = (ErrorCode)answer.Error };
        return new()
        {
            Topics = [.. r.Topics.Select(t => new OffsetCommitTopicResult
            {
                Name = t.Name,
                Partitions = [.. t.Partitions.Select(p => new OffsetCommitPartitionResult
                {
                    Index = p,
                    Error = !known.Contains(new(t.Name, p)) ? ErrorCode.UnknownTopicOrPartition
                        : inUse.Contains(t.Name) ? ErrorCode.GroupSubscribedToTopic
                        : ErrorCode.None,
                })],
            })],
        };
    }

    /// <summary>Handles an OffsetFetch request of version 1 or later, which asks for a consumer group's committed
    /// offsets.</summary>
    public async Task<OffsetFetchResponse> FetchAsync(OffsetFetchRequest r)
    {
        await _watch.CaughtUp.ConfigureAwait(false);
        ImmutableArray<TopicPartition>? asked = r.Topics is { } topicsAsked
            ? [.. topicsAsked.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p)))]
            : null;
        var answer =
            (OffsetsAnswer)await Ask(r.GroupId, (token, now) => new OffsetsRequested(token, r.GroupId, asked, now))
                .ConfigureAwait(false);
        var error = (ErrorCode)answer.Error;
        var found = error == ErrorCode.None
            ? answer.Offsets
            : [.. (asked ?? []).Select(p => (p, (CommittedOffset?)null))];
        return new()
        {
            Error = error,
            Topics =
            [
                .. found.GroupBy(o => o.Partition.Topic).Select(t => new OffsetFetchTopicResult
                {
                    Name = t.Key,
                    Partitions = [.. t.Select(o => o.Offset is { } at
                        ? new OffsetFetchPartitionResult
                        {
                            Index = o.Partition.Partition,
                            Offset = at.Offset,
                            LeaderEpoch = at.LeaderEpoch,
                            Metadata = at.Metadata,
                        }
                        : new OffsetFetchPartitionResult { Index = o.Partition.Partition, Error = error })],
                }),
            ],
        };
    }

    /// <summary>Handles a DescribeGroups request. If a group doesn't exist, the response gives its state as
    /// <c>Dead</c>.</summary>
    public async Task<DescribeGroupsResponse> DescribeAsync(DescribeGroupsRequest r) =>
        new() { Groups = await Task.WhenAll(r.Groups.Select(Describe)).ConfigureAwait(false) };

    /// <summary>Handles a ListGroups request. The response contains only groups whose coordinator is this
    /// broker.</summary>
    public async Task<ListGroupsResponse> ListAsync()
    {
        var answers = (await groups.AskAll((token, _) => new ListRequested(token)).ConfigureAwait(false))
            .Cast<ListAnswer>().ToList();
        return new()
        {
            Error = (ErrorCode)(answers.Find(a => a.Error != GroupError.None)?.Error ?? GroupError.None),
            Groups = [.. answers.SelectMany(a => a.Groups)
                .Select(g => new ListedGroup { GroupId = g.Group, ProtocolType = g.ProtocolType })],
        };
    }

    public async Task<DeleteGroupsResponse> DeleteAsync(DeleteGroupsRequest r) =>
        new() { Results = await Task.WhenAll(r.Groups.Distinct().Select(Delete)).ConfigureAwait(false) };

    private async Task<DeletedGroup> Delete(string group)
    {
        var answer = await Ask(group, (token, now) => new DeleteRequested(token, group, now)).ConfigureAwait(false);
        return new() { GroupId = group, Error = (ErrorCode)answer.Error };
    }

    private async Task<DescribedGroup> Describe(string group)
    {
        var answer = (DescribeAnswer)await Ask(group, (token, now) => new DescribeRequested(token, group, now))
            .ConfigureAwait(false);
        if (answer.Error != GroupError.None) return new() { GroupId = group, Error = (ErrorCode)answer.Error };
        if (answer.Group is not { } g) return new() { GroupId = group, State = "Dead" };
        var isStable = g.Phase == GroupPhase.Stable;
        return new()
        {
            GroupId = group,
            State = g.Phase.ToString(),
            ProtocolType = g.ProtocolType ?? "",
            ProtocolData = isStable ? g.Protocol ?? "" : "",
            Members =
            [
                .. g.Members.Values.Select(m => new DescribedMember
                {
                    MemberId = m.Id,
                    GroupInstanceId = m.Instance,
                    ClientId = m.ClientId,
                    ClientHost = m.ClientHost,
                    Metadata = isStable ? OffsetsRecords.Unwrap(m.MetadataFor(g.Protocol)) : [],
                    Assignment = isStable ? OffsetsRecords.Unwrap(m.Assignment) : [],
                }),
            ],
        };
    }

    private bool Exists(TopicPartition partition) =>
        cluster.View.Topics.TryGetValue(partition.Topic, out var partitions)
            && partitions.ContainsKey(partition.Partition);

    /// <summary>Passes a request to the coordinator of a consumer group. If this broker doesn't coordinate the group,
    /// the response is an error.</summary>
    private Task<GroupAnswer> Ask(string group, Func<long, long, GroupInput> input)
    {
        var index = cluster.View.Topics.TryGetValue(InternalTopics.ConsumerOffsets, out var partitions)
            ? OffsetsTopic.PartitionOf(group, partitions.Count)
            : 0;
        return groups.Ask(index, input);
    }
}
