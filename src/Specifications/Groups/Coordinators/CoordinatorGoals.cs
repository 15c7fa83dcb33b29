namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The coverage goals for the simulation of a group coordinator: rare situations that the random runs are
/// expected to reach.</summary>
internal static class CoordinatorGoals
{
    public const string Assigned = "several members get their partitions";
    public const string DelayExtended = "the initial delay is extended";
    public const string StaticAwaited = "a rebalance waits again for static members";
    public const string SyncMissed = "a member doesn't send SyncGroup in time";
    public const string SessionEnded = "a session ends";
    public const string Restarted = "a static member restarts without a rebalance";
    public const string RestartsOverlap = "two static members restart at the same time";
    public const string RestartOvertaken = "a group changes while a static member restarts";
    public const string AssignmentFailed = "an assignment can't be stored";
    public const string Retried = "an empty group is stored again after a failure";
    public const string Expired = "an offset expires";
    public const string Deleted = "a group is deleted";
    public const string DeletedInRestart = "a group is deleted while a static member restarts";
    public const string DeletedInRetry = "a group is deleted before a failed write is repeated";
    public const string Restored = "members are restored from the log";

    public static ImmutableArray<string> All { get; } =
    [
        Assigned, DelayExtended, StaticAwaited, SyncMissed, SessionEnded, Restarted, RestartsOverlap, RestartOvertaken,
        AssignmentFailed, Retried, Expired, Deleted, DeletedInRestart, DeletedInRetry, Restored,
    ];
}
