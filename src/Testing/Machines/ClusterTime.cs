using Reference.Hosting;

namespace Reference.Testing.Machines;

/// <summary>The time of one cluster: the machine's time, plus what the test has skipped.</summary>
internal sealed class ClusterTime
{
    private readonly List<(long AtUs, long TotalMs)> _skips = [];
    private long _skippedMs;

    public long SkippedMs => Volatile.Read(ref _skippedMs);

    public long NowMs => SystemClock.Instance.NowMs + SkippedMs;

    public long WallMs => SystemClock.Instance.WallMs + SkippedMs;

    public void Skip(long ms)
    {
        lock (_skips) _skips.Add((SystemClock.Instance.NowUs, Interlocked.Add(ref _skippedMs, ms)));
    }

    /// <summary>Returns how many milliseconds the test had skipped before a time on the machine's clock.</summary>
    public long SkippedBefore(long machineUs)
    {
        lock (_skips) return _skips.FindLast(skip => skip.AtUs < machineUs).TotalMs;
    }
}
