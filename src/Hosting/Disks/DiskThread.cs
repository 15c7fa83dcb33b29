namespace Reference.Hosting;

/// <summary>
/// Runs an event loop's I/O for one disk on a separate thread, so that the loop can stop waiting if the disk stalls.
/// </summary>
internal sealed class DiskThread : IDisposable
{
    private readonly Flusher _thread = new();
    private readonly LoopScope _scope = new("a disk");

    /// <summary>
    /// Blocks until the work has finished, or for at most <paramref name="patienceMs"/>. After a timeout, the returned
    /// task is still running, and its continuations won't run on the disk's thread.
    /// </summary>
    public Task Run(Action work, int patienceMs)
    {
        var running = RunAsync(work);
        return Task.WaitAny([running], patienceMs) == 0 ? running : LeaveAfterAsync(running);
    }

    public void Dispose() => _thread.Dispose();

    private async Task RunAsync(Action work)
    {
        await new Flusher.Turn(_thread);
        LoopBudget.Renew();
        using (_scope.Enter()) work();
    }

    private static async Task LeaveAfterAsync(Task running)
    {
        await running.ConfigureAwait(false);
        await Task.Yield();
    }
}
