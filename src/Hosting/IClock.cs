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

    /// <summary>Waits for a number of milliseconds, and ends on time even if the process is busy. The code that resumes
    /// after the wait must finish quickly, or it holds up other callers of this method.</summary>
    Task DelayPunctually(long ms, CancellationToken cancellation) => Delay(ms, cancellation);
}
