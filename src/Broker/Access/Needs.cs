using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.ResourceType;

namespace Reference.Broker.Access;

/// <summary>The table of the rights that each request needs. They are those of Kafka 3.9.</summary>
internal static partial class Needs
{
    private static readonly Dictionary<ApiKey, Need> Rows =
        ((Need[])[.. Open(), .. Records(), .. Topics(), .. Groups(), .. Transactions(), .. Operators(), .. Brokers()])
        .ToDictionary(row => row.Key);

    /// <summary>Returns null for a request without a row, which nobody may send.</summary>
    public static Need? Of(ApiKey key) => Rows.GetValueOrDefault(key);

    private static Need[] Open() =>
    [
        For(Apis.ApiVersions),
        For(Apis.SaslHandshake),
        For(Apis.SaslAuthenticate),
        For(Apis.DescribeCluster).Showing((r, response, rights) => response.ClusterAuthorizedOperations =
            OperationsOnCluster(r.IncludeClusterAuthorizedOperations, rights)),
    ];

    private static Need[] Records() =>
    [
        For(Apis.Produce)
            .Whole(MayProduceAs, TransactionalId, (r, e) => new() { Topics = Refusals.Each(r.Topics, e, Refusals.Of) })
            .OnEach(Topic, Write, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        // The partitions ask for Read on each topic of a consumer's fetch session (IFetchRights).
        For(Apis.Fetch).Whole(MayFetchAs, Topic, Refusals.Of),
        For(Apis.ListOffsets).Each(r => ref r.Topics, (_, t, rights) => rights.IsBroker || MaySee(t.Name, rights),
            r => ref r.Topics, (_, t) => Refusals.Of(t, ErrorCode.TopicAuthorizationFailed)),
        For(Apis.OffsetForLeaderEpoch).Each(r => ref r.Topics,
            (_, t, rights) => rights.MayOnCluster(ClusterAction) || MaySee(t.Name, rights),
            r => ref r.Topics, (_, t) => Refusals.Of(t, ErrorCode.TopicAuthorizationFailed)),
        For(Apis.DeleteRecords).OnEach(Topic, Delete, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.DescribeProducers)
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.OfProducers),
    ];

