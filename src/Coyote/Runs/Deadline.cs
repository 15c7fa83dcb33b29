namespace Reference.Coyote.Runs;

/// <summary>The timeout of a blocking call. If the run has no clock, only one of zero expires.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly bool _isZero;
    private readonly VirtualTimer? _timer;

    public Deadline(int millisecondsTimeout, Purpose purpose = Purpose.Timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(millisecondsTimeout, Timeout.Infinite);
        _isZero = millisecondsTimeout == 0;
        if (millisecondsTimeout <= 0 || Clock.Use() is not { } clock) return;
        _timer = new(clock, null, purpose);
        _timer.Change(TimeSpan.FromMilliseconds(millisecondsTimeout), Timeout.InfiniteTimeSpan);
    }

    public bool HasPassed => _isZero || _timer is { HasExpired: true };

    /// <summary>Whether a call can end early, which Coyote's version of it would ignore.</summary>
    public static bool Applies(int milliseconds, CancellationToken cancellation = default) =>
        (milliseconds != Timeout.Infinite || cancellation.CanBeCanceled) && Clock.Use() is not null;

    public static int Ms(TimeSpan timeout) => (long)timeout.TotalMilliseconds is >= -1 and <= int.MaxValue and var ms
        ? (int)ms
        : throw new ArgumentOutOfRangeException(nameof(timeout));

    /// <summary>Blocks until the condition holds, and returns false if the time is up first.</summary>
    public static bool Await(Func<bool> condition, int milliseconds, Purpose purpose = Purpose.Timeout,
        CancellationToken cancellation = default)
    {
        using var deadline = new Deadline(milliseconds, purpose);
        return deadline.Await(condition, cancellation);
    }

    public bool Await(Func<bool> condition, CancellationToken cancellation = default)
    {
        // Otherwise a loop that polls would never let another task run.
        if (_isZero) Microsoft.Coyote.Runtime.Operation.ScheduleNext();
        var holds = false;
        Internals.PauseUntil(() => (holds = condition()) || HasPassed || cancellation.IsCancellationRequested);
        if (!holds) cancellation.ThrowIfCancellationRequested();
        return holds;
    }

    public void Dispose() => _timer?.Dispose();
}
