using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>The delays and timeouts for a simulation in which each ZAB server has a clock. Time is measured in clock
/// ticks. One clock tick is one heartbeat interval, or half of ZooKeeper's <c>tickTime</c> setting.</summary>
/// <param name="InitLimit">The setting <c>initLimit</c>, in units of <c>tickTime</c>.</param>
/// <param name="SyncLimit">The setting <c>syncLimit</c>, in units of <c>tickTime</c>.</param>
/// <param name="MessageTicks">The maximum number of times that the receiver's clock ticks while a message is in
/// flight.</param>
/// <param name="DiskTicks">The maximum number of times that a server's clock ticks during a disk write.</param>
/// <param name="Pauses">The total number of times that a server may be paused. A long pause also stands for a server
/// that dies without closing its connections.</param>
/// <param name="LongestPause">The longest pause, in ticks.</param>
public sealed record TimedSetup(
    int InitLimit, int SyncLimit, int MessageTicks, int DiskTicks, int Pauses, int LongestPause)
{
    private const int TickTime = 200;

    private ImmutableArray<int> _ticks =
        [.. Enum.GetValues<Alarm>().Select(alarm => TicksOf(alarm, new(TickTime, InitLimit, SyncLimit)))];

    /// <summary>Returns the number of ticks from the moment when an alarm is set until it fires.</summary>
    public int TicksOf(Alarm alarm) => _ticks[(int)alarm];

    internal TimedSetup With(Alarm alarm, int ticks) => this with { _ticks = _ticks.SetItem((int)alarm, ticks) };

    /// <summary>The longest time between a message and the response to this message, in ticks.</summary>
    /// <remarks>This includes the tick by which two clocks may differ.</remarks>
    public int RoundTrip => 2 * (MessageTicks + 1) + 1;

    /// <summary>The longest time that a leader has to wait for a message from a healthy follower, in clock ticks. This
    /// is one heartbeat interval plus one round trip.</summary>
    public int ContactTicks => TicksOf(Alarm.Heartbeat) + RoundTrip;

    /// <summary>The longest time for which a leader may continue without a quorum, in ticks (ZAB-TIME-2).</summary>
    /// <remarks>The limit covers two quorum checks, because the first check may still count followers that responded
    /// just before they failed.</remarks>
    public int LeaderLimit => 2 * TicksOf(Alarm.QuorumCheck) + MessageTicks + 1;

    /// <summary>The number of ticks within which a follower must give up on a dead leader (ZAB-TIME-3). Applies to
    /// followers that already serve clients.</summary>
    /// <remarks>The limit covers the delay of the leader's last message, and then the follower's timeout.</remarks>
    public int ServingLimit => MessageTicks + 1 + TicksOf(Alarm.LeaderSilent);

    /// <summary>If a leader dies while a follower is still joining it, the follower must give up within this many clock
    /// ticks (ZAB-TIME-3). A follower counts as joining until it serves clients.</summary>
    /// <remarks>In the worst case, a server wins the election, sends NEWEPOCH, and dies.</remarks>
    public int JoiningLimit =>
        MessageTicks + 1 + TicksOf(Alarm.ElectionSettles) + TicksOf(Alarm.Discovery)
        + DiskTicks + 1 + TicksOf(Alarm.Synchronization);

    private static int TicksOf(Alarm alarm, AlarmTimes times)
    {
        var tick = times.Of(Alarm.Heartbeat);
        return (int)((times.Of(alarm) + tick - 1) / tick);
    }
}