    private static Need[] Topics() =>
    [
        For(Apis.Metadata).By(DescribeTopicsAsync),
        For(Apis.CreateTopics)
            .Each(r => ref r.Topics, (_, t, rights) => rights.IsCreatingBroker || MayCreate(t.Name, rights),
                r => ref r.Topics, (_, t) => NotCreated(t.Name, Need.ErrorFor(Topic)))
            .Showing(HideFromCreator),
        For(Apis.DeleteTopics).By(DeleteTopicsAsync),
        For(Apis.CreatePartitions).OnEach(Topic, Alter, r => ref r.Topics, t => t.Name, r => ref r.Results,
            (t, e) => new() { Name = t.Name, Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.DescribeConfigs).Each(r => ref r.Resources,
            (_, c, rights) => MayConfigure(DescribeConfigs, c.Type, c.Name, rights), r => ref r.Results,
            (_, c) => NotDescribed(c, ErrorOf(c.Type))),
        For(Apis.AlterConfigs).Each(r => ref r.Resources,
            (_, c, rights) => MayConfigure(AlterConfigs, c.Type, c.Name, rights), r => ref r.Results,
            (_, c) => NotAltered(c.Type, c.Name, ErrorOf(c.Type))),
        For(Apis.IncrementalAlterConfigs).Each(r => ref r.Resources,
            (_, c, rights) => MayConfigure(AlterConfigs, c.Type, c.Name, rights), r => ref r.Results,
            (_, c) => NotAltered(c.Type, c.Name, ErrorOf(c.Type))),
    ];

    private static Need[] Groups() =>
    [
        For(Apis.FindCoordinator)
            .Whole(MayFindAny, Group, (r, _) => NotFound(Need.ErrorFor(TypeOfKeys(r))))
            .Each(r => ref r.Keys, MayFind, r => ref r.Coordinators,
                (r, key) => NotFound(key, Need.ErrorFor(TypeOfKeys(r)))),
        For(Apis.JoinGroup).On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.SyncGroup).On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.Heartbeat).On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.LeaveGroup).On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.OffsetCommit)
            .On(Group, Read, r => r.GroupId, (r, e) => new() { Topics = Refusals.Each(r.Topics, e, Refusals.Of) })
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.OffsetFetch).By(FetchOffsetsAsync),
        For(Apis.OffsetDelete).On(Group, Delete, r => r.GroupId, (_, e) => new() { Error = e })
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.OfDeletion),
        For(Apis.DescribeGroups)
            .OnEach(Group, Describe, r => ref r.Groups, id => id, r => ref r.Groups,
                (id, e) => new() { GroupId = id, Error = e })
            .Showing(ShowOperations),
        For(Apis.DeleteGroups).OnEach(Group, Delete, r => ref r.Groups, id => id, r => ref r.Results,
            (id, e) => new() { GroupId = id, Error = e }),
        For(Apis.ListGroups).Showing((_, response, rights) => response.Groups =
            [.. response.Groups.Where(g => rights.MayOnCluster(Describe) || rights.May(Describe, Group, g.GroupId))]),
    ];

    private static Need[] Transactions() =>
    [
        For(Apis.InitProducerId)
            .Whole((r, rights) => r.TransactionalId is not { } id || rights.Demand(Write, TransactionalId, id),
                TransactionalId, (_, e) => new() { Error = e })
            .Whole((r, rights) => r.TransactionalId is not null || MayBeIdempotent(rights), ResourceType.Cluster,
                (_, e) => new() { Error = e }),
        For(Apis.AddPartitionsToTxn).By(AddPartitionsAsync),
        For(Apis.AddOffsetsToTxn).On(TransactionalId, Write, r => r.TransactionalId, (_, e) => new() { Error = e })
            .On(Group, Read, r => r.GroupId, (_, e) => new() { Error = e }),
        For(Apis.EndTxn).On(TransactionalId, Write, r => r.TransactionalId, (_, e) => new() { Error = e }),
        For(Apis.TxnOffsetCommit).On(TransactionalId, Write, r => r.TransactionalId, Refusals.Of)
            .On(Group, Read, r => r.GroupId, Refusals.Of)
            .OnEach(Topic, Read, r => ref r.Topics, t => t.Name, r => ref r.Topics, Refusals.Of),
        For(Apis.DescribeTransactions)
            .OnEach(TransactionalId, Describe, r => ref r.TransactionalIds, id => id, r => ref r.Transactions,
                (id, e) => new() { TransactionalId = id, Error = e })
            .Showing(HideTopics),
        For(Apis.ListTransactions).Showing((_, response, rights) => response.Transactions =
            [.. response.Transactions.Where(t => rights.May(Describe, TransactionalId, t.TransactionalId))]),
    ];

    private static Need[] Operators() =>
    [
        For(Apis.DescribeAcls).OnCluster(Describe, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.CreateAcls).OnCluster(Alter, (r, e) => Refusals.Of(r, e, Refusals.Why(e))),
        For(Apis.DeleteAcls).OnCluster(Alter, (r, e) => Refusals.Of(r, e, Refusals.Why(e))),
        For(Apis.DescribeUserScramCredentials).OnCluster(Describe, Refusals.Of),
        For(Apis.AlterUserScramCredentials).OnCluster(Alter, Refusals.Of),
        For(Apis.DescribeClientQuotas)
            .OnCluster(DescribeConfigs, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.AlterClientQuotas).OnCluster(AlterConfigs, Refusals.Of),
        For(Apis.ListPartitionReassignments)
            .OnCluster(Describe, (_, e) => new() { Error = e, ErrorMessage = Refusals.Why(e) }),
        For(Apis.AlterPartitionReassignments).OnCluster(Alter, Refusals.Of),
        For(Apis.DescribeLogDirs).OnCluster(Describe, (_, e) => new() { Error = e }),
        For(Apis.AlterReplicaLogDirs).OnCluster(Alter, Refusals.Of),
        For(Apis.ElectLeaders).OnCluster(Alter, Refusals.Of),
    ];

    [Rule("SEC-ACL-7")]
    private static Need[] Brokers() =>
    [
        For(Apis.LeaderAndIsr).OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.StopReplica).OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.UpdateMetadata).OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        For(Apis.ControlledShutdown).OnCluster(ClusterAction, (_, e) => new() { Error = e }),
        // With Alter, an operator aborts a hanging transaction.
        For(Apis.WriteTxnMarkers).Whole((_, rights) => rights.MayOnCluster(Alter)
            || rights.DemandOnCluster(ClusterAction), ResourceType.Cluster, Refusals.Of),
    ];

    private static Need<TRequest, TResponse> For<TRequest, TResponse>(Api<TRequest, TResponse> api)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        new(api.Key);

    private static bool MaySee(string topic, Rights rights) => rights.Demand(Describe, Topic, topic);

    private static async Task<TResponse> PassAsync<TResponse>(ValueTask<Message?> pending) where TResponse : Message =>
        (TResponse)(await pending.ConfigureAwait(false))!;
}
