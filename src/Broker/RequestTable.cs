using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Monitoring;
using Reference.Broker.Nodes;
using Reference.Broker.Partitions;
using Reference.Broker.Quotas;
using Reference.Broker.Transactions;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Broker.Access.Needs;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.ResourceType;

namespace Reference.Broker;

/// <summary>Every request that a broker serves. A row names the API, which has the versions, then the handler, and then
/// the rights that the request needs. They are those of Kafka 3.9.</summary>
internal sealed class RequestTable(BrokerCluster cluster, IPartitions partitions, ControllerHost controller,
    TopicCreation creation, ConfigDescription configs, ConfigAlteration alteration, ProducerIds producers,
    GroupApis groups, ConsumerZnodes znodes, ControllerOrders orders, InnerHandlers? inner)
{
    private const short FirstVersionWithGroupNotFound = 6;
    private const string WithoutRoles = "This broker has zookeeper.connect. The command members shows its ensemble.";

    private readonly CoordinatorLookup _lookup = new(cluster, creation);

    public RequestRow[] Rows() =>
        [.. Open(), .. Records(), .. Topics(), .. Groups(), .. Transactions(), .. Operators(), .. Brokers()];

    public static MalformedRequestException Unsupported(Api api) => new($"{api.Key} isn't supported");

    private RequestRow[] Open() =>
    [
        For(Apis.ApiVersions, ListVersions).Open(),
        For(Apis.SaslHandshake, (_, _) => CredentialRequests.RefuseHandshake()).Open(),
        For(Apis.SaslAuthenticate, (_, _) => CredentialRequests.RefuseToken()).Open(),
        For(Apis.DescribeCluster, DescribeClusterAsync)
            .Showing((r, response, rights) => response.ClusterAuthorizedOperations =
                OperationsOnCluster(r.IncludeClusterAuthorizedOperations, rights)),
    ];

    private RequestRow[] Records() =>
    [
        For(Apis.Produce, ProduceAsync)
            .Whole(MayProduceAs, TransactionalId, (r, e) => new() { Topics = Refusals.Each(r.Topics, e, Refusals.Of) })
            .OnEach(Topic, Write, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        // The partitions ask for Read on each topic of a consumer's fetch session (IFetchRights).
        For(Apis.Fetch, FetchAsync)
            .Whole(MayFetchAs, Topic, Refusals.Of),
        For(Apis.ListOffsets, (r, caller) => partitions.ListOffsets(r, caller))
            .Each(r => ref r.Topics, (_, t, rights) => rights.IsBroker || MaySee(t.Name, rights),
                r => ref r.Topics, (_, t) => Refusals.Of(t, ErrorCode.TopicAuthorizationFailed)),
        For(Apis.OffsetForLeaderEpoch, (r, caller) => partitions.OffsetForLeaderEpoch(r, caller))
            .Each(r => ref r.Topics,
                (_, t, rights) => rights.MayOnCluster(ClusterAction) || MaySee(t.Name, rights),
                r => ref r.Topics, (_, t) => Refusals.Of(t, ErrorCode.TopicAuthorizationFailed)),
        For(Apis.DeleteRecords, (r, _) => partitions.DeleteRecords(r))
            .OnEach(Topic, Delete, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.DescribeProducers, (r, _, to) => to.Partitions.DescribeProducers(r))
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.OfProducers),
    ];

    private RequestRow[] Topics() =>
    [
        For(Apis.Metadata, (r, caller) => creation.MetadataAsync(r, caller.Version, caller.Listener, caller.TryCharge))
            .By(DescribeTopicsAsync),
        For(Apis.DescribeTopicPartitions, DescribePartitionsAsync)
            .By(DescribeVisiblePartitionsAsync),
        For(Apis.ListConfigResources, ListResourcesAsync)
            .OnCluster(DescribeConfigs, (_, e) => new() { Error = e }),
        For(Apis.CreateTopics, CreateTopicsAsync)
            .Each(r => ref r.Topics, (_, t, rights) => rights.IsCreatingBroker || MayCreate(t.Name, rights),
                r => ref r.Topics, (_, t) => NotCreated(t.Name, ErrorFor(Topic)))
            .Showing(HideFromCreator),
        For(Apis.DeleteTopics, (r, _) => controller.DeleteTopicsAsync(r))
            .By(DeleteTopicsAsync),
        For(Apis.CreatePartitions, (r, _) => controller.CreatePartitionsAsync(r))
            .OnEach(Topic, Alter, r => ref r.Topics, t => t.Name, r => ref r.Results,
                (t, e) => new() { Name = t.Name, Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.DescribeConfigs, (r, _) => inner?.Loggers?.DescribeAsync(r, configs) ?? configs.DescribeAsync(r))
            .Each(r => ref r.Resources,
                (_, c, rights) => MayConfigure(DescribeConfigs, c.Type, c.Name, rights), r => ref r.Results,
                (_, c) => NotDescribed(c, ErrorOf(c.Type))),
        For(Apis.AlterConfigs, (r, _) => alteration.ReplaceAsync(r))
            .Each(r => ref r.Resources,
                (_, c, rights) => MayConfigure(AlterConfigs, c.Type, c.Name, rights), r => ref r.Results,
                (_, c) => NotAltered(c.Type, c.Name, ErrorOf(c.Type))),
        For(Apis.IncrementalAlterConfigs,
                (r, caller) => inner?.Loggers?.AlterAsync(r, caller, alteration) ?? alteration.ApplyAsync(r))
            .Each(r => ref r.Resources,
                (_, c, rights) => MayConfigure(AlterConfigs, c.Type, c.Name, rights), r => ref r.Results,
                (_, c) => NotAltered(c.Type, c.Name, ErrorOf(c.Type))),
    ];

    private RequestRow[] Groups() =>
    [
        For(Apis.FindCoordinator, (r, caller) => _lookup.FindAsync(r, caller.Listener))
            .Whole(MayFindAny, Group, (r, _) => NotFound(ErrorFor(TypeOfKeys(r))))
            .Each(r => ref r.Keys, MayFind, r => ref r.Coordinators,
                (r, key) => NotFound(key, ErrorFor(TypeOfKeys(r)))),
        For(Apis.JoinGroup, (r, caller) => groups.JoinAsync(r, caller))
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.SyncGroup, (r, _) => groups.SyncAsync(r))
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.Heartbeat, (r, _) => groups.HeartbeatAsync(r))
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.LeaveGroup, (r, caller) => groups.LeaveAsync(r, caller.Version))
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.ConsumerGroupHeartbeat, (r, caller) => groups.HeartbeatAsync(r, caller))
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) })
            .Whole(MaySubscribe, Topic, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.ConsumerGroupDescribe, (r, _) => groups.DescribeAsync(r))
            .OnEach(Group, Describe, r => ref r.GroupIds, id => id, r => ref r.Groups,
                (id, e) => new() { GroupId = id, Error = e })
            .Showing(HideGroups),
        For(Apis.OffsetCommit, (r, caller) => caller.Version == 0 ? znodes.CommitAsync(r) : groups.CommitAsync(r))
            .On(Group, Read, r => r.GroupId, (r, e) => new() { Topics = Refusals.Each(r.Topics, e, Refusals.Of) })
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.OffsetFetch, (r, caller) => caller.Version == 0 ? znodes.FetchAsync(r) : groups.FetchAsync(r))
            .By(FetchOffsetsAsync),
        For(Apis.OffsetDelete, (r, _) => groups.DeleteOffsetsAsync(r))
            .On(Group, Delete, r => r.GroupId, (_, e) => new() { Error = e })
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.OfDeletion),
        For(Apis.DescribeGroups, DescribeGroupsAsync)
            .OnEach(Group, Describe, r => ref r.Groups, id => id, r => ref r.Groups,
                (id, e) => new() { GroupId = id, Error = e })
            .Showing(ShowOperations),
        For(Apis.DeleteGroups, (r, _) => groups.DeleteAsync(r))
            .OnEach(Group, Delete, r => ref r.Groups, id => id, r => ref r.Results,
                (id, e) => new() { GroupId = id, Error = e }),
        For(Apis.ListGroups, (r, _) => groups.ListAsync(r))
            .Showing((_, response, rights) => response.Groups = [.. response.Groups
                .Where(g => rights.MayOnCluster(Describe) || rights.May(Describe, Group, g.GroupId))]),
    ];

    private RequestRow[] Transactions() =>
    [
        For(Apis.InitProducerId,
                (r, caller) => inner?.Transactions.InitAsync(r, caller) ?? producers.AnswerAsync(r))
            .Whole((r, rights) => r.TransactionalId is not { } id || rights.Demand(Write, TransactionalId, id),
                TransactionalId, (_, e) => new() { Error = e })
            .Whole((r, rights) => r.TransactionalId is not null || MayBeIdempotent(rights), ResourceType.Cluster,
                (_, e) => new() { Error = e }),
        For(Apis.AddPartitionsToTxn, (r, caller, to) => to.Transactions.AddPartitionsAsync(r, caller))
            .By(AddPartitionsAsync),
        For(Apis.AddOffsetsToTxn, (r, caller, to) => to.Transactions.AddOffsetsAsync(r, caller))
            .On(TransactionalId, Write, r => r.TransactionalId, (_, e) => new() { Error = e })
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.EndTxn, (r, caller, to) => to.Transactions.EndAsync(r, caller))
            .On(TransactionalId, Write, r => r.TransactionalId, (_, e) => new() { Error = e }),
        For(Apis.TxnOffsetCommit, CommitInTransactionAsync)
            .On(TransactionalId, Write, r => r.TransactionalId, Refusals.Of)
            .On(Group, Read, r => r.GroupId, Refusals.Of)
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.DescribeTransactions, DescribeTransactionsAsync)
            .OnEach(TransactionalId, Describe, r => ref r.TransactionalIds, id => id, r => ref r.Transactions,
                (id, e) => new() { TransactionalId = id, Error = e })
            .Showing(HideTopics),
        For(Apis.ListTransactions, (r, _, to) => to.Search.ListAsync(r))
            .Showing((_, response, rights) => response.Transactions =
                [.. response.Transactions.Where(t => rights.May(Describe, TransactionalId, t.TransactionalId))]),
    ];

    private RequestRow[] Operators() =>
    [
        For(Apis.DescribeAcls, (r, _, to) => to.Acls.DescribeAsync(r))
            .OnCluster(Describe, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.CreateAcls, (r, _, to) => to.Acls.CreateAsync(r))
            .OnCluster(Alter, (r, e) => Refusals.Of(r, e, Refusals.Why(e))),
        For(Apis.DeleteAcls, (r, _, to) => to.Acls.DeleteAsync(r))
            .OnCluster(Alter, (r, e) => Refusals.Of(r, e, Refusals.Why(e))),
        For(Apis.DescribeQuorum, (r, _, to) => to.Controllers?.DescribeQuorumAsync(r) ?? Task.FromResult(
                new DescribeQuorumResponse { Error = ErrorCode.UnsupportedVersion, ErrorMessage = WithoutRoles }))
            .OnCluster(Describe, (_, e) => new() { Error = e }),
        For(Apis.DescribeUserScramCredentials, (r, _, to) => to.Credentials.DescribeAsync(r))
            .OnCluster(Describe, Refusals.Of),
        For(Apis.AlterUserScramCredentials, (r, _, to) => to.Credentials.AlterAsync(r))
            .OnCluster(Alter, Refusals.Of),
        For(Apis.DescribeClientQuotas, (r, _, to) => to.Quotas.DescribeAsync(r))
            .OnCluster(DescribeConfigs, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.AlterClientQuotas, (r, _, to) => to.Quotas.AlterAsync(r))
            .OnCluster(AlterConfigs, Refusals.Of),
        For(Apis.ListPartitionReassignments, (r, _) => controller.ListMovesAsync(r))
            .OnCluster(Describe, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.AlterPartitionReassignments, (r, _) => controller.MovePartitionsAsync(r))
            .OnCluster(Alter, Refusals.Of),
        For(Apis.DescribeLogDirs, (r, _, to) => to.Partitions.DescribeLogDirs(r))
            .OnCluster(Describe, (_, e) => new() { Error = e }),
        For(Apis.AlterReplicaLogDirs, (r, _, to) => to.Partitions.AlterReplicaLogDirs(r))
            .OnCluster(Alter, Refusals.Of),
        For(Apis.ElectLeaders, (r, _) => controller.ElectLeadersAsync(r))
            .OnCluster(Alter, Refusals.Of),
        For(Apis.UpdateFeatures, (r, _, to) => to.Features.UpdateAsync(r))
            .OnCluster(Alter, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
    ];

    [Rule("SEC-ACL-7")]
    private RequestRow[] Brokers() =>
    [
        For(Apis.LeaderAndIsr, (r, caller) => orders.LeaderAndIsr(r, caller))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.StopReplica, (r, caller) => orders.StopReplica(r, caller))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.UpdateMetadata, (r, caller) => orders.UpdateMetadata(r, caller))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.ControlledShutdown, (r, _) => controller.ControlledShutdownAsync(r))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.AlterPartition, (r, caller) => controller.AlterPartitionAsync(r, caller.Version))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.AllocateProducerIds, (r, _) => controller.AllocateProducerIdsAsync(r))
            .OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        // With Alter, an operator aborts a hanging transaction.
        For(Apis.WriteTxnMarkers, (r, _, to) =>
                r.Question is { } question ? to.Hanging.AnswerAsync(question) : to.Coordinators.Markers.WriteAsync(r))
            .Whole((_, rights) => rights.MayOnCluster(Alter)
                || rights.DemandOnCluster(ClusterAction), ResourceType.Cluster, Refusals.Of),
    ];

    private async ValueTask<Message?> ProduceAsync(ProduceRequest request, Caller caller) =>
        Answer(request, await partitions.Produce(request, caller).ConfigureAwait(false));

    private async ValueTask<Message?> FetchAsync(FetchRequest request, Caller caller) =>
        await partitions.Fetch(request, caller).ConfigureAwait(false);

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

    private ValueTask<Message?> ListVersions(ApiVersionsRequest request, Caller caller) =>
        new(request.ClientSoftwareName == BrokerProbe.Name
            ? new ApiVersionsResponse
            {
                UnreachedLeaders = [.. inner?.Contacts.UnreachedLeaders ?? [],
                    .. cluster.IsEnsembleStalling ? [cluster.Settings.BrokerId] : Array.Empty<int>()],
                SupportedFeatures = ApiVersionsAnswer.SupportedFeatures(),
            }
            : cluster.Settings.Node is not null ? ApiVersionsAnswer.OfNode(request, caller.Version, cluster.Features)
            : ApiVersionsAnswer.To(request, caller.Version, cluster.Features));

    private async ValueTask<Message?> CreateTopicsAsync(CreateTopicsRequest request, Caller caller) =>
        configs.WithSettings(await controller.CreateTopicsAsync(request).ConfigureAwait(false), request);

    private async Task<DescribeClusterResponse> DescribeClusterAsync(DescribeClusterRequest request, Caller caller) =>
        MetadataAnswer.Of(request, await ViewOn(caller.Listener).ConfigureAwait(false), cluster.ClusterId);

    private async ValueTask<Message?> ListResourcesAsync(ListConfigResourcesRequest request, Caller caller) =>
        ConfigResources.List(request, caller.Version, await ViewOn(caller.Listener).ConfigureAwait(false),
            GroupConfigs.NamesIn(cluster.Entities.Current.Keys));

    private async ValueTask<Message?> DescribePartitionsAsync(DescribeTopicPartitionsRequest r, Caller caller) =>
        new PartitionPages(await ViewOn(caller.Listener).ConfigureAwait(false), cluster.Settings.MaxPartitionsPerPage)
            .Describe(r);

    [Rule("SEC-ACL-6")]
    private async Task<DescribeTopicPartitionsResponse> DescribeVisiblePartitionsAsync(
        DescribeTopicPartitionsRequest r, Rights rights) =>
        new PartitionPages(await ViewOn(rights.Listener).ConfigureAwait(false), cluster.Settings.MaxPartitionsPerPage)
        {
            MaySee = topic => r.Topics is [] ? rights.May(Describe, Topic, topic) : MaySee(topic, rights),
            OperationsOn = topic => rights.OperationsOn(Topic, topic),
        }.Describe(r);

    private async Task<ClusterView> ViewOn(string? listener)
    {
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        return listener is null ? cluster.View : cluster.View.On(listener);
    }

    private async Task<DescribeGroupsResponse> DescribeGroupsAsync(DescribeGroupsRequest request, Caller caller)
    {
        var response = await groups.DescribeAsync(request).ConfigureAwait(false);
        if (caller.Version < FirstVersionWithGroupNotFound) return response;
        foreach (var group in response.Groups.Where(group => group.State == "Dead"))
            (group.Error, group.ErrorMessage, group.AuthorizedOperations) =
                (ErrorCode.GroupIdNotFound, "No classic group has this id.", int.MinValue);
        return response;
    }

    private async Task<TxnOffsetCommitResponse> CommitInTransactionAsync(
        TxnOffsetCommitRequest request, Caller caller, InnerHandlers to)
    {
        var error = await to.Transactions.AddOffsetsAsync(request, caller.Version).ConfigureAwait(false);
        return error == ErrorCode.None
            ? await groups.CommitAsync(request, caller.Version).ConfigureAwait(false)
            : Refusals.Of(request, error);
    }

    private async ValueTask<Message?> DescribeTransactionsAsync(DescribeTransactionsRequest r, Caller caller) =>
        TransactionViews.Describe(r, await ReportFor(Apis.DescribeTransactions).ConfigureAwait(false), cluster.View);

    private Task<TransactionsReport> ReportFor(Api api) => inner?.Coordinators.ReportAsync() ?? throw Unsupported(api);

    /// <summary>Adds no await, which matters for the frequent requests.</summary>
    private static RequestRow<TRequest, TResponse> For<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest, Caller, ValueTask<Message?>> handle)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        new(api.Key, handle);

    private static RequestRow<TRequest, TResponse> For<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest, Caller, ValueTask<TResponse>> handle)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        new(api.Key, async (request, caller) => await handle(request, caller).ConfigureAwait(false));

    private static RequestRow<TRequest, TResponse> For<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest, Caller, Task<TResponse>> handle)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        new(api.Key, async (request, caller) => await handle(request, caller).ConfigureAwait(false));

    private RequestRow<TRequest, TResponse> For<TRequest, TResponse>(
        Api<TRequest, TResponse> api, Func<TRequest, Caller, InnerHandlers, Task<TResponse>> handle)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        For(api, (request, caller) => handle(request, caller, inner ?? throw Unsupported(api)));
}

/// <summary>The handlers that only a <see cref="KafkaBroker"/> has, because the public constructor of
/// <see cref="RequestDispatch"/> doesn't take them.</summary>
internal sealed record InnerHandlers(OperatorRequests Partitions, Contacts Contacts, TransactionApis Transactions,
    TransactionHost Coordinators, AclRequests Acls, CredentialRequests Credentials, QuotaRequests Quotas,
    LoggerRequests? Loggers, FeatureRequests Features, TransactionSearch Search, HangingTransactionSweep Hanging,
    ControllerDialer? Controllers);
