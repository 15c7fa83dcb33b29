using Reference.Wire.Protocol;

namespace Reference.Wire.Messages;

/// <summary>All Kafka APIs that brokers serve. Clients receive this list, so it must not contain an API that works only
/// in part.</summary>
public static class Apis
{
    /// <summary>Brokers support Produce from version 0 on. Version 0 is needed for the client library librdkafka:
    /// before release 2.12, it compresses records only if the broker offers that version.</summary>
    public static readonly Api<ProduceRequest, ProduceResponse> Produce =
        new(ApiKey.Produce, 0, 8, Versions.Parse("9+"));

    /// <summary>Brokers don't support versions of Fetch before 4, because those versions use older batch formats than
    /// the one that brokers store.</summary>
    public static readonly Api<FetchRequest, FetchResponse> Fetch = new(ApiKey.Fetch, 4, 11, Versions.Parse("12+"));

    /// <summary>Brokers don't support version 0 of ListOffsets, because that version returns a list of offsets for each
    /// timestamp instead of one offset.</summary>
    public static readonly Api<ListOffsetsRequest, ListOffsetsResponse> ListOffsets =
        new(ApiKey.ListOffsets, 1, 5, Versions.Parse("6+"));

    public static readonly Api<MetadataRequest, MetadataResponse> Metadata =
        new(ApiKey.Metadata, 0, 8, Versions.Parse("9+"));

    /// <summary>The API with which the controller tells a broker which partitions to lead or follow. In version 4, this
    /// project adds two tagged fields to Kafka's request: the replicas outside the ISR that are eligible to lead, and
    /// the broker epochs of the leaders and followers.</summary>
    public static readonly Api<LeaderAndIsrRequest, LeaderAndIsrResponse> LeaderAndIsr =
        new(ApiKey.LeaderAndIsr, 3, 4, Versions.Parse("4+"));

    /// <summary>Brokers support only version 3 of StopReplica, because older versions lack the leader epoch of each
    /// partition (KIP-570).</summary>
    public static readonly Api<StopReplicaRequest, StopReplicaResponse> StopReplica =
        new(ApiKey.StopReplica, 3, 3, Versions.Parse("2+"));

    /// <summary>The UpdateMetadata API. Since version 6, its requests can contain tagged fields. This implementation
    /// uses such a field to send the broker epochs.</summary>
    public static readonly Api<UpdateMetadataRequest, UpdateMetadataResponse> UpdateMetadata =
        new(ApiKey.UpdateMetadata, 5, 6, Versions.Parse("6+"));

    public static readonly Api<ControlledShutdownRequest, ControlledShutdownResponse> ControlledShutdown =
        new(ApiKey.ControlledShutdown, 2, 2, Versions.Parse("3+"));

    /// <summary>The OffsetCommit API. Version 0 stores a group's offsets in znodes. Later versions store them in the
    /// topic <c>__consumer_offsets</c>.</summary>
    public static readonly Api<OffsetCommitRequest, OffsetCommitResponse> OffsetCommit =
        new(ApiKey.OffsetCommit, 0, 7, Versions.Parse("8+"));

    /// <summary>The API that reads a group's committed offsets. Version 0 reads them from znodes, and later versions
    /// read them from the topic <c>__consumer_offsets</c>.</summary>
    public static readonly Api<OffsetFetchRequest, OffsetFetchResponse> OffsetFetch =
        new(ApiKey.OffsetFetch, 0, 5, Versions.Parse("6+"));

    public static readonly Api<FindCoordinatorRequest, FindCoordinatorResponse> FindCoordinator =
        new(ApiKey.FindCoordinator, 0, 2, Versions.Parse("3+"));

    public static readonly Api<JoinGroupRequest, JoinGroupResponse> JoinGroup =
        new(ApiKey.JoinGroup, 0, 5, Versions.Parse("6+"));

    public static readonly Api<HeartbeatRequest, HeartbeatResponse> Heartbeat =
        new(ApiKey.Heartbeat, 0, 3, Versions.Parse("4+"));

