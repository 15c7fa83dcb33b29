namespace Reference.Hosting;

/// <summary>Provides delays that don't throw an exception when they are cancelled. Most timeouts are cancelled, and an
/// exception for each of them would waste CPU time.</summary>
public static class Delays
{
    /// <summary>Waits for a number of milliseconds. Returns false if the wait was cancelled.</summary>
    public static async Task<bool> TryDelay(this IClock clock, long ms, CancellationToken cancellation)
    {
        // This code uses WhenAny with an array, because Coyote doesn't support ConfigureAwaitOptions.SuppressThrowing.
        var delay = await Task.WhenAny(new[] { clock.Delay(ms, cancellation) }).ConfigureAwait(false);
        return !delay.IsCanceled;
    }
}
