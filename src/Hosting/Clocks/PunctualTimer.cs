namespace Reference.Hosting;

/// <summary>A timer that has its own thread. Its delays end on time even if all threads of the thread pool are
/// busy.</summary>
/// <param name="clock">The clock that measures the delays.</param>
public sealed class PunctualTimer(IClock clock)
{
    private readonly object _gate = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _delays = new();
    private Thread? _thread;

    /// <summary>The number of calls to <c>Delay</c> that are still waiting.</summary>
    internal int Count
    {
        get
        {
            lock (_gate) return _delays.Count;
        }
    }

    /// <summary>Waits for a number of milliseconds. The code after the delay runs on the timer's thread, so it must be
    /// quick and must not block.</summary>
    public async Task Delay(long ms, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource();
        lock (_gate)
        {
            _delays.Enqueue(done, clock.NowMs + ms);
            if (_thread is null) Start();
            else Monitor.Pulse(_gate);
        }
        using (cancellation.UnsafeRegister(_ => Cancel(done, cancellation), null))
            await done.Task.ConfigureAwait(false);
    }

    private void Cancel(TaskCompletionSource done, CancellationToken cancellation)
    {
        lock (_gate) _delays.Remove(done, out _, out _);
        done.TrySetCanceled(cancellation);
    }

    private void Start()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "punctual timer" };
        _thread.Start();
    }

    private void Run()
    {
        while (true) Next().TrySetResult();
    }

    private TaskCompletionSource Next()
    {
        lock (_gate)
        {
            while (true)
            {
                var leftMs = _delays.TryPeek(out _, out var dueMs) ? dueMs - clock.NowMs : Timeout.Infinite;
                if (_delays.Count > 0 && leftMs <= 0) return _delays.Dequeue();
                Monitor.Wait(_gate, (int)Math.Min(leftMs, int.MaxValue));
            }
        }
    }
}
