using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker;

/// <summary>Passes each request to the part of the broker that handles it, for example to the controller.</summary>
public sealed class RequestDispatch(BrokerCluster cluster, IPartitions partitions, ControllerHost controller,
    TopicCreation creation, ConfigDescription configs, ConfigAlteration alteration, ProducerIds producers,
    GroupApis groups, ConsumerZnodes znodes, ILogger log) : IRequestHandler
{
    private readonly object _gate = new();
    private readonly ControllerFence _fence = new();
    private readonly GrantedEpochs _granted = new(cluster.ReadControllerEpoch);
    private ControllerSeen _seen = ControllerSeen.Nobody;
    private Task _lastOrder = Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask<Message?> Handle(Api api, Message request, Caller caller) => request switch
    {
        ProduceRequest r => Answer(r, await partitions.Produce(r, caller).ConfigureAwait(false)),
        FetchRequest r => await partitions.Fetch(r, caller).ConfigureAwait(false),
        ListOffsetsRequest r => await partitions.ListOffsets(r, caller).ConfigureAwait(false),
        OffsetForLeaderEpochRequest r => await partitions.OffsetForLeaderEpoch(r, caller).ConfigureAwait(false),
        DeleteRecordsRequest r => await partitions.DeleteRecords(r).ConfigureAwait(false),
        MetadataRequest r => await creation.MetadataAsync(r, caller.Version).ConfigureAwait(false),
        ApiVersionsRequest => ApiVersionsAnswer.All(),
        CreateTopicsRequest r => await controller.CreateTopicsAsync(r).ConfigureAwait(false),
        DeleteTopicsRequest r => await controller.DeleteTopicsAsync(r).ConfigureAwait(false),
        CreatePartitionsRequest r => await controller.CreatePartitionsAsync(r).ConfigureAwait(false),
        ControlledShutdownRequest r => await controller.ControlledShutdownAsync(r).ConfigureAwait(false),
        InitProducerIdRequest r => await producers.AnswerAsync(r).ConfigureAwait(false),
        DescribeConfigsRequest r => await configs.DescribeAsync(r).ConfigureAwait(false),
        AlterConfigsRequest r => await alteration.ReplaceAsync(r).ConfigureAwait(false),
        IncrementalAlterConfigsRequest r => await alteration.ApplyAsync(r).ConfigureAwait(false),
        FindCoordinatorRequest r => await groups.FindAsync(r).ConfigureAwait(false),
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
        LeaderAndIsrRequest r => await Obey(r.ControllerEpoch, () => LeaderAndIsr(r, caller)).ConfigureAwait(false),
        StopReplicaRequest r =>
            await Confirm(r, Obey(r.ControllerEpoch, () => StopReplica(r, caller))).ConfigureAwait(false),
        UpdateMetadataRequest r =>
            await Confirm(r, Obey(r.ControllerEpoch, () => UpdateMetadata(r, caller))).ConfigureAwait(false),
        _ => throw new MalformedRequestException($"{api.Key} isn't supported"),
    };

    /// <summary>Returns the response for the producer, or null if the request has acks=0. If a request with acks=0
    /// fails, the broker closes the connection.</summary>
    private static ProduceResponse? Answer(ProduceRequest request, ProduceResponse response)
    {
        if (request.Acks != 0) return response;
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions)
                if (partition.Error != ErrorCode.None) throw new MalformedRequestException(
                    $"{topic.Name}-{partition.Index}: {partition.Error}. With acks=0, no response can say this. "
                        + $"{partition.ErrorMessage}");
        return null;
    }

    /// <summary>Carries out a controller's command after all earlier commands have finished. If the broker doesn't know
    /// the command's controller epoch, it first reads the latest controller epoch from ZooKeeper.</summary>
    /// <remarks>Other commands don't wait for this read.</remarks>
    private async Task<T> Obey<T>(int controllerEpoch, Func<Task<T>> order)
    {
        if (_fence.IsNeverGranted(controllerEpoch, _granted.Latest)) await _granted.ReadAgain().ConfigureAwait(false);
        return await InOrder(order).ConfigureAwait(false);
    }

    /// <summary>Returns the response to a controller's command. Before the broker confirms a topic's deletion, it waits
    /// for its own ZooKeeper writes to finish. Otherwise, a delayed write could change a new topic with the same
    /// name.</summary>
    [Rule("CTRL-DELETE-4")]
    private async Task<T> Confirm<T>(Message command, Task<T> obeying) where T : Message
    {
        var response = await obeying.ConfigureAwait(false);
        if (ConfirmsDeletion(command, response)) await cluster.FinishWrites().ConfigureAwait(false);
        return response;
    }

    private static bool ConfirmsDeletion(Message command, Message response) => (command, response) switch
    {
        (StopReplicaRequest stop, StopReplicaResponse { Error: ErrorCode.None }) =>
            stop.Topics.SelectMany(t => t.Partitions).Any(p => p.Delete),
        (UpdateMetadataRequest update, UpdateMetadataResponse { Error: ErrorCode.None }) =>
            update.Topics.SelectMany(t => t.Partitions).Any(p => p.Leader == PartitionOrder.DeletedLeader.Value),
        _ => false,
    };

    /// <summary>Carries out the commands of controllers one after the other, even if they arrive on different
    /// connections.</summary>
    private Task<T> InOrder<T>(Func<Task<T>> order)
    {
        lock (_gate)
        {
            var mine = After(_lastOrder, order);
            _lastOrder = mine;
            return mine;
        }
    }

    private static async Task<T> After<T>(Task before, Func<Task<T>> order)
    {
        // If the earlier command failed, its sender has already received the error.
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await order().ConfigureAwait(false);
    }

    private async Task<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request, Caller caller)
    {
        if (Judge(ControllerMessages.Head(request), caller) is var error && error != ErrorCode.None)
            return new() { Error = error };
        cluster.Told(request);
        await cluster.Configs.ReadUnknown(request.Topics.Select(t => t.Name)).ConfigureAwait(false);
        return await partitions.LeaderAndIsr(request).ConfigureAwait(false);
    }

    private async Task<StopReplicaResponse> StopReplica(StopReplicaRequest request, Caller caller)
    {
        if (Judge(ControllerMessages.Head(request), caller) is var error && error != ErrorCode.None)
            return new() { Error = error };
        return await partitions.StopReplica(request).ConfigureAwait(false);
    }

    private Task<UpdateMetadataResponse> UpdateMetadata(UpdateMetadataRequest request, Caller caller)
    {
        var (head, before) = (ControllerMessages.Head(request), _seen);
        var error = Judge(head, caller);
        if (error == ErrorCode.None)
        {
            cluster.Told(request, _fence.ReplacesAll(before, head));
            controller.Follow(cluster.View.Controller);
            partitions.OnClusterChanged();
        }
        return Task.FromResult(new UpdateMetadataResponse { Error = error });
    }

    private ErrorCode Judge(ControllerRequest head, Caller caller)
    {
        var (error, seen) = _fence.Judge(_seen, head, caller.Correlation, cluster.SelfEpoch, _granted.Latest);
        _seen = seen;
        if (error != Replication.Controllers.ErrorCode.None)
            log.LogInformation("refused {Request} of controller {Controller} in controller epoch {Epoch}: {Error}",
                head.GetType().Name, head.Controller, head.ControllerEpoch, error);
        return (ErrorCode)error;
    }
}
