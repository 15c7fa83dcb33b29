using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>Handles the requests of consumer groups. Passes each request to the group's coordinator, and converts the
/// result into a response.</summary>
public sealed partial class GroupApis(
    BrokerSettings settings, BrokerCluster cluster, GroupHost groups, TopicCreation topics)
{
    private const int AllOperations = 0b1101_0100_1000;    // READ, DELETE, DESCRIBE, and both for configs
    private const short FirstVersionRequiringId = 4;
    private const short FirstVersionWithBatchLeave = 3;
    private const int MaxNameInMemberId = 1000;

    private readonly TopicWatch _watch = groups.WatchTopics(cluster);

    /// <summary>Handles a FindCoordinator request, with the addresses that brokers use among themselves. Creates the
    /// coordinators' topic if it doesn't exist yet.</summary>
    public Task<FindCoordinatorResponse> FindAsync(FindCoordinatorRequest request) =>
        new CoordinatorLookup(cluster, topics).FindAsync(request, listener: null);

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
            ProtocolType = answer.Error == GroupError.None ? r.ProtocolType : null,
            ProtocolName = answer.Protocol ?? "",
            SkipAssignment = answer.SkipsAssignment,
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
            token, r.GroupId, r.GenerationId, r.MemberId, r.GroupInstanceId, assignments, now)
        {
            ProtocolType = r.ProtocolType,
            Protocol = r.ProtocolName,
        }).ConfigureAwait(false);
        if (answer.Error != GroupError.None) return new() { Error = (ErrorCode)answer.Error };
        return new()
        {
            ProtocolType = r.ProtocolType,
            ProtocolName = r.ProtocolName,
            Assignment = OffsetsRecords.Unwrap(answer.Assignment),
        };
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
        if (answer.Error is not (GroupError.None or GroupError.UnknownMemberId))
            return new() { Error = (ErrorCode)answer.Error };
        return new()
        {
            Members = [.. leaving.Zip(answer.Members, (m, error) => new LeftMember
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.GroupInstanceId,
                Error = (ErrorCode)error,
            })],
        };
    }

    /// <summary>Handles an OffsetDelete request, which deletes a group's offsets for some partitions.</summary>
    public async Task<OffsetDeleteResponse> DeleteOffsetsAsync(OffsetDeleteRequest r)
    {
        var known = r.Topics.SelectMany(t => t.Partitions, (t, p) => new TopicPartition(t.Name, p)).Where(Exists)
            .ToImmutableSortedSet();
        var answer = await Ask(r.GroupId, (token, now) => new OffsetDeletionRequested(
            token, r.GroupId, [.. known], now)).ConfigureAwait(false);
        if (answer is not OffsetDeletionAnswer deleted) return new() { Error = (ErrorCode)answer.Error };
        var inUse = deleted.TopicsInUse.ToHashSet();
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

    /// <summary>Handles a DescribeGroups request. If a group doesn't exist, the response gives its state as
    /// <c>Dead</c>.</summary>
    public async Task<DescribeGroupsResponse> DescribeAsync(DescribeGroupsRequest r)
    {
        var described = await r.Groups.InChunksAsync(Describe).ConfigureAwait(false);
        if (r.IncludeAuthorizedOperations)
            foreach (var group in described.Where(g => g.Error == ErrorCode.None))
                group.AuthorizedOperations = AllOperations;
        return new() { Groups = described };
    }

    /// <summary>Handles a ListGroups request. The response contains only groups whose coordinator is this
    /// broker.</summary>
    public Task<ListGroupsResponse> ListAsync() => ListAsync(new());

    /// <summary>Lists the groups that have one of the request's states and types, in any spelling of case.</summary>
    internal async Task<ListGroupsResponse> ListAsync(ListGroupsRequest r)
    {
        var answers = (await groups.AskAll((token, _) => new ListRequested(token)).ConfigureAwait(false))
            .Cast<ListAnswer>().ToList();
        var all = answers.SelectMany(a => a.Listed).Select(g => new ListedGroup
        {
            GroupId = g.Name,
            ProtocolType = g.ProtocolType ?? "",
            GroupState = g.Status.State,
            GroupType = g.Status.Type,
        });
        var (hasState, hasType) = (Filter(r.StatesFilter), Filter(r.TypesFilter));
        return new()
        {
            Error = (ErrorCode)(answers.Find(a => a.Error != GroupError.None)?.Error ?? GroupError.None),
            Groups = [.. all.Where(g => hasState(g.GroupState) && hasType(g.GroupType))],
        };

        static Func<string, bool> Filter(string[] wanted) => wanted.Length == 0
            ? _ => true
            : wanted.Select(name => name.Trim()).ToHashSet(StringComparer.OrdinalIgnoreCase).Contains;
    }

    public async Task<DeleteGroupsResponse> DeleteAsync(DeleteGroupsRequest r) =>
        new() { Results = await r.Groups.Distinct().InChunksAsync(Delete).ConfigureAwait(false) };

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
        if (answer.Group is not { Kind: ClassicGroup } g) return new() { GroupId = group, State = "Dead" };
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
    private Task<GroupAnswer> Ask(string group, Func<long, long, GroupInput> input) =>
        groups.Ask(PartitionOf(group), input);

    /// <summary>A broker can lead partitions of the new offsets topic before its metadata has the topic. It then can't
    /// know a group's partition, so it asks one that nobody leads.</summary>
    private int PartitionOf(string group) =>
        CoordinatorLookup.PartitionOf(cluster.View, InternalTopics.ConsumerOffsets, group)?.Partition ?? -1;
}
