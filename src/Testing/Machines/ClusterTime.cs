using Reference.Hosting;

namespace Reference.Testing.Machines;

/// <summary>The time of one cluster: the machine's time, plus what the test has skipped.</summary>
internal sealed class ClusterTime
{
    private long _skippedMs;

    public long SkippedMs => Volatile.Read(ref _skippedMs);

    public long NowMs => SystemClock.Instance.NowMs + SkippedMs;

    public long WallMs => SystemClock.Instance.WallMs + SkippedMs;

    public void Skip(long ms) => Interlocked.Add(ref _skippedMs, ms);
}
