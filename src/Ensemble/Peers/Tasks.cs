namespace Reference.Ensemble.Peers;

internal static class Tasks
{
    /// <summary>Waits for all tasks, but fails as soon as one does. <c>Task.WhenAll</c> would keep a failure to itself
    /// for as long as the other tasks run.</summary>
    public static async Task AllOrFirstFailureAsync(List<Task> tasks)
    {
        while (tasks.Count > 0)
        {
            var ended = await Task.WhenAny(tasks.ToArray()).ConfigureAwait(false);
            await ended.ConfigureAwait(false);
            tasks.Remove(ended);
        }
    }
}
