namespace Reference.Zab;

/// <summary>The timers that a server can set. Each timer fires only once, unless the server sets it again. No data is
/// lost if a timer fires too early or too late.</summary>
public enum Alarm
{
    /// <summary>When this alarm fires, a server repeats its vote in the election. The alarm fires after 200 ms, or
    /// after <c>tickTime</c> if <c>tickTime</c> is shorter.</summary>
    ElectionResend,

    /// <summary>A candidate with a quorum of votes waits briefly in case a better candidate appears. This alarm ends
    /// the wait after <see cref="AlarmTimes.FinalizeWait"/>. After a backoff, a new leader waits as long for its
    /// followers.</summary>
    ElectionSettles,

    /// <summary>The timeout for a leader and its followers to agree on an epoch. The setting <c>initLimit</c>
    /// determines the length of the timeout.</summary>
    Discovery,

    /// <summary>This alarm fires after the time <c>initLimit</c>. By then, the followers must have copied the leader's
    /// history. On a server that serves, it ends a backoff.</summary>
    Synchronization,

    /// <summary>When this alarm fires, a leader pings its followers. The alarm fires after half of
    /// <c>tickTime</c>.</summary>
    Heartbeat,

    /// <summary>When this alarm fires, an established leader checks whether it has heard from a quorum. The setting
    /// <c>syncLimit</c> determines the alarm's delay.</summary>
    QuorumCheck,

    /// <summary>This alarm fires when a follower has received nothing from its leader for the time <c>syncLimit</c>.
    /// The follower then leaves its leader.</summary>
    LeaderSilent,

    /// <summary>Ends a backoff in a recorded trace. No rule sets it, so a host needs no such timer.</summary>
    Backoff,
}