    public static readonly Api<LeaveGroupRequest, LeaveGroupResponse> LeaveGroup =
        new(ApiKey.LeaveGroup, 0, 3, Versions.Parse("4+"));

    public static readonly Api<SyncGroupRequest, SyncGroupResponse> SyncGroup =
        new(ApiKey.SyncGroup, 0, 3, Versions.Parse("4+"));

    public static readonly Api<DescribeGroupsRequest, DescribeGroupsResponse> DescribeGroups =
        new(ApiKey.DescribeGroups, 0, 4, Versions.Parse("5+"));

    public static readonly Api<ListGroupsRequest, ListGroupsResponse> ListGroups =
        new(ApiKey.ListGroups, 0, 2, Versions.Parse("3+"));

    public static readonly Api<ApiVersionsRequest, ApiVersionsResponse> ApiVersions =
        new(ApiKey.ApiVersions, 0, 3, Versions.Parse("3+"));

    public static readonly Api<CreateTopicsRequest, CreateTopicsResponse> CreateTopics =
        new(ApiKey.CreateTopics, 0, 4, Versions.Parse("5+"));

    public static readonly Api<DeleteTopicsRequest, DeleteTopicsResponse> DeleteTopics =
        new(ApiKey.DeleteTopics, 0, 3, Versions.Parse("4+"));

    public static readonly Api<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords =
        new(ApiKey.DeleteRecords, 0, 1, Versions.Parse("2+"));

    public static readonly Api<InitProducerIdRequest, InitProducerIdResponse> InitProducerId =
        new(ApiKey.InitProducerId, 0, 1, Versions.Parse("2+"));

    public static readonly Api<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse> OffsetForLeaderEpoch =
        new(ApiKey.OffsetForLeaderEpoch, 0, 3, Versions.Parse("4+"));

    public static readonly Api<DescribeConfigsRequest, DescribeConfigsResponse> DescribeConfigs =
        new(ApiKey.DescribeConfigs, 0, 2, Versions.Parse("4+"));

    public static readonly Api<AlterConfigsRequest, AlterConfigsResponse> AlterConfigs =
        new(ApiKey.AlterConfigs, 0, 1, Versions.Parse("2+"));

    public static readonly Api<CreatePartitionsRequest, CreatePartitionsResponse> CreatePartitions =
        new(ApiKey.CreatePartitions, 0, 1, Versions.Parse("2+"));

    public static readonly Api<DeleteGroupsRequest, DeleteGroupsResponse> DeleteGroups =
        new(ApiKey.DeleteGroups, 0, 1, Versions.Parse("2+"));

    public static readonly Api<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
        IncrementalAlterConfigs = new(ApiKey.IncrementalAlterConfigs, 0, 0, Versions.Parse("1+"));

    public static readonly Api<OffsetDeleteRequest, OffsetDeleteResponse> OffsetDelete =
        new(ApiKey.OffsetDelete, 0, 0, Versions.Parse("1+"));

    /// <summary>All APIs, ordered by their keys.</summary>
    public static readonly ImmutableArray<Api> All =
    [
        Produce, Fetch, ListOffsets, Metadata, LeaderAndIsr, StopReplica, UpdateMetadata, ControlledShutdown,
        OffsetCommit, OffsetFetch, FindCoordinator, JoinGroup, Heartbeat, LeaveGroup, SyncGroup, DescribeGroups,
        ListGroups, ApiVersions, CreateTopics, DeleteTopics, DeleteRecords, InitProducerId, OffsetForLeaderEpoch,
        DescribeConfigs, AlterConfigs, CreatePartitions, DeleteGroups, IncrementalAlterConfigs, OffsetDelete,
    ];

    private static readonly ImmutableDictionary<ApiKey, Api> ByKey = All.ToImmutableDictionary(api => api.Key);

    /// <summary>Returns the API with this key, or null if brokers don't serve it.</summary>
    public static Api? Of(ApiKey key) => ByKey.GetValueOrDefault(key);
}
