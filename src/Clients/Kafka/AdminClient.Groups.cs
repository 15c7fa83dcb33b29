using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class lists, describes and deletes consumer groups, and changes their offsets.</summary>
/// <remarks>Each method throws a <see cref="KafkaException"/> if a broker refuses the request.</remarks>
public sealed partial class AdminClient
{
    /// <summary>Returns the names of all consumer groups in alphabetical order.</summary>
    public async Task<string[]> ListGroupsAsync() =>
        [.. (await ListGroupsWithTypesAsync().ConfigureAwait(false)).Select(group => group.GroupId)];

    internal async Task<ListedGroup[]> ListGroupsWithTypesAsync()
    {
        var lists = await Retry(AskAllBrokers, all => all.Any(list => IsCoordinatorError(list.Error)))
            .ConfigureAwait(false);
        foreach (var list in lists) ThrowIfError(list.Error, "the list of groups");
        return [.. lists.SelectMany(list => list.Groups).DistinctBy(g => g.GroupId)
            .OrderBy(g => g.GroupId, StringComparer.Ordinal)];

        async Task<ListGroupsResponse[]> AskAllBrokers()
        {
            var brokers = (await cluster.RefreshAsync([]).ConfigureAwait(false)).Brokers;
            return await Task.WhenAll(brokers.Select(b => Send(b.NodeId, Apis.ListGroups, new())))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the id of the broker that coordinates a group.</summary>
    public async Task<int> CoordinatorOfAsync(string group)
    {
        var found = await Retry(Find, r => IsCoordinatorError(r.Error)).ConfigureAwait(false);
        ThrowIfError(found.Error, $"the coordinator of group {group}");
        if (!cluster.Brokers.ContainsKey(found.NodeId)) await MetadataAsync([]).ConfigureAwait(false);
        return found.NodeId;

        async Task<FindCoordinatorResponse> Find()
        {
            var connection = await cluster.AnyConnection().ConfigureAwait(false);
            return await cluster.WithTimeout(connection.Send(Apis.FindCoordinator, new() { Key = group }), timeoutMs)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the state and the members of a group. A group that doesn't exist has the state
    /// <c>Dead</c>. One of the consumer protocol is described like a classic group.</summary>
    public async Task<DescribedGroup> DescribeGroupAsync(string group)
    {
        var asked = AskCoordinator(group, Apis.DescribeGroups, new() { Groups = [group] }, r => r.Groups[0].Error);
        var classic = (await asked.ConfigureAwait(false)).Groups[0];
        return classic.State == "Dead" ? await DescribeConsumersAsync(group).ConfigureAwait(false) ?? classic : classic;
    }

    /// <summary>Returns null if the cluster has no such group of the consumer protocol.</summary>
    private async Task<DescribedGroup?> DescribeConsumersAsync(string group)
    {
        var coordinator = await cluster.ConnectionTo(await CoordinatorOfAsync(group).ConfigureAwait(false))
            .ConfigureAwait(false);
        if (!coordinator.Serves(Apis.ConsumerGroupDescribe)) return null;
        var response = await AskCoordinator(group, Apis.ConsumerGroupDescribe, new() { GroupIds = [group] },
            r => r.Groups[0].Error is var error && error != ErrorCode.GroupIdNotFound ? error : ErrorCode.None)
                .ConfigureAwait(false);
        return response.Groups[0] is not { Error: ErrorCode.None } found ? null : new()
        {
            GroupId = group,
            State = found.GroupState,
            ProtocolType = ConsumerGroups.ProtocolType,
            ProtocolData = found.AssignorName,
            Members = [.. found.Members.Select(m => new DescribedMember
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.InstanceId,
                ClientId = m.ClientId,
                ClientHost = m.ClientHost,
                Assignment = [.. ConsumerProtocol.Write([.. m.Assignment.TopicPartitions
                    .SelectMany(t => t.Partitions, (t, p) => new TopicPartition(t.TopicName, p))]).Bytes],
            })],
        };
    }

    /// <summary>Deletes a group and its committed offsets. The group must have no members.</summary>
    public Task DeleteGroupAsync(string group) =>
        AskCoordinator(group, Apis.DeleteGroups, new() { Groups = [group] }, r => r.Results[0].Error);

    public async Task<Dictionary<TopicPartition, long>> CommittedOffsetsAsync(string group)
    {
        var all = await AskCoordinator(group, Apis.OffsetFetch, new() { GroupId = group, Topics = null }, r => r.Error)
            .ConfigureAwait(false);
        return all.Topics
            .SelectMany(
                t => t.Partitions.Where(p => p.Offset >= 0),
                (t, p) => (new TopicPartition(t.Name, p.Index), p.Offset))
            .ToDictionary();
    }

    /// <summary>Commits offsets for a group that has no members.</summary>
    public Task CommitOffsetsAsync(string group, IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        var topics = offsets.GroupBy(o => o.Key.Topic).Select(topic => new OffsetCommitTopic
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(o => new OffsetCommitPartition { Index = o.Key.Partition, Offset = o.Value })]
        });
        return AskCoordinator(group, Apis.OffsetCommit, new() { GroupId = group, Topics = [.. topics] },
            r => r.Topics.SelectMany(t => t.Partitions, (_, p) => p.Error).FirstOrDefault(e => e != ErrorCode.None));
    }

    /// <summary>Deletes a group's offsets for some partitions, and returns the outcome for each.</summary>
    public async Task<Dictionary<TopicPartition, ErrorCode>> DeleteOffsetsAsync(string group,
        IReadOnlyCollection<TopicPartition> partitions)
    {
        var topics = partitions.Distinct().GroupBy(p => p.Topic, p => p.Partition)
            .Select(topic => new OffsetFetchTopic { Name = topic.Key, Partitions = [.. topic] });
        var request = new OffsetDeleteRequest { GroupId = group, Topics = [.. topics] };
        var response = await AskCoordinator(group, Apis.OffsetDelete, request, r => r.Error).ConfigureAwait(false);
        return response.Topics.SelectMany(t => t.Partitions, (t, p) => (new TopicPartition(t.Name, p.Index), p.Error))
            .ToDictionary();
    }

    /// <summary>Returns whether an error means that a group is getting a new coordinator.</summary>
    private static bool IsCoordinatorError(ErrorCode error) =>
        error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress;

    internal static void ThrowIfError(ErrorCode error, string what, string? reason = null)
    {
        error.ThrowIfMissingRight(what);
        if (error != ErrorCode.None)
            throw new KafkaException(error, string.IsNullOrEmpty(reason) ? what : $"{what} ({reason})");
    }

    private async Task<TResponse> AskCoordinator<TRequest, TResponse>(string group, Api<TRequest, TResponse> api,
        TRequest request, Func<TResponse, ErrorCode> errorOf)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var response = await Retry(Ask, r => IsCoordinatorError(errorOf(r))).ConfigureAwait(false);
        ThrowIfError(errorOf(response), $"group {group}");
        return response;

        async Task<TResponse> Ask() =>
            await Send(await CoordinatorOfAsync(group).ConfigureAwait(false), api, request).ConfigureAwait(false);
    }

    private async Task<TResponse> Send<TRequest, TResponse>(int broker, Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var connection = await cluster.ConnectionTo(broker).ConfigureAwait(false);
        return await cluster.WithTimeout(connection.Send(api, request), timeoutMs).ConfigureAwait(false);
    }
}
