using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>The task for an <c>IValueTaskSource</c> is unknown to Coyote, and may complete on the thread pool.
/// </summary>
[Replaces(typeof(ValueTask))]
internal static class ValueTasks
{
    public static Task AsTask(this ref ValueTask self) => Controlled(self.AsTask());

    public static Task<T> AsTask<T>(this ref ValueTask<T> self) => Controlled(self.AsTask());

    private static TTask Controlled<TTask>(TTask task) where TTask : Task
    {
        ForeignCalls.Returned(task, "System.Threading.Tasks.ValueTask.AsTask");
        return task;
    }
}
