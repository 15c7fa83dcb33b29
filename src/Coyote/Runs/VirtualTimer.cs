using Reference.Coyote.Reports;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>What a timer is for, which decides on its <see cref="Stalls"/>.</summary>
internal enum Purpose
{
    Timer,

    /// <summary><c>Task.Delay</c> without a provider, <c>Thread.Sleep</c> or <c>Lock.TryEnter</c>.</summary>
    Delay,

    /// <summary>The end of any other blocking call, or of a wait for a semaphore.</summary>
    Timeout,
}

/// <summary>A timer of the <see cref="Clock"/>. As with a real one, callbacks can overlap, and one that is under way
/// still runs after <see cref="Dispose"/>. Without a callback, it is the timeout of a blocking call.</summary>
internal sealed class VirtualTimer(Clock clock, Action? callback, Purpose purpose = Purpose.Timer) : ITimer
{
    private const long LongestMs = uint.MaxValue - 1;

    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private TimeSpan _period;
    private bool _isDisposed;
    private int _running;
    private TaskCompletionSource? _drained;

    public Clock Clock => clock;

    public Purpose Purpose => purpose;

    /// <summary>The operation that has made the timer.</summary>
    public object? Setter { get; } = Internals.OperationOfThread;

    public TimeSpan Length { get; private set; }

    public TimeSpan SetAt { get; private set; }

    public TimeSpan Due { get; private set; }

    public Place Place { get; set; }

    public bool HasExpired { get; private set; }

    public bool HasCalledBack { get; private set; }

    public bool IsCallingBack => _running > 0;

    /// <summary>The real timer that the test holds in place of this one. It is never set.</summary>
    public ITimer? Handle { get; init; }

    public Action? Expiring { get; init; }

    public bool IsDisposed =>
        _isDisposed || Handle?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) == false;

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        (dueTime, period) = (Checked(dueTime, nameof(dueTime)), Checked(period, nameof(period)));
        if (IsDisposed) return false;
        ExploredThread.Touches(Location.Timers, Use.Write);
        clock.Remove(this);
        (SetAt, Due, Length, _period) = (clock.Now, clock.Now + dueTime, dueTime, period);
        if (dueTime != Timeout.InfiniteTimeSpan) clock.Add(this);
        return true;
    }

    /// <summary>Returns what must run now.</summary>
    public Action? Expire()
    {
        HasExpired = true;
        Expiring?.Invoke();
        if (_period > TimeSpan.Zero) (Due, Length) = (Due + _period, _period);
        else clock.Remove(this);
        if (callback is null) return null;

        _running++;
        return () =>
        {
            Notes.IsTimerThread = HasCalledBack = true;
            ExploredThread.Touches(Location.Waits, Use.Read);
            if (purpose != Purpose.Delay) ExploredThread.Current?.RunsLibrary();
            if (_context is null) callback();
            else ExecutionContext.Run(_context, _ => callback(), null);
            ExploredThread.Touches(Location.Waits, Use.Read);
            if (--_running == 0) _drained?.TrySetResult();
        };
    }

    public void Dispose()
    {
        // A stall may be possible only while this timer is gone and another isn't, which its handle may stop.
        var isSet = clock.Holds(this);
        ExploredThread.Touches(Location.Timers, isSet ? Use.Write : Use.Change);
        if (isSet) ExploredThread.Touches(Location.Library, Use.Read);
        _isDisposed = true;
        Handle?.Dispose();
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return _running == 0 ? default : new(Internals.Adopt((_drained ??= new()).Task));
    }

    /// <summary>Returns the whole milliseconds, which are all that a real timer takes.</summary>
    public static TimeSpan Checked(TimeSpan time, string name)
    {
        var milliseconds = (long)time.TotalMilliseconds;
        ArgumentOutOfRangeException.ThrowIfLessThan(milliseconds, Timeout.Infinite, name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(milliseconds, LongestMs, name);
        return TimeSpan.FromMilliseconds(milliseconds);
    }
}
