using Reference.Coyote.Reports;

namespace Reference.Coyote.Runs;

/// <summary>A timer of the <see cref="Clock"/>. As with a real one, callbacks can overlap, and one that is under way
/// still runs after <see cref="Dispose"/>. Without a callback, it is the timeout of a blocking call.</summary>
internal sealed class VirtualTimer(Clock clock, Action? callback) : ITimer
{
    private const long LongestMs = uint.MaxValue - 1;

    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private TimeSpan _period;
    private bool _isDisposed;
    private int _running;
    private TaskCompletionSource? _drained;

    public TimeSpan SetAt { get; private set; }

    public TimeSpan Due { get; private set; }

    public Place Place { get; set; }

    public bool HasExpired { get; private set; }

    /// <summary>The real timer that the test holds in place of this one. It is never set.</summary>
    public Timer? Handle { get; init; }

    public bool IsDisposed => _isDisposed || Handle?.Change(Timeout.Infinite, Timeout.Infinite) == false;

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        (dueTime, period) = (Checked(dueTime, nameof(dueTime)), Checked(period, nameof(period)));
        if (IsDisposed) return false;
        clock.Remove(this);
        (SetAt, Due, _period) = (clock.Now, clock.Now + dueTime, period);
        if (dueTime != Timeout.InfiniteTimeSpan) clock.Add(this);
        return true;
    }

    /// <summary>Returns what must run now.</summary>
    public Action? Expire()
    {
        HasExpired = true;
        if (_period > TimeSpan.Zero) Due += _period;
        else clock.Remove(this);
        if (callback is null) return null;

        _running++;
        return () =>
        {
            Notes.IsTimerThread = true;
            if (_context is null) callback();
            else ExecutionContext.Run(_context, _ => callback(), null);
            if (--_running == 0) _drained?.TrySetResult();
        };
    }

    public void Dispose()
    {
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
