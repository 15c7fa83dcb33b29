namespace Reference.Hosting;

/// <summary>Watches tasks that nobody awaits, so that none of them can fail unnoticed.</summary>
internal sealed class BackgroundTasks
{
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Fails with the exception of the first task that fails, and never completes otherwise. The server then
    /// stops.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Watches a task. Cancellation is no failure, because it is how tasks end when the server
    /// stops.</summary>
    public void Run(Task task) => _ = WatchAsync(task);

    private async Task WatchAsync(Task task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (e is not OperationCanceledException) _failed.TrySetException(e);
        }
    }
}
