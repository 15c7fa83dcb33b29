using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>How long one broker holds back each response to a client.</summary>
internal sealed class ResponseDelay
{
    private Setting _setting = new(TimeSpan.Zero, new());

    /// <summary>Also releases the responses that the previous delay is holding back.</summary>
    public void Set(TimeSpan delay) => Interlocked.Exchange(ref _setting, new(delay, new())).Replaced.Cancel();

    /// <summary>Waits for a response's own delay, and then for the broker's. It never throws.</summary>
    /// <param name="readyMs">When the response could have been sent.</param>
    public async Task WaitAsync(ProcessClock clock, long readyMs, TimeSpan own, CancellationToken closed)
    {
        if (own > TimeSpan.Zero) await WaitAsync(own, closed).ConfigureAwait(false);
        var (delay, replaced) = Volatile.Read(ref _setting);
        if (delay == TimeSpan.Zero) return;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(closed, replaced.Token);
        await WaitAsync(delay, either.Token).ConfigureAwait(false);

        async Task WaitAsync(TimeSpan time, CancellationToken cancellation)
        {
            readyMs += (long)Math.Ceiling(time.TotalMilliseconds);
            // A timer may fire a little early, but a test that measures the delay mustn't see that.
            while (clock.NowMs <= readyMs && !cancellation.IsCancellationRequested)
                await clock.Until(readyMs + 1, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Setting(TimeSpan Delay, CancellationTokenSource Replaced);
}
