using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>A date that never jumps, for timeouts that begin at stored times. It starts with the machine's date, and
/// then follows the monotonic clock.</summary>
internal sealed class SteadyClock(IClock clock)
{
    private const int NoticeableMs = 1000;

    private readonly long _offsetMs = clock.WallMs - clock.NowMs;

    public long NowMs => clock.NowMs + _offsetMs;

    /// <summary>How far the machine's date has moved ahead of this one. A small difference counts as none, so that a
    /// time is normally read back exactly as it was stored.</summary>
    public long WallOffsetMs => clock.WallMs - NowMs is var ms && Math.Abs(ms) >= NoticeableMs ? ms : 0;
}
