using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies the duration of each ZAB timer, based on <c>tickTime</c>, <c>initLimit</c> and
/// <c>syncLimit</c>.</summary>
internal sealed record AlarmModel(long TickMs, long InitLimit, long SyncLimit)
{
    public const int MaxElectionWaitMs = 200;

    /// <summary>The settings in ZooKeeper's sample configuration.</summary>
    public static AlarmModel Default { get; } = new(TickMs: 2000, InitLimit: 10, SyncLimit: 5);

    public long DelayMs(Alarm alarm) => alarm switch
    {
        Alarm.Discovery or Alarm.Synchronization => InitLimit * TickMs,
        Alarm.QuorumCheck or Alarm.LeaderSilent => SyncLimit * TickMs,
        Alarm.Heartbeat => Math.Max(TickMs / 2, 1),
        _ => Math.Min(TickMs, MaxElectionWaitMs),
    };
}
