using System.Reflection;
using System.Runtime.CompilerServices;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Catches the tasks and continuations that threads hand to .NET's thread pool. .NET puts those into the
/// caller's local queue if it has one, and the pool can't steal from this queue because it doesn't know it.</summary>
internal sealed class LocalQueue
{
    private const string QueueName = "System.Threading.ThreadPoolWorkQueue+WorkStealingQueue";

    private static readonly Type QueueType = Type.GetType(QueueName, throwOnError: true)!;
    private static readonly Type LocalsType = Type.GetType("System.Threading.ThreadPoolWorkQueueThreadLocals", true)!;
    private static readonly FieldInfo OfThread = LocalsType.GetField("threadLocals", Any)!;
    private static readonly object Pool = typeof(ThreadPool).GetField("s_workQueue", Any)!.GetValue(null)!;

    private readonly object _queue = Activator.CreateInstance(QueueType)!;

    /// <summary>The constructor would register the queue with the pool.</summary>
    private readonly object _locals = RuntimeHelpers.GetUninitializedObject(LocalsType);

    public LocalQueue()
    {
        GC.SuppressFinalize(_locals);
        Set("workStealingQueue", _queue);
        Set("workQueue", Pool);
        Set("assignedGlobalWorkItemQueue", Member(Pool, "workItems"));

        void Set(string field, object? value) => LocalsType.GetField(field, Any)!.SetValue(_locals, value);
    }

    /// <summary>Gives the calling thread this queue, or none.</summary>
    public static void Use(LocalQueue? queue) => OfThread.SetValue(null, queue?._locals);

    /// <summary>Given a thread, a task would clear that thread's <see cref="SynchronizationContext"/>.</summary>
    public static void Execute(object item)
    {
        if (item is Task task) ExecuteFromThreadPool(task, null);
        else ((IThreadPoolWorkItem)item).Execute();
    }

    /// <summary>Returns the newest item, or null.</summary>
    public object? Take() => LocalPop(_queue);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern object? LocalPop([UnsafeAccessorType(QueueName)] object queue);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void ExecuteFromThreadPool(Task task, Thread? thread);
}
