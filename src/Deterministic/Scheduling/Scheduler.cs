namespace Reference.Deterministic.Scheduling;

/// <summary>Runs all code of a simulated cluster on one thread, in an order that depends only on the seed. The
/// simulated clock jumps to the time of the next scheduled callback, so waiting takes no real time.</summary>
internal sealed class Scheduler(int seed)
{
    private readonly PriorityQueue<Work, long> _queue = new();      // ordered by the time when the work is due
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private volatile string? _failure;

    /// <summary>The source of all random choices in the run.</summary>
    public Random Random { get; } = new(seed);

    /// <summary>The simulated time since the start of the run, in microseconds.</summary>
    public long NowUs { get; private set; }

    /// <summary>How many callbacks the scheduler has run.</summary>
    public long Steps { get; private set; }

    /// <summary>The reason why the run can't continue, or null.</summary>
    public string? Failure => _failure;

    /// <summary>Ends the simulated run as a failure. Any thread may call this method.</summary>
    public void Fail(string reason) => _failure ??= reason;

    /// <summary>Schedules an action that belongs to no process, such as the arrival of a packet.</summary>
    public void After(long us, Action action) => After(us, Work.Of(null, action));

    public void After(long us, Work work)
    {
        if (IsOnOwnThread()) _queue.Enqueue(work, NowUs + us);
    }

    /// <summary>Returns whether the caller is on the scheduler's thread. A call from any other thread fails the
    /// simulated run, because other threads aren't deterministic.</summary>
    public bool IsOnOwnThread()
    {
        if (Environment.CurrentManagedThreadId == _thread) return true;
        Fail($"simulated code ran on a thread that the scheduler doesn't control:\n{Environment.StackTrace}");
        return false;
    }

    /// <summary>Runs scheduled callbacks until <paramref name="isOver"/> returns true, the simulated run fails, or no
    /// callback is left.</summary>
    public void RunUntil(Func<bool> isOver)
    {
        var outer = SynchronizationContext.Current;
        try
        {
            while (_failure is null && !isOver() && _queue.TryDequeue(out var work, out var dueUs))
            {
                NowUs = dueUs;
                Steps++;
                SynchronizationContext.SetSynchronizationContext(work.Owner);
                if (work.Owner is null) work.Callback(work.State);
                else work.Owner.Run(work);
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }
}

/// <summary>A callback that the scheduler runs without interruption.</summary>
internal sealed record Work(Process? Owner, SendOrPostCallback Callback, object? State)
{
    public static Work Of(Process? owner, Action action) => new(owner, static state => ((Action)state!)(), action);
}
