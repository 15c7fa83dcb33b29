using Reference.Broker.Connections;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class finds the partition that a request means, or tells the client where to look.
/// </summary>
public sealed partial class HostedPartitions
{
    private readonly Dictionary<(Guid Topic, int Index), HostedPartition> _byTopicId = [];

    /// <summary>Returns a partition, or null if this broker doesn't store it.</summary>
    internal HostedPartition? Find(PartitionId id)
    {
        AssertInside();
        return _partitions.GetValueOrDefault(id);
    }

    /// <summary>Returns the partition of a fetch. A topic's id never finds another topic of the same name.</summary>
    [Rule("LOG-ID-2")]
    internal HostedPartition? FindFetched(FetchedPartition wanted) => wanted.UsesId
        ? _byTopicId.GetValueOrDefault((wanted.TopicId, wanted.Id.Partition))
        : Find(wanted.Id);

    /// <summary>Returns the error for a partition that this broker doesn't store. Any thread may call it.</summary>
    internal ErrorCode WhyMissing(PartitionId id) =>
        _cluster.LeaderOf(id) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.NotLeaderOrFollower;

    internal ErrorCode WhyNotFound(FetchedPartition wanted) => NameOf(wanted) switch
    {
        null => ErrorCode.UnknownTopicId,
        { } id when Find(id) is { } other && other.Log.TopicId != TopicUuid.None => ErrorCode.InconsistentTopicId,
        { } id => WhyMissing(id),
    };

    internal PartitionId? NameOf(FetchedPartition wanted) => !wanted.UsesId ? wanted.Id
        : _cluster.TopicNameOf(wanted.TopicId) is { } name ? new(name, wanted.Id.Partition)
        : null;

    internal bool IsInRack(BrokerId broker, string rack) => _cluster.RackOf(broker) == rack;

    /// <summary>Returns the leader that a refused client should try next, and adds its address to the response's.
    /// Returns null if the error isn't about the leader, or none is known. Any thread may call it.</summary>
    /// <param name="state">What this broker's replica knows, which can be newer than the metadata.</param>
    [Rule("FETCH-LEADER-1")]
    internal CurrentLeader? LeaderAfter(ErrorCode error, PartitionId id, PartitionState? state, Caller caller,
        ref MetadataBroker[] endpoints)
    {
        if (error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)) return null;
        var (leader, epoch) = _cluster.LeaderOf(id) ?? (BrokerId.None, LeaderEpoch.None);
        if (state is not null && state.LeaderEpoch > epoch) (leader, epoch) = (state.Leader, state.LeaderEpoch);
        if (_cluster.EndpointOf(leader, caller.Listener) is not var (host, port, rack)) return null;
        if (endpoints.All(known => known.NodeId != leader.Value))
            endpoints = [.. endpoints, new() { NodeId = leader.Value, Host = host, Port = port, Rack = rack }];
        return new() { LeaderId = leader.Value, LeaderEpoch = epoch.Value };
    }
}
