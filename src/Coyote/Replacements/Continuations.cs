using Microsoft.Coyote.Rewriting;
using Reference.Coyote.Runs;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>The optional arguments of <c>ContinueWith</c>, with our scheduler in place of the thread pool's.
/// </summary>
internal sealed record Continuing(CancellationToken Token, TaskContinuationOptions Options, TaskScheduler Scheduler)
{
    public static Continuing Default() => WithTaskScheduler(TaskScheduler.Current);

    public static Continuing WithCancellationToken(CancellationToken token) => Default() with { Token = token };

    public static Continuing WithTaskContinuationOptions(TaskContinuationOptions options) =>
        WithAll(default, options, TaskScheduler.Current);

    public static Continuing WithTaskScheduler(TaskScheduler scheduler) => WithAll(default, default, scheduler);

    public static Continuing WithAll(
        CancellationToken token, TaskContinuationOptions options, TaskScheduler scheduler) =>
        Continuations.StandsForPool(scheduler, nameof(Task.ContinueWith))
            ? new(token, options | TaskContinuationOptions.HideScheduler, new ContinuationScheduler())
            : new(token, options, scheduler);
}

/// <summary>The real <c>Unwrap</c> would continue on the thread pool if the inner task
/// <see cref="Control.NotifiesOnPool"/>.</summary>
[Replaces(typeof(TaskExtensions))]
internal static class Unwrappings
{
    public static Task Unwrap(Task<Task> task) => Internals.Adopt(With(task, Control.OffPool).Unwrap());

    public static Task<T> Unwrap<T>(Task<Task<T>> task) => Internals.Adopt(With(task, Control.OffPool).Unwrap());

    private static Task<TInner> With<TInner>(Task<TInner> task, Func<TInner, TInner> change)
    {
        if (task is null || !Control.IsOn) return task!;
        var changed = new TaskCompletionSource<TInner>();
        Control.WhenDone(task, () =>
        {
            if (task.IsCompletedSuccessfully) changed.SetResult(change(task.Result));
            else changed.SetFromTask(task);
        });
        return changed.Task;
    }
}

/// <summary>The calls that hand a task to a scheduler.</summary>
[Replaces(typeof(Task))]
internal static class Continuations
{
    public static Task ContinueWith(this Task self, Action<Task> next, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, how.Token, how.Options, how.Scheduler));

    public static Task ContinueWith(this Task self, Action<Task, object?> next, object? state, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, state, how.Token, how.Options, how.Scheduler));

    public static Task<TNew> ContinueWith<TNew>(this Task self, Func<Task, TNew> next, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, how.Token, how.Options, how.Scheduler));

    public static Task<TNew> ContinueWith<TNew>(
        this Task self, Func<Task, object?, TNew> next, object? state, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, state, how.Token, how.Options, how.Scheduler));

    public static Task ContinueWith<T>(this Task<T> self, Action<Task<T>> next, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, how.Token, how.Options, how.Scheduler));

    public static Task ContinueWith<T>(
        this Task<T> self, Action<Task<T>, object?> next, object? state, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, state, how.Token, how.Options, how.Scheduler));

    public static Task<TNew> ContinueWith<T, TNew>(this Task<T> self, Func<Task<T>, TNew> next, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, how.Token, how.Options, how.Scheduler));

    public static Task<TNew> ContinueWith<T, TNew>(
        this Task<T> self, Func<Task<T>, object?, TNew> next, object? state, Continuing how) =>
        Internals.Adopt(self.ContinueWith(next, state, how.Token, how.Options, how.Scheduler));

    /// <summary>Dataflow's joins use this overload.</summary>
    public static Task ContinueWhenAll(this TaskFactory self, Task[] tasks, Action<Task[]> next,
        CancellationToken token, TaskContinuationOptions options, TaskScheduler scheduler)
    {
        var how = Continuing.WithAll(token, options, scheduler);
        return Internals.Adopt(self.ContinueWhenAll(tasks, next, token, how.Options, how.Scheduler));
    }

    public static void Start(this Task self) => Start(self, TaskScheduler.Current);

    public static void Start(this Task self, TaskScheduler scheduler)
    {
        var isForPool = StandsForPool(scheduler, nameof(Start));
        if (isForPool) Control.HideScheduler(self);
        self.Start(isForPool ? CoyoteTask.Factory.Scheduler! : scheduler);
    }

    public static void RunSynchronously(this Task self) => RunSynchronously(self, TaskScheduler.Current);

    /// <summary>Another scheduler may decline to run the task inline, and .NET would then really block.</summary>
    public static void RunSynchronously(this Task self, TaskScheduler scheduler)
    {
        if (scheduler is not null && !StandsForPool(scheduler, nameof(RunSynchronously)))
            Control.ReportConcurrency("System.Threading.Tasks.Task.RunSynchronously");
        Internals.Adopt(self).RunSynchronously(scheduler!);
    }

    internal static bool IsControlled(TaskScheduler scheduler) =>
        SchedulerPairs.IsOfRun(scheduler) || RewritingEngine.IsAssemblyRewritten(scheduler.GetType().Assembly);

    /// <summary>Also reports a scheduler whose threads Coyote doesn't know.</summary>
    internal static bool StandsForPool(TaskScheduler scheduler, string call)
    {
        if (!Control.IsOn || scheduler is null) return false;
        if (scheduler == TaskScheduler.Default || scheduler == CoyoteTask.Factory.Scheduler) return true;
        var type = scheduler.GetType();
        if (type.Name != "SynchronizationContextTaskScheduler" && !IsControlled(scheduler))
            Control.ReportConcurrency($"System.Threading.Tasks.Task.{call} on {type.FullName}");
        return false;
    }
}
