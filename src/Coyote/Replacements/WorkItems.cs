using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Each work item is an operation. As on the thread pool, nobody can catch its exception.</summary>
[Replaces(typeof(ThreadPool))]
internal static class WorkItems
{
    public static bool QueueUserWorkItem(WaitCallback work) => QueueUserWorkItem(work, null);

    public static bool QueueUserWorkItem(WaitCallback work, object? state) =>
        TryStart(work, () => work(state)) || ThreadPool.QueueUserWorkItem(work, state);

    public static bool QueueUserWorkItem<T>(Action<T> work, T state, bool preferLocal) =>
        TryStart(work, () => work(state)) || ThreadPool.QueueUserWorkItem(work, state, preferLocal);

    public static bool UnsafeQueueUserWorkItem(WaitCallback work, object? state) =>
        TryStartUnsafe(work, () => work(state)) || ThreadPool.UnsafeQueueUserWorkItem(work, state);

    public static bool UnsafeQueueUserWorkItem<T>(Action<T> work, T state, bool preferLocal) =>
        TryStartUnsafe(work, () => work(state)) || ThreadPool.UnsafeQueueUserWorkItem(work, state, preferLocal);

    public static bool UnsafeQueueUserWorkItem(IThreadPoolWorkItem work, bool preferLocal) =>
        TryStartUnsafe(work, () => work.Execute()) || ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal);

    private static bool TryStartUnsafe(object? work, Action action)
    {
        if (Run.Current is not { IsFirstEdition: false }) return TryStart(work, action);
        using (ExecutionContext.SuppressFlow()) return TryStart(work, action);
    }

    private static bool TryStart(object? work, Action action)
    {
        if (work is null || !Control.IsOn) return false;
        Internals.Schedule(RuntimeProvider.Current, action);
        return true;
    }
}
