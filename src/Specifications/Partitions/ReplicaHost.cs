using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>A simulated broker that hosts one replica. The broker does what the replica asks for, such as writing to
/// disk, setting a timer or sending a fetch.</summary>
internal sealed record ReplicaHost(ReplicaState State, ReplicaDisk Disk)
{
    /// <summary>The value of replica.lag.time.max.ms.</summary>
    public const long MaxLagMs = 4;

    public static readonly BrokerId Me = new(1);

    /// <summary>The timers that the replica has set, and that haven't fired yet.</summary>
    public ImmutableArray<ReplicaAlarm> Timers { get; init; } = [];

    /// <summary>The follower's current request to its leader, such as a fetch, or null if there is none. The simulated
    /// broker keeps resending the request until the replica replaces or cancels it.</summary>
    public ReplicaEffect? Request { get; init; }

    /// <summary>Whether the replica has asked for a flush that hasn't begun yet.</summary>
    public bool WantsFlush { get; init; }

    /// <summary>The offset up to which the log is currently being flushed, or null if no flush is in
    /// progress.</summary>
    public long? FlushingTo { get; init; }

    public ReplicaHost Run(ReplicaEffect effect) => effect switch
    {
        SetAlarm e => this with { Timers = Timers.Remove(e.Alarm).Add(e.Alarm) },
        AskEpochEnd or Fetch => this with { Request = effect },
        StopFetching => this with { Request = null },
        Flush => this with { WantsFlush = true },
        Truncate or TruncateFully or DeleteLog => this with { Disk = Disk.After(effect), FlushingTo = null },
        _ => this with { Disk = Disk.After(effect) },
    };
}
