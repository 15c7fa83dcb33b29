namespace Reference.Replication.Groups;

/// <summary>The errors with which a coordinator responds. The values are Kafka's error codes.</summary>
public enum GroupError : short
{
    None = 0,
    LoadInProgress = 14,
    NotAvailable = 15,
    NotCoordinator = 16,
    IllegalGeneration = 22,
    InconsistentProtocol = 23,
    InvalidGroupId = 24,
    UnknownMemberId = 25,
    InvalidSessionTimeout = 26,
    RebalanceInProgress = 27,
    InvalidCommitOffsetSize = 28,
    NonEmptyGroup = 68,
    GroupIdNotFound = 69,
    FencedLeaderEpoch = 74,
    MemberIdRequired = 79,
    FencedInstanceId = 82,
    GroupMaxSizeReached = 81,
    InvalidProducerEpoch = 47,
    InvalidTxnState = 48,
    InvalidProducerIdMapping = 49,
    CoordinatorFenced = 52,
    InvalidRequest = 42,
    FencedMemberEpoch = 110,
    UnreleasedInstanceId = 111,
    UnsupportedAssignor = 112,
    StaleMemberEpoch = 113,
}
