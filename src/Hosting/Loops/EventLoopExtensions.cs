namespace Reference.Hosting;

/// <summary>Lets other threads read values that belong to an event loop.</summary>
public static class EventLoopExtensions
{
    /// <summary>Runs a function on the given event loop, and returns the function's result. If the loop has ended, the
    /// returned task is cancelled.</summary>
    public static Task<T> Ask<T>(this EventLoop<Action> loop, Func<T> read)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!loop.Inbox.Post(() => answer.SetResult(read()))) answer.SetCanceled();
        return answer.Task;
    }
}
