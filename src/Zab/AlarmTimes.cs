namespace Reference.Zab;

/// <summary>Computes when each alarm of a server fires. The times depend on settings in the configuration file
/// <c>zoo.cfg</c>.</summary>
/// <param name="TickTime">The setting <c>tickTime</c>: the length of a tick in milliseconds.</param>
/// <param name="InitLimit">The setting <c>initLimit</c>: how many ticks a follower may need to join its leader.</param>
/// <param name="SyncLimit">The setting <c>syncLimit</c>: how many ticks a leader or a follower may be silent.</param>
public readonly record struct AlarmTimes(int TickTime, int InitLimit, int SyncLimit)
{
    private const int MaxElectionMs = 200;

    /// <summary>The setting <c>finalizeWait</c>: how many milliseconds a candidate waits for a better one. Null means
    /// 200, or <c>tickTime</c> if that is less.</summary>
    public int? FinalizeWait { get; init; }

    /// <summary>The value of <see cref="PeerSettings.MaxUnansweredVotes"/> with which a server waits
    /// <c>syncLimit</c> for a silent candidate.</summary>
    public int MaxUnansweredVotes => MaxUnansweredVotesFor(Of);

    /// <summary>Computes <see cref="MaxUnansweredVotes"/> from any table of the alarms' times.</summary>
    internal static int MaxUnansweredVotesFor(Func<Alarm, long> timeOf) =>
        (int)Math.Min(int.MaxValue, (timeOf(Alarm.LeaderSilent) - 1) / timeOf(Alarm.ElectionResend) + 1);

    /// <summary>Returns the time from setting an alarm until it fires, in milliseconds.</summary>
    public long Of(Alarm alarm) => alarm switch
    {
        Alarm.ElectionSettles when FinalizeWait is { } wait => wait,
        // A candidate that spoke only once in each syncLimit would often be taken for silent.
        Alarm.ElectionResend when SyncLimit == 1 => Math.Min(MaxElectionMs, Of(Alarm.Heartbeat)),
        Alarm.ElectionResend or Alarm.ElectionSettles => Math.Min(MaxElectionMs, TickTime),
        Alarm.Discovery or Alarm.Synchronization => (long)InitLimit * TickTime,
        Alarm.Heartbeat => Math.Max(1, TickTime / 2),
        Alarm.QuorumCheck or Alarm.LeaderSilent or Alarm.Backoff => (long)SyncLimit * TickTime,
        _ => throw new ArgumentOutOfRangeException(nameof(alarm), alarm, "this alarm has no time"),
    };
}
