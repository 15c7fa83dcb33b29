namespace Reference.Replication.Controllers;

/// <summary>The error codes that the controller and the brokers return. The values are the numbers that Kafka's
/// protocol uses.</summary>
public enum ErrorCode : short
{
    None = 0,
    UnknownTopicOrPartition = 3,
    LeaderNotAvailable = 5,
    RequestTimedOut = 7,
    StaleControllerEpoch = 11,
    InvalidTopic = 17,
    TopicAlreadyExists = 36,
    InvalidPartitions = 37,
    InvalidReplicationFactor = 38,
    InvalidReplicaAssignment = 39,
    InvalidConfig = 40,
    NotController = 41,
    InvalidRequest = 42,
    KafkaStorageError = 56,
    ReassignmentInProgress = 60,
    TopicDeletionDisabled = 73,
    FencedLeaderEpoch = 74,
    StaleBrokerEpoch = 77,
    PreferredLeaderNotAvailable = 80,
    EligibleLeadersNotAvailable = 83,
    ElectionNotNeeded = 84,
    NoReassignmentInProgress = 85,
    InvalidUpdateVersion = 95,
    UnknownTopicId = 100,
    BrokerIdNotRegistered = 102,
    IneligibleReplica = 107,
    UnknownServerError = -1,
}
