namespace Reference.Hosting;

/// <summary>Makes an event loop's calls to one disk, so that the loop can stop waiting for them.</summary>
internal sealed class DiskThread : IDisposable
{
    private readonly Flusher _thread = new();
    private readonly LoopScope _scope = new("a disk");

    /// <summary>Blocks until the work has ended, or the time is over. In that case the task is unfinished, and what
    /// awaits it runs on another thread than the disk's.</summary>
    public Task Run(Action work, int patienceMs)
    {
        var running = RunAsync(work);
        return Task.WaitAny([running], patienceMs) == 0 ? running : LeaveAfterAsync(running);
    }

    public void Dispose() => _thread.Dispose();

    private async Task RunAsync(Action work)
    {
        await new Flusher.Turn(_thread);
        using (_scope.Enter()) work();
    }

    private static async Task LeaveAfterAsync(Task running)
    {
        await running.ConfigureAwait(false);
        await Task.Yield();
    }
}
