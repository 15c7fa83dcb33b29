using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker;

/// <summary>Passes each request to the part of the broker that handles it, for example to the controller.</summary>
public sealed class RequestDispatch(BrokerCluster cluster, IPartitions partitions, ControllerHost controller,
    TopicCreation creation, ConfigDescription configs, ConfigAlteration alteration, ProducerIds producers,
    GroupApis groups, ConsumerZnodes znodes, ILogger log) : IRequestHandler
{
    private readonly IRequestHandler?[] _routes = new IRequestHandler?[(int)Apis.Described[^1].Key + 1];
    private readonly ControllerOrders _orders = new(cluster, partitions, controller, log);

    internal Contacts? Contacts { get; init; }

    /// <summary>Passes all requests with the given keys to another handler. Call it before the ports open.</summary>
    internal void Route(IRequestHandler handler, params ReadOnlySpan<ApiKey> keys)
    {
        foreach (var key in keys) _routes[(int)key] = handler;
    }

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
        _routes[(int)api.Key]?.Handle(api, request, caller) ?? Serve(api, request, caller);

    /// <summary>Serves a request that has no route, or the part of one that its route leaves.</summary>
    internal ValueTask<Message?> Serve(Api api, Message request, Caller caller) => request switch
    {
        ProduceRequest r => ProduceAsync(r, caller),
        FetchRequest r => FetchAsync(r, caller),
        _ => ServeRareAsync(api, request, caller),
    };

    private async ValueTask<Message?> ProduceAsync(ProduceRequest request, Caller caller) =>
        Answer(request, await partitions.Produce(request, caller).ConfigureAwait(false));

    private async ValueTask<Message?> FetchAsync(FetchRequest request, Caller caller) =>
        await partitions.Fetch(request, caller).ConfigureAwait(false);

    /// <remarks>A call that waits allocates room for all these awaits, so the frequent requests stay apart.</remarks>
    private async ValueTask<Message?> ServeRareAsync(Api api, Message request, Caller caller) => request switch
    {
        ListOffsetsRequest r => await partitions.ListOffsets(r, caller).ConfigureAwait(false),
        OffsetForLeaderEpochRequest r => await partitions.OffsetForLeaderEpoch(r, caller).ConfigureAwait(false),
        DeleteRecordsRequest r => await partitions.DeleteRecords(r).ConfigureAwait(false),
        MetadataRequest r =>
            await creation.MetadataAsync(r, caller.Version, caller.Listener, caller.TryCharge).ConfigureAwait(false),
        ApiVersionsRequest { ClientSoftwareName: BrokerProbe.Name } =>
            new ApiVersionsResponse { UnreachedLeaders = Contacts?.UnreachedLeaders ?? [] },
        ApiVersionsRequest => ApiVersionsAnswer.All(),
        CreateTopicsRequest r => configs.WithSettings(await controller.CreateTopicsAsync(r).ConfigureAwait(false), r),
        DeleteTopicsRequest r => await controller.DeleteTopicsAsync(r).ConfigureAwait(false),
        CreatePartitionsRequest r => await controller.CreatePartitionsAsync(r).ConfigureAwait(false),
        DescribeClusterRequest r => await DescribeCluster(r, caller.Listener).ConfigureAwait(false),
        ElectLeadersRequest r => await controller.ElectLeadersAsync(r).ConfigureAwait(false),
        AlterPartitionReassignmentsRequest r => await controller.MovePartitionsAsync(r).ConfigureAwait(false),
        ListPartitionReassignmentsRequest r => await controller.ListMovesAsync(r).ConfigureAwait(false),
        ControlledShutdownRequest r => await controller.ControlledShutdownAsync(r).ConfigureAwait(false),
        InitProducerIdRequest r => await producers.AnswerAsync(r).ConfigureAwait(false),
        DescribeConfigsRequest r => await configs.DescribeAsync(r).ConfigureAwait(false),
        AlterConfigsRequest r => await alteration.ReplaceAsync(r).ConfigureAwait(false),
        IncrementalAlterConfigsRequest r => await alteration.ApplyAsync(r).ConfigureAwait(false),
        FindCoordinatorRequest r => OnListener(await groups.FindAsync(r).ConfigureAwait(false), caller.Listener),
        JoinGroupRequest r => await groups.JoinAsync(r, caller).ConfigureAwait(false),
        SyncGroupRequest r => await groups.SyncAsync(r).ConfigureAwait(false),
        HeartbeatRequest r => await groups.HeartbeatAsync(r).ConfigureAwait(false),
        LeaveGroupRequest r => await groups.LeaveAsync(r, caller.Version).ConfigureAwait(false),
        OffsetCommitRequest r =>
            await (caller.Version == 0 ? znodes.CommitAsync(r) : groups.CommitAsync(r)).ConfigureAwait(false),
        OffsetFetchRequest r =>
            await (caller.Version == 0 ? znodes.FetchAsync(r) : groups.FetchAsync(r)).ConfigureAwait(false),
        DescribeGroupsRequest r => await groups.DescribeAsync(r).ConfigureAwait(false),
        ListGroupsRequest => await groups.ListAsync().ConfigureAwait(false),
        DeleteGroupsRequest r => await groups.DeleteAsync(r).ConfigureAwait(false),
        OffsetDeleteRequest r => await groups.DeleteOffsetsAsync(r).ConfigureAwait(false),
        LeaderAndIsrRequest r => await _orders.LeaderAndIsr(r, caller).ConfigureAwait(false),
        StopReplicaRequest r => await _orders.StopReplica(r, caller).ConfigureAwait(false),
        UpdateMetadataRequest r => await _orders.UpdateMetadata(r, caller).ConfigureAwait(false),
        _ => throw new MalformedRequestException($"{api.Key} isn't supported"),
    };

    /// <summary>Returns the response for the producer, or null if the request has acks=0. If a request with acks=0
    /// fails, the broker closes the connection.</summary>
    private static ProduceResponse? Answer(ProduceRequest request, ProduceResponse response)
    {
        if (request.Acks != 0) return response;
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions)
                if (partition.Error != ErrorCode.None)
                    throw new MalformedRequestException($"{topic.Name}-{partition.Index}: {partition.Error}. "
                        + $"With acks=0, no response can say this. {partition.ErrorMessage}");
        return null;
    }

    /// <summary>Gives a group's coordinator the address of the listener that the client came by.</summary>
    [Rule("CTRL-META-4")]
    private FindCoordinatorResponse OnListener(FindCoordinatorResponse found, string? listener)
    {
        if (found.Error != ErrorCode.None || listener is null) return found;
        return cluster.View.On(listener).Brokers.TryGetValue(found.NodeId, out var broker)
            ? new() { NodeId = found.NodeId, Host = broker.Host, Port = broker.Port }
            : new()
            {
                Error = ErrorCode.CoordinatorNotAvailable,
                ErrorMessage = $"The coordinator, broker {found.NodeId}, doesn't advertise the listener {listener}.",
            };
    }

    private async Task<DescribeClusterResponse> DescribeCluster(DescribeClusterRequest request, string? listener)
    {
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        var view = listener is null ? cluster.View : cluster.View.On(listener);
        return MetadataAnswer.Of(request, view, cluster.ClusterId);
    }
}
