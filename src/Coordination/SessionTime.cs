namespace Reference.Coordination;

/// <summary>Timing information about a client's session in a simulated run. Invariants use it to check that the session
/// expires neither too early nor too late.</summary>
/// <param name="IsProposed">Whether the leader has proposed the end of the session.</param>
/// <param name="IsPinging">Whether the client is alive and has sent a request in each third of its timeout.</param>
/// <param name="SilentTicks">How many ticks of the leader's clock the client has been dead. The count starts again with
/// each new leader.</param>
/// <param name="MaxTicks">The number of ticks after which the session of a dead client must have ended.</param>
public readonly record struct SessionEnd(bool IsProposed, bool IsPinging, int SilentTicks, int MaxTicks);

/// <summary>Invariants about session timeouts. They are true only if all clocks run at nearly the same speed, and if
/// messages arrive in time.</summary>
public static class SessionTime
{
    [Rule("COORD-TIME-1")]
    public static readonly Invariant<SessionEnd> ActiveSessionsStay = new("COORD-TIME-1",
        "a session doesn't expire if its client sends a request in each third of its timeout, even when the leader "
            + "changes",
        e => !(e.IsProposed && e.IsPinging));

    [Rule("COORD-TIME-2")]
    public static readonly Invariant<SessionEnd> DeadSessionsExpire = new("COORD-TIME-2",
        "the session of a dead client expires within the stated period, which starts again when the leader changes",
        e => e.IsProposed || e.SilentTicks <= e.MaxTicks);
}
