namespace Reference.Hosting;

internal static class Patience
{
    /// <summary>Waits for a task, but no longer than the given time. Returns whether it has ended.</summary>
    public static async Task<bool> IsDoneWithin(this IClock clock, Task task, long ms)
    {
        if (task.IsCompleted) return true;
        using var timer = new CancellationTokenSource();
        await Task.WhenAny([task, clock.Delay(ms, timer.Token)]).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
        return task.IsCompleted;
    }
}
