namespace Reference.Testing;

/// <summary>The requests of clients. The numbers are Kafka's API keys.</summary>
public enum KafkaRequest
{
    /// <summary>Appends records. With acks=0 it has no response that a fault could hit.</summary>
    Produce = 0,

    /// <summary>Reads records.</summary>
    Fetch = 1,

    /// <summary>Asks for the start or the end of a partition, or for the offset at a time.</summary>
    ListOffsets = 2,

    /// <summary>Asks for leaders. Only a request that names topics can get an error.</summary>
    Metadata = 3,

    /// <summary>Commits a group's offsets.</summary>
    OffsetCommit = 8,

    /// <summary>Reads a group's offsets.</summary>
    OffsetFetch = 9,

    /// <summary>Asks which broker coordinates a group.</summary>
    FindCoordinator = 10,

    /// <summary>Joins a group.</summary>
    JoinGroup = 11,

    /// <summary>Keeps a member's session alive.</summary>
    Heartbeat = 12,

    /// <summary>Leaves a group.</summary>
    LeaveGroup = 13,

    /// <summary>Gets a member's partitions.</summary>
    SyncGroup = 14,

    /// <summary>Creates topics.</summary>
    CreateTopics = 19,

    /// <summary>Deletes topics.</summary>
    DeleteTopics = 20,

    /// <summary>Gets the id of an idempotent or transactional producer.</summary>
    InitProducerId = 22,

    /// <summary>Adds partitions to a transaction. Only a producer's request can get an error.</summary>
    AddPartitionsToTxn = 24,

    /// <summary>Adds a group's offsets to a transaction.</summary>
    AddOffsetsToTxn = 25,

    /// <summary>Commits or aborts a transaction.</summary>
    EndTxn = 26,

    /// <summary>Commits a group's offsets as part of a transaction.</summary>
    TxnOffsetCommit = 28,

    /// <summary>Joins a group, stays in it or leaves it, with <c>group.protocol=consumer</c>.</summary>
    ConsumerGroupHeartbeat = 68,

    // The responses to these can be lost or late, but can't get an error.
    DescribeGroups = 15,
    ListGroups = 16,
    SaslHandshake = 17,
    ApiVersions = 18,
    DeleteRecords = 21,
    OffsetForLeaderEpoch = 23,
    WriteTxnMarkers = 27,
    DescribeAcls = 29,
    CreateAcls = 30,
    DeleteAcls = 31,
    DescribeConfigs = 32,
    AlterConfigs = 33,
    AlterReplicaLogDirs = 34,
    DescribeLogDirs = 35,
    SaslAuthenticate = 36,
    CreatePartitions = 37,
    DeleteGroups = 42,
    ElectLeaders = 43,
    IncrementalAlterConfigs = 44,
    AlterPartitionReassignments = 45,
    ListPartitionReassignments = 46,
    OffsetDelete = 47,
    DescribeClientQuotas = 48,
    AlterClientQuotas = 49,
    DescribeUserScramCredentials = 50,
    AlterUserScramCredentials = 51,
    DescribeQuorum = 55,
    UpdateFeatures = 57,
    DescribeCluster = 60,
    DescribeProducers = 61,
    DescribeTransactions = 65,
    ListTransactions = 66,
    ConsumerGroupDescribe = 69,
    ListConfigResources = 74,
    DescribeTopicPartitions = 75,
}
