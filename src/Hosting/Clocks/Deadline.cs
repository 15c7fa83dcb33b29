namespace Reference.Hosting;

/// <summary>Runs an action after a given time, unless the deadline is disposed earlier. For example, the action closes
/// a connection on which no data arrives.</summary>
public sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _met = new();

    /// <param name="clock">The clock that measures the time.</param>
    /// <param name="ms">The time until the action runs, in milliseconds.</param>
    /// <param name="missed">The action.</param>
    public Deadline(IClock clock, long ms, Action missed) => _ = WaitAsync(clock, ms, missed);

    /// <inheritdoc/>
    public void Dispose() => _met.Cancel();

    private async Task WaitAsync(IClock clock, long ms, Action missed)
    {
        if (await clock.TryDelay(ms, _met.Token).ConfigureAwait(false)) missed();
    }
}
