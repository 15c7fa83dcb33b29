using static Reference.Coyote.Runs.DotNetInternals;

namespace Reference.Coyote.Runs;

/// <summary>Catches the tasks and continuations that threads hand to .NET's thread pool. .NET puts those into the
/// caller's local queue if it has one, and the pool can't steal from this queue because it doesn't know it.</summary>
internal sealed class LocalQueue
{
    private readonly (object Queue, object Locals) _own = NewLocalQueue();

    /// <summary>Gives the calling thread this queue, or none.</summary>
    public static void Use(LocalQueue? queue) => PoolLocalsOfThread.SetValue(null, queue?._own.Locals);

    /// <summary>Given a thread, a task would clear that thread's <see cref="SynchronizationContext"/>.</summary>
    public static void Execute(object item)
    {
        if (item is Task task) ExecuteTask(task, null);
        else ((IThreadPoolWorkItem)item).Execute();
    }

    /// <summary>Returns the newest item, or null.</summary>
    public object? Take() => LocalPop(_own.Queue);
}
