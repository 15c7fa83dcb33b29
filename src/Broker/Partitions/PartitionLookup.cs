using Reference.Broker.Connections;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Finds the partition that a request means, or tells the client where to look.</summary>
internal sealed class PartitionLookup(HostedPartitions host, ICluster cluster, ImmutableHashSet<PartitionId> offline)
{
    private readonly Dictionary<PartitionId, HostedPartition> _partitions = [];
    private readonly Dictionary<(Guid Topic, int Index), HostedPartition> _byTopicId = [];

    public IReadOnlyCollection<HostedPartition> All => _partitions.Values;

    /// <summary>The caller passes the topic's id, because only the event loop may read a partition's log.</summary>
    public void Add(HostedPartition partition, TopicUuid topic)
    {
        _partitions[partition.Id] = partition;
        if (topic != TopicUuid.None) _byTopicId[(topic.ToGuid(), partition.Id.Partition)] = partition;
    }

    public void Remove(HostedPartition partition)
    {
        _partitions.Remove(partition.Id);
        _byTopicId.Remove(KeyOf(partition));
    }

    public void Clear()
    {
        _partitions.Clear();
        _byTopicId.Clear();
    }

    public void AssignTopicId(HostedPartition partition, TopicUuid id)
    {
        _byTopicId.Remove(KeyOf(partition));
        partition.Log.AssignTopicId(id);
        _byTopicId[KeyOf(partition)] = partition;
    }

    /// <summary>Returns a partition, or null if this broker doesn't store it.</summary>
    public HostedPartition? Find(PartitionId id)
    {
        host.AssertInside();
        return _partitions.GetValueOrDefault(id);
    }

    /// <summary>Returns the partition of a fetch. A topic's id never finds another topic of the same name.</summary>
    [Rule("LOG-ID-2")]
    public HostedPartition? FindFetched(FetchedPartition wanted) => wanted.UsesId
        ? _byTopicId.GetValueOrDefault((wanted.TopicId, wanted.Id.Partition))
        : Find(wanted.Id);

    /// <summary>Returns the error for a partition that this broker doesn't store. Any thread may call it.</summary>
    public ErrorCode WhyMissing(PartitionId id) =>
        cluster.LeaderOf(id) is null ? ErrorCode.UnknownTopicOrPartition
        : offline.Contains(id) ? ErrorCode.KafkaStorageError
        : ErrorCode.NotLeaderOrFollower;

    public ErrorCode WhyNotFound(FetchedPartition wanted) => NameOf(wanted) switch
    {
        null => ErrorCode.UnknownTopicId,
        { } id when Find(id) is { } other && other.TopicId != TopicUuid.None => ErrorCode.InconsistentTopicId,
        { } id => WhyMissing(id),
    };

    public PartitionId? NameOf(FetchedPartition wanted) => !wanted.UsesId ? wanted.Id
        : cluster.TopicNameOf(wanted.TopicId) is { } name ? new(name, wanted.Id.Partition)
        : null;

    /// <summary>Returns the leader that a refused client should try next, and adds its address to the response's.
    /// Returns null if the error isn't about the leader, or none is known. Any thread may call it.</summary>
    /// <param name="state">What this broker's replica knows, which can be newer than the metadata.</param>
    [Rule("FETCH-LEADER-1")]
    public CurrentLeader? LeaderAfter(ErrorCode error, PartitionId id, PartitionState? state, Caller caller,
        ref MetadataBroker[] endpoints)
    {
        if (error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)) return null;
        var (leader, epoch) = cluster.LeaderOf(id) ?? (BrokerId.None, LeaderEpoch.None);
        if (state is not null && state.LeaderEpoch > epoch) (leader, epoch) = (state.Leader, state.LeaderEpoch);
        if (cluster.EndpointOf(leader, caller.Listener) is not var (host, port, rack)) return null;
        if (endpoints.All(known => known.NodeId != leader.Value))
            endpoints = [.. endpoints, new() { NodeId = leader.Value, Host = host, Port = port, Rack = rack }];
        return new() { LeaderId = leader.Value, LeaderEpoch = epoch.Value };
    }

    private static (Guid, int) KeyOf(HostedPartition partition) =>
        (partition.TopicId.ToGuid(), partition.Id.Partition);
}
