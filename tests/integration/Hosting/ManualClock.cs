using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>A clock that moves only when the test moves it.</summary>
internal sealed class ManualClock : IClock
{
    private readonly object _gate = new();
    private readonly List<(long DueMs, TaskCompletionSource Done)> _delays = [];
    private long _nowMs = 1_000_000;

    public long NowMs => Volatile.Read(ref _nowMs);

    public long NowUs => NowMs * 1000;

    public long WallMs => NowMs;

    /// <summary>The time until the last pending delay ends, or 0.</summary>
    public long LongestDelayMs
    {
        get
        {
            lock (_gate)
                return _delays.Where(one => !one.Done.Task.IsCompleted).Max(one => (long?)one.DueMs) - _nowMs ?? 0;
        }
    }

    /// <summary>Moves the clock forward, and completes the delays that are due.</summary>
    public void Advance(long ms)
    {
        List<(long DueMs, TaskCompletionSource Done)> due;
        lock (_gate)
        {
            Volatile.Write(ref _nowMs, _nowMs + ms);
            due = _delays.FindAll(delay => delay.DueMs <= _nowMs);
            _delays.RemoveAll(delay => delay.DueMs <= _nowMs);
        }
        foreach (var (_, done) in due) done.TrySetResult();
    }

    public Task Delay(long ms, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource();
        lock (_gate) _delays.Add((_nowMs + ms, done));
        cancellation.Register(() => done.TrySetCanceled(cancellation));
        return done.Task;
    }
}
