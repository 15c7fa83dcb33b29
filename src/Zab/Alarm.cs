namespace Reference.Zab;

/// <summary>The alarms that a server can set. An alarm rings only once, and must then be set again. No data is lost if
/// an alarm rings too early or too late.</summary>
public enum Alarm
{
    /// <summary>When this alarm rings, a server repeats its vote in the election. The alarm rings after 200 ms, or
    /// after <c>tickTime</c> if <c>tickTime</c> is shorter.</summary>
    ElectionResend,

    /// <summary>Once a candidate has a quorum of votes, the server waits briefly in case a better candidate appears.
    /// This timer ends the wait after 200 ms or <c>tickTime</c>, whichever is shorter.</summary>
    ElectionSettles,

    /// <summary>The timeout for a leader and its followers to agree on an epoch. The setting <c>initLimit</c>
    /// determines the length of the timeout.</summary>
    Discovery,

    /// <summary>This alarm rings after the time <c>initLimit</c>. By then, the followers must have copied the leader's
    /// history.</summary>
    Synchronization,

    /// <summary>When this alarm rings, a leader pings its followers. The alarm rings after half of
    /// <c>tickTime</c>.</summary>
    Heartbeat,

    /// <summary>When this alarm rings, a leader checks whether it has heard from a quorum. The setting <c>syncLimit</c>
    /// determines the alarm's delay.</summary>
    QuorumCheck,

    /// <summary>This alarm rings when a follower has received nothing from its leader for the time <c>syncLimit</c>.
    /// The follower then leaves its leader.</summary>
    LeaderSilent,
}
