using Reference.Wire.Protocol;

namespace Reference.Wire.Messages;

/// <summary>The APIs of Kafka's protocol, with the versions that brokers serve. Clients receive this list, so
/// it must not contain a version that works only in part.</summary>
public static class Apis
{
    public static readonly Api<ProduceRequest, ProduceResponse> Produce =
        new(ApiKey.Produce, "0-13", flexible: "9+", lastByDefault: 11);

    public static readonly Api<FetchRequest, FetchResponse> Fetch =
        new(ApiKey.Fetch, "0-18", flexible: "12+", lastByDefault: 12);

    public static readonly Api<ListOffsetsRequest, ListOffsetsResponse> ListOffsets =
        new(ApiKey.ListOffsets, "0-11", flexible: "6+");

    public static readonly Api<MetadataRequest, MetadataResponse> Metadata =
        new(ApiKey.Metadata, "0-13", flexible: "9+", lastByDefault: 10);

    /// <summary>The API with which the controller tells a broker which partitions to lead or follow. In version 4, this
    /// project adds two tagged fields to Kafka's request: the replicas outside the ISR that are eligible to lead, and
    /// the broker epochs of the leaders and followers.</summary>
    public static readonly Api<LeaderAndIsrRequest, LeaderAndIsrResponse> LeaderAndIsr =
        new(ApiKey.LeaderAndIsr, "3-7", flexible: "4+", lastByDefault: 4);

    /// <summary>Brokers support StopReplica from version 3 on, because older versions lack the leader epoch of
    /// each partition (KIP-570).</summary>
    public static readonly Api<StopReplicaRequest, StopReplicaResponse> StopReplica =
        new(ApiKey.StopReplica, "3-4", flexible: "2+");

    /// <summary>The UpdateMetadata API. Since version 6, its requests can contain tagged fields. This implementation
    /// uses such a field to send the broker epochs.</summary>
    public static readonly Api<UpdateMetadataRequest, UpdateMetadataResponse> UpdateMetadata =
        new(ApiKey.UpdateMetadata, "5-8", flexible: "6+");

    public static readonly Api<ControlledShutdownRequest, ControlledShutdownResponse> ControlledShutdown =
        new(ApiKey.ControlledShutdown, "2-3", flexible: "3+");

    /// <summary>The OffsetCommit API. Version 0 stores a group's offsets in znodes. Later versions store them in the
    /// topic <c>__consumer_offsets</c>.</summary>
    public static readonly Api<OffsetCommitRequest, OffsetCommitResponse> OffsetCommit =
        new(ApiKey.OffsetCommit, "0-10", flexible: "8+", lastByDefault: 9);

    /// <summary>The API that reads a group's committed offsets. Version 0 reads them from znodes, and later versions
    /// read them from the topic <c>__consumer_offsets</c>.</summary>
    public static readonly Api<OffsetFetchRequest, OffsetFetchResponse> OffsetFetch =
        new(ApiKey.OffsetFetch, "0-10", flexible: "6+", lastByDefault: 7);

    public static readonly Api<FindCoordinatorRequest, FindCoordinatorResponse> FindCoordinator =
        new(ApiKey.FindCoordinator, "0-6", flexible: "3+", lastByDefault: 3);

    public static readonly Api<JoinGroupRequest, JoinGroupResponse> JoinGroup =
        new(ApiKey.JoinGroup, "0-9", flexible: "6+");

    public static readonly Api<HeartbeatRequest, HeartbeatResponse> Heartbeat =
        new(ApiKey.Heartbeat, "0-4", flexible: "4+");

    public static readonly Api<LeaveGroupRequest, LeaveGroupResponse> LeaveGroup =
        new(ApiKey.LeaveGroup, "0-5", flexible: "4+");

    public static readonly Api<SyncGroupRequest, SyncGroupResponse> SyncGroup =
        new(ApiKey.SyncGroup, "0-5", flexible: "4+");

    public static readonly Api<DescribeGroupsRequest, DescribeGroupsResponse> DescribeGroups =
        new(ApiKey.DescribeGroups, "0-6", flexible: "5+", lastByDefault: 5);

    public static readonly Api<ListGroupsRequest, ListGroupsResponse> ListGroups =
        new(ApiKey.ListGroups, "0-5", flexible: "3+");

    internal static readonly Api<SaslHandshakeRequest, SaslHandshakeResponse> SaslHandshake =
        new(ApiKey.SaslHandshake, "0-1", flexible: "2+");

    public static readonly Api<ApiVersionsRequest, ApiVersionsResponse> ApiVersions =
        new(ApiKey.ApiVersions, "0-4", flexible: "3+");

