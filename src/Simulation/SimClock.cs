using Reference.Hosting;

namespace Reference.Simulation;

/// <summary>Simulates a clock. The simulation decides when the next timer expires, and the clock then jumps to the
/// timer's time.</summary>
internal sealed class SimClock(SimProcess process, long nowMs) : IClock
{
    private const long UnixMs = 1_700_000_000_000;

    private readonly List<Wait> _waits = [];

    /// <inheritdoc/>
    public long NowMs { get; private set; } = nowMs;

    /// <inheritdoc/>
    public long NowUs => NowMs * 1000;

    /// <inheritdoc/>
    public long WallMs => UnixMs + NowMs;

    /// <summary>The milliseconds until the next timer expires, or null if no timer is set.</summary>
    public long? NextInMs => _waits.Count == 0 ? null : Math.Max(0, _waits.Min(w => w.DueMs) - NowMs);

    /// <inheritdoc/>
    public Task Delay(long ms, CancellationToken cancellation)
    {
        process.World.CountActivity();
        if (process.IsDead) return SimProcess.Never<bool>();
        var wait = new Wait(NowMs + Math.Max(ms, 0), new());
        _waits.Add(wait);
        cancellation.Register(() =>
        {
            if (_waits.Remove(wait)) process.World.Events.Post(process, () => wait.Done.SetCanceled(cancellation));
        });
        return wait.Done.Task;
    }

    /// <summary>Moves the time forward without letting any timer expire.</summary>
    public void Advance(long ms) => NowMs += ms;

    /// <summary>Moves the time forward to the next timer, and lets this timer expire.</summary>
    public void FireNext()
    {
        var next = _waits.MinBy(w => w.DueMs)!;
        NowMs = Math.Max(NowMs, next.DueMs);
        _waits.Remove(next);
        process.World.Events.Post(process, next.Done.SetResult);
    }

    private sealed record Wait(long DueMs, TaskCompletionSource Done);
}
