using System.Diagnostics;

namespace Reference.Hosting;

/// <summary>The clocks of the machine.</summary>
public sealed class SystemClock : IClock
{
    /// <summary>The clock that all parts of a process share.</summary>
    public static readonly SystemClock Instance = new();

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly PunctualTimer _punctual;

    /// <summary>Creates a clock whose time <see cref="NowMs"/> begins at 0.</summary>
    public SystemClock() => _punctual = new(this);

    /// <inheritdoc/>
    public long NowMs => NowUs / 1000;

    /// <inheritdoc/>
    public long NowUs => (long)Stopwatch.GetElapsedTime(_start).TotalMicroseconds;

    /// <inheritdoc/>
    public long WallMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    /// <remarks>.NET limits a delay to 49 days. A longer one never ends.</remarks>
    public Task Delay(long ms, CancellationToken cancellation) => Task.Delay(
        ms >= uint.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(ms, 0)), cancellation);

    /// <inheritdoc/>
    public Task DelayPunctually(long ms, CancellationToken cancellation) => _punctual.Delay(ms, cancellation);
}