    public static readonly Api<CreateTopicsRequest, CreateTopicsResponse> CreateTopics =
        new(ApiKey.CreateTopics, "0-7", flexible: "5+");

    public static readonly Api<DeleteTopicsRequest, DeleteTopicsResponse> DeleteTopics =
        new(ApiKey.DeleteTopics, "0-6", flexible: "4+", lastByDefault: 5);

    public static readonly Api<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords =
        new(ApiKey.DeleteRecords, "0-2", flexible: "2+");

    public static readonly Api<InitProducerIdRequest, InitProducerIdResponse> InitProducerId =
        new(ApiKey.InitProducerId, "0-5", flexible: "2+");

    public static readonly Api<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse> OffsetForLeaderEpoch =
        new(ApiKey.OffsetForLeaderEpoch, "0-4", flexible: "4+");

    internal static readonly Api<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse> AddPartitionsToTxn =
        new(ApiKey.AddPartitionsToTxn, "0-5", flexible: "3+", lastByDefault: 3);

    internal static readonly Api<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> AddOffsetsToTxn =
        new(ApiKey.AddOffsetsToTxn, "0-4", flexible: "3+");

    internal static readonly Api<EndTxnRequest, EndTxnResponse> EndTxn =
        new(ApiKey.EndTxn, "0-5", flexible: "3+", lastByDefault: 4);

    internal static readonly Api<WriteTxnMarkersRequest, WriteTxnMarkersResponse> WriteTxnMarkers =
        new(ApiKey.WriteTxnMarkers, "0-2", flexible: "1+");

    internal static readonly Api<TxnOffsetCommitRequest, TxnOffsetCommitResponse> TxnOffsetCommit =
        new(ApiKey.TxnOffsetCommit, "0-5", flexible: "3+", lastByDefault: 4);

    internal static readonly Api<AclBindingFilter, DescribeAclsResponse> DescribeAcls =
        new(ApiKey.DescribeAcls, "0-3", flexible: "2+");

    internal static readonly Api<CreateAclsRequest, CreateAclsResponse> CreateAcls =
        new(ApiKey.CreateAcls, "0-3", flexible: "2+");

    internal static readonly Api<DeleteAclsRequest, DeleteAclsResponse> DeleteAcls =
        new(ApiKey.DeleteAcls, "0-3", flexible: "2+");

    public static readonly Api<DescribeConfigsRequest, DescribeConfigsResponse> DescribeConfigs =
        new(ApiKey.DescribeConfigs, "0-4", flexible: "4+");

    public static readonly Api<AlterConfigsRequest, AlterConfigsResponse> AlterConfigs =
        new(ApiKey.AlterConfigs, "0-2", flexible: "2+");

    internal static readonly Api<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse> AlterReplicaLogDirs =
        new(ApiKey.AlterReplicaLogDirs, "0-2", flexible: "2+");

    internal static readonly Api<DescribeLogDirsRequest, DescribeLogDirsResponse> DescribeLogDirs =
        new(ApiKey.DescribeLogDirs, "0-5", flexible: "2+");

    internal static readonly Api<SaslAuthenticateRequest, SaslAuthenticateResponse> SaslAuthenticate =
        new(ApiKey.SaslAuthenticate, "0-2", flexible: "2+");

    public static readonly Api<CreatePartitionsRequest, CreatePartitionsResponse> CreatePartitions =
        new(ApiKey.CreatePartitions, "0-3", flexible: "2+");

    public static readonly Api<DeleteGroupsRequest, DeleteGroupsResponse> DeleteGroups =
        new(ApiKey.DeleteGroups, "0-2", flexible: "2+");

    internal static readonly Api<ElectLeadersRequest, ElectLeadersResponse> ElectLeaders =
        new(ApiKey.ElectLeaders, "0-2", flexible: "2+");

    public static readonly Api<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
        IncrementalAlterConfigs = new(ApiKey.IncrementalAlterConfigs, "0-1", flexible: "1+");

    internal static readonly Api<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>
        AlterPartitionReassignments = new(ApiKey.AlterPartitionReassignments, "0-1", flexible: "0+");

    internal static readonly Api<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>
        ListPartitionReassignments = new(ApiKey.ListPartitionReassignments, "0", flexible: "0+");

    public static readonly Api<OffsetDeleteRequest, OffsetDeleteResponse> OffsetDelete =
        new(ApiKey.OffsetDelete, "0", flexible: "1+");

    internal static readonly Api<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>
        DescribeUserScramCredentials = new(ApiKey.DescribeUserScramCredentials, "0", flexible: "0+");

