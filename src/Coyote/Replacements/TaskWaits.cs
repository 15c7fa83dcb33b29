using Microsoft.Coyote.Runtime;
using Reference.Coyote.Reports;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;
using Theirs = Microsoft.Coyote.Rewriting.Types.Threading;

namespace Reference.Coyote.Replacements;

/// <summary>The calls that block on tasks. Coyote's versions ignore timeouts and tokens.</summary>
[Replaces(typeof(Task))]
internal static class TaskWaits
{
    public static bool Wait(this Task self, int timeout) => Wait(self, timeout, default);

    public static bool Wait(this Task self, TimeSpan timeout) => Wait(self, Ms(timeout), default);

    public static void Wait(this Task self, CancellationToken cancellation) => Wait(self, -1, cancellation);

    public static bool Wait(this Task self, TimeSpan timeout, CancellationToken cancellation) =>
        Wait(self, Ms(timeout), cancellation);

    public static bool Wait(this Task self, int timeout, CancellationToken cancellation) =>
        !TimesOut([self], needsAll: true, timeout, timeout == 0 ? default : cancellation)
        && Theirs.Tasks.Task.Wait(self, timeout, cancellation);

    public static void WaitAll(ReadOnlySpan<Task> tasks) => WaitAll(tasks.ToArray());

    public static void WaitAll(Task[] tasks)
    {
        WaitAll(tasks, -1, default);
        foreach (var task in tasks) ExploredThread.Current?.Join(task);
    }

    public static void WaitAll(IEnumerable<Task> tasks, CancellationToken cancellation) =>
        WaitAll(tasks?.ToArray()!, cancellation);

    public static void WaitAll(Task[] tasks, CancellationToken cancellation)
    {
        Notes.Wants(new Combination(tasks, NeedsAll: true));
        if (Tasks.AreValid(tasks))
            Operation.PauseUntil(() => cancellation.IsCancellationRequested || tasks.All(task => task.IsCompleted));
        Task.WaitAll(tasks, cancellation);
    }

    public static bool WaitAll(Task[] tasks, int timeout) => WaitAll(tasks, timeout, default);

    public static bool WaitAll(Task[] tasks, TimeSpan timeout) => WaitAll(tasks, Ms(timeout), default);

    public static bool WaitAll(Task[] tasks, int timeout, CancellationToken cancellation) =>
        !Tasks.AreValid(tasks) ? Task.WaitAll(tasks, timeout, cancellation)
        : !TimesOut(tasks, needsAll: true, timeout, cancellation)
            && Theirs.Tasks.Task.WaitAll(tasks, timeout, cancellation);

    public static int WaitAny(Task[] tasks) => WaitAny(tasks, -1, default);

    public static int WaitAny(Task[] tasks, CancellationToken cancellation) => WaitAny(tasks, -1, cancellation);

    public static int WaitAny(Task[] tasks, int timeout) => WaitAny(tasks, timeout, default);

    public static int WaitAny(Task[] tasks, TimeSpan timeout) => WaitAny(tasks, Ms(timeout), default);

    public static int WaitAny(Task[] tasks, int timeout, CancellationToken cancellation) =>
        tasks is [] || !Tasks.AreValid(tasks) ? Task.WaitAny(tasks, timeout, cancellation)
        : TimesOut(tasks, needsAll: false, timeout, cancellation) ? -1
        : Theirs.Tasks.Task.WaitAny(tasks, timeout, cancellation);

    private static bool TimesOut(Task[] tasks, bool needsAll, int timeout, CancellationToken cancellation)
    {
        if (!Tasks.AreValid(tasks)) return false;
        Notes.Caller?.LeaveCallee();
        Notes.Wants(new Combination(tasks, needsAll));
        return Applies(timeout, cancellation) && !Await(
            () => tasks.Count(task => task.IsCompleted) >= (needsAll ? tasks.Length : 1),
            timeout, cancellation: cancellation);
    }
}
