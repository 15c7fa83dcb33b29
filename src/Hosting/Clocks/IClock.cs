namespace Reference.Hosting;

/// <summary>The clock that servers and clients use. Tests replace the machine's clock with a simulated clock.</summary>
public interface IClock
{
    /// <summary>The current time in milliseconds, on a clock that never goes back. Use this clock for
    /// timeouts.</summary>
    long NowMs { get; }

    /// <summary>The current time in microseconds, on a clock that never goes back. Use this clock for
    /// measurements.</summary>
    long NowUs { get; }

    /// <summary>The current date and time, in milliseconds since 1970 (Unix time). This clock can go back, so use it
    /// only for timestamps that clients see.</summary>
    long WallMs { get; }

    /// <summary>Waits for <paramref name="ms"/> milliseconds.</summary>
    Task Delay(long ms, CancellationToken cancellation);

    /// <summary>Waits for <c>ms</c> milliseconds, and ends on time even if the thread pool is busy. The code after the
    /// <c>await</c> can run on a shared timer thread. Keep that code short, or other timers will fire late.</summary>
    Task DelayPunctually(long ms, CancellationToken cancellation) => Delay(ms, cancellation);
}
