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
    private const short FirstMetadataWithBrokerEpochs = 6;

    private readonly IRequestHandler?[] _routes = new IRequestHandler?[(int)Apis.Described[^1].Key + 1];
    private readonly object _gate = new();
    private readonly ControllerFence _fence = new();
    private readonly ControllerEpochCache _epochs = new(cluster.ReadControllerEpoch);
    private ControllerSeen _seen = ControllerSeen.None;
    private Task _lastOrder = Task.CompletedTask;

    /// <summary>Passes all requests with the given keys to another handler. Call it before the ports open.</summary>
    internal void Route(IRequestHandler handler, params ReadOnlySpan<ApiKey> keys)
    {
        foreach (var key in keys) _routes[(int)key] = handler;
    }

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
        _routes[(int)api.Key]?.Handle(api, request, caller) ?? Serve(api, request, caller);

    private async ValueTask<Message?> Serve(Api api, Message request, Caller caller) => request switch
    {
        ProduceRequest r => Answer(r, await partitions.Produce(r, caller).ConfigureAwait(false)),
        FetchRequest r => await partitions.Fetch(r, caller).ConfigureAwait(false),
        ListOffsetsRequest r => await partitions.ListOffsets(r, caller).ConfigureAwait(false),
        OffsetForLeaderEpochRequest r => await partitions.OffsetForLeaderEpoch(r, caller).ConfigureAwait(false),
        DeleteRecordsRequest r => await partitions.DeleteRecords(r).ConfigureAwait(false),
        MetadataRequest r => await creation.MetadataAsync(r, caller.Version, caller.Listener).ConfigureAwait(false),
        ApiVersionsRequest => ApiVersionsAnswer.All(),
        CreateTopicsRequest r => await controller.CreateTopicsAsync(r).ConfigureAwait(false),
        DeleteTopicsRequest r => await controller.DeleteTopicsAsync(r).ConfigureAwait(false),
        CreatePartitionsRequest r => await controller.CreatePartitionsAsync(r).ConfigureAwait(false),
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
        LeaderAndIsrRequest r => await RunOrder(r.ControllerEpoch, () => LeaderAndIsr(r, caller)).ConfigureAwait(false),
        StopReplicaRequest r =>
            await Confirm(r, RunOrder(r.ControllerEpoch, () => StopReplica(r, caller))).ConfigureAwait(false),
        UpdateMetadataRequest r =>
            await Confirm(r, RunOrder(r.ControllerEpoch, () => UpdateMetadata(r, caller))).ConfigureAwait(false),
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

    /// <summary>Carries out a controller's command after all earlier commands have finished. If the command's
    /// controller epoch is higher than any that the broker knows, the broker first reads the latest controller epoch
    /// from ZooKeeper.</summary>
    /// <remarks>Other commands don't wait while the broker reads the controller epoch.</remarks>
    private async Task<T> RunOrder<T>(int controllerEpoch, Func<Task<T>> order)
    {
        if (_fence.IsNeverGranted(controllerEpoch, _epochs.Latest)) await _epochs.ReadAgain().ConfigureAwait(false);
        return await RunSerially(order).ConfigureAwait(false);
    }

    /// <summary>Returns the broker's response to a controller command, once the command has finished. If the response
    /// confirms that a topic is deleted, this method first waits for the broker's unfinished ZooKeeper writes. A write
    /// that stayed in flight could change a new topic with the same name.</summary>
    [Rule("CTRL-DELETE-4")]
    private async Task<T> Confirm<T>(Message command, Task<T> running) where T : Message
    {
        var response = await running.ConfigureAwait(false);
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
    private Task<T> RunSerially<T>(Func<Task<T>> order)
    {
        lock (_gate)
        {
            var mine = RunAfter(_lastOrder, order);
            _lastOrder = mine;
            return mine;
        }
    }

    private static async Task<T> RunAfter<T>(Task before, Func<Task<T>> order)
    {
        // If the earlier command failed, its sender has already received the error.
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await order().ConfigureAwait(false);
    }

    private async Task<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request, Caller caller)
    {
        if (CheckEpochs(ControllerMessages.HeaderOf(request), caller) is var error && error != ErrorCode.None)
            return new() { Error = error };
        cluster.UpdateView(request);
        await cluster.Configs.ReadUncached(request.Topics.Select(t => t.Name)).ConfigureAwait(false);
        return await partitions.LeaderAndIsr(request).ConfigureAwait(false);
    }

    private async Task<StopReplicaResponse> StopReplica(StopReplicaRequest request, Caller caller)
    {
        if (CheckEpochs(ControllerMessages.HeaderOf(request), caller) is var error && error != ErrorCode.None)
            return new() { Error = error };
        return await partitions.StopReplica(request).ConfigureAwait(false);
    }

    private Task<UpdateMetadataResponse> UpdateMetadata(UpdateMetadataRequest request, Caller caller)
    {
        var (header, before) = (ControllerMessages.HeaderOf(request), _seen);
        var error = CheckEpochs(header, caller);
        if (error == ErrorCode.None)
        {
            var replacesAll = _fence.ReplacesAll(before, header);
            if (replacesAll && caller.Version < FirstMetadataWithBrokerEpochs)
                log.LogError("controller {Controller} is of a release that can't run beside this one: it sends "
                    + "UpdateMetadata {Version}, which lacks the broker epochs, so followers can't stay in sync. Stop "
                    + "all brokers, upgrade them, and start them again", header.Controller, caller.Version);
            cluster.UpdateView(request, replacesAll);
            controller.ProbeController(cluster.View.Controller);
            partitions.OnClusterChanged();
        }
        return Task.FromResult(new UpdateMetadataResponse { Error = error });
    }

    private ErrorCode CheckEpochs(ControllerRequest header, Caller caller)
    {
        var (error, seen) = _fence.Check(_seen, header, caller.Correlation, cluster.SelfEpoch, _epochs.Latest);
        _seen = seen;
        if (error != Replication.Controllers.ErrorCode.None)
            log.LogInformation("refused {Request} of controller {Controller} in controller epoch {Epoch}: {Error}",
                header.GetType().Name, header.Controller, header.ControllerEpoch, error);
        return (ErrorCode)error;
    }
}
