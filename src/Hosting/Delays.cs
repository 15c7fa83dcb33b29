namespace Reference.Hosting;

/// <summary>Waits for a clock without throwing an exception on cancellation. Most timeouts are cancelled, and an
/// exception for each of them would waste CPU time.</summary>
public static class Delays
{
    /// <summary>Waits for a number of milliseconds. Returns false if the wait was cancelled.</summary>
    public static async Task<bool> TryDelay(this IClock clock, long ms, CancellationToken cancellation)
    {
        // Coyote can control WhenAny with an array, but doesn't know ConfigureAwaitOptions.SuppressThrowing.
        var delay = await Task.WhenAny(new[] { clock.Delay(ms, cancellation) }).ConfigureAwait(false);
        return !delay.IsCanceled;
    }
}