    internal static readonly Api<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>
        AlterUserScramCredentials = new(ApiKey.AlterUserScramCredentials, "0", flexible: "0+");

    internal static readonly Api<DescribeClientQuotasRequest, DescribeClientQuotasResponse> DescribeClientQuotas =
        new(ApiKey.DescribeClientQuotas, "0-1", flexible: "1+");

    internal static readonly Api<AlterClientQuotasRequest, AlterClientQuotasResponse> AlterClientQuotas =
        new(ApiKey.AlterClientQuotas, "0-1", flexible: "1+");

    internal static readonly Api<DescribeQuorumRequest, DescribeQuorumResponse> DescribeQuorum =
        new(ApiKey.DescribeQuorum, "0-2", flexible: "0+");

    internal static readonly Api<AlterPartitionRequest, AlterPartitionResponse> AlterPartition =
        new(ApiKey.AlterPartition, "0-3", flexible: "0+");

    internal static readonly Api<UpdateFeaturesRequest, UpdateFeaturesResponse> UpdateFeatures =
        new(ApiKey.UpdateFeatures, "0-2", flexible: "0+");

    internal static readonly Api<DescribeClusterRequest, DescribeClusterResponse> DescribeCluster =
        new(ApiKey.DescribeCluster, "0-2", flexible: "0+");

    internal static readonly Api<DescribeProducersRequest, DescribeProducersResponse> DescribeProducers =
        new(ApiKey.DescribeProducers, "0", flexible: "0+");

    internal static readonly Api<DescribeTransactionsRequest, DescribeTransactionsResponse> DescribeTransactions =
        new(ApiKey.DescribeTransactions, "0", flexible: "0+");

    internal static readonly Api<ListTransactionsRequest, ListTransactionsResponse> ListTransactions =
        new(ApiKey.ListTransactions, "0-2", flexible: "0+");

    internal static readonly Api<AllocateProducerIdsRequest, AllocateProducerIdsResponse> AllocateProducerIds =
        new(ApiKey.AllocateProducerIds, "0", flexible: "0+");

    internal static readonly Api<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse> ConsumerGroupHeartbeat =
        new(ApiKey.ConsumerGroupHeartbeat, "0-1", flexible: "0+");

    internal static readonly Api<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse> ConsumerGroupDescribe =
        new(ApiKey.ConsumerGroupDescribe, "0-1", flexible: "0+");

    internal static readonly Api<ListConfigResourcesRequest, ListConfigResourcesResponse> ListConfigResources =
        new(ApiKey.ListConfigResources, "0-1", flexible: "0+");

    internal static readonly Api<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>
        DescribeTopicPartitions = new(ApiKey.DescribeTopicPartitions, "0", flexible: "0+");

    /// <summary>All APIs that brokers serve, ordered by their keys.</summary>
    public static readonly ImmutableArray<Api> All =
    [
        Produce, Fetch, ListOffsets, Metadata, LeaderAndIsr, StopReplica, UpdateMetadata, ControlledShutdown,
        OffsetCommit, OffsetFetch, FindCoordinator, JoinGroup, Heartbeat, LeaveGroup, SyncGroup, DescribeGroups,
        ListGroups, SaslHandshake, ApiVersions, CreateTopics, DeleteTopics, DeleteRecords, InitProducerId,
        OffsetForLeaderEpoch, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn, WriteTxnMarkers, TxnOffsetCommit,
        DescribeAcls, CreateAcls, DeleteAcls, DescribeConfigs, AlterConfigs, AlterReplicaLogDirs, DescribeLogDirs,
        SaslAuthenticate, CreatePartitions, DeleteGroups, ElectLeaders, IncrementalAlterConfigs,
        AlterPartitionReassignments, ListPartitionReassignments, OffsetDelete, DescribeClientQuotas, AlterClientQuotas,
        DescribeUserScramCredentials, AlterUserScramCredentials, DescribeQuorum, AlterPartition, UpdateFeatures,
        DescribeCluster, DescribeProducers, DescribeTransactions, ListTransactions, AllocateProducerIds,
        ConsumerGroupHeartbeat, ConsumerGroupDescribe, ListConfigResources, DescribeTopicPartitions,
    ];

    private static readonly ImmutableDictionary<ApiKey, Api> ByKey = All.ToImmutableDictionary(api => api.Key);

    /// <summary>Returns the API with this key, or null if brokers don't serve it.</summary>
    public static Api? Of(ApiKey key) => ByKey.GetValueOrDefault(key);
}
