using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>The dates of the other brokers, as their fetches and responses have told them. Thread-safe.</summary>
/// <param name="clock">This broker's clock.</param>
/// <param name="isShared">Whether all brokers read this very clock, as in a test cluster.</param>
[Rule("LOG-RETAIN-5")]
internal sealed class OtherClocks(IClock clock, bool isShared)
{
    /// <summary>A message's time under way is part of each reading.</summary>
    private const int NoticeableMs = 1000;

    // Each date is kept as its distance from our monotonic clock, so it goes on if its broker dies or our date jumps.
    private readonly Dictionary<BrokerId, long> _distancesMs = [];

    /// <summary>By how much this broker's date is ahead of all others, or null if it has heard none.</summary>
    public long? AheadMs
    {
        get
        {
            if (isShared) return 0;
            lock (_distancesMs)
                return _distancesMs.Count == 0 ? null
                    : clock.WallMs - clock.NowMs - _distancesMs.Values.Max() is >= NoticeableMs and var ms ? ms : 0;
        }
    }

    /// <param name="wallMs">The broker's Unix time, or −1 if its message has none.</param>
    public void Note(BrokerId broker, long wallMs)
    {
        if (wallMs < 0) return;
        lock (_distancesMs) _distancesMs[broker] = wallMs - clock.NowMs;
    }
}
