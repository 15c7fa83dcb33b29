using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Microsoft.Coyote.Specifications;
using Reference.Coyote.Replacements;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Fails a run that ends with a failed task whose exception nobody observes.</summary>
internal sealed class Faults
{
    /// <summary>How long the other tasks may go on after the test, if they never all wait.</summary>
    private const int StepsToObserve = 5000;

    private readonly Run _run;
    private readonly List<Task> _tasks = [];
    private readonly HashSet<ExceptionDispatchInfo> _inspected = [];

    public Faults(Run run)
    {
        _run = run;

        // Without a clock, either threads that Coyote doesn't control may observe, or the run has an old name.
        if (run.Clock is not null) WhenBodyEnds(OperationsOf(run.Runtime)[0UL]!, Check);
    }

    public static void Watch(Task? task)
    {
        if (task is not { IsCompletedSuccessfully: false } || Run.Current?.Faults._tasks is not { } tasks) return;
        if (tasks.Count == tasks.Capacity) Prune(tasks);
        tasks.Add(task);
    }

    /// <summary>Whoever is told that a task has failed knows it, even though .NET doesn't count that.</summary>
    public static void Inspects(Task? task)
    {
        if (task is { IsFaulted: true }) Run.Current?.Faults._inspected.UnionWith(FaultsIn(HolderOf(task)));
    }

    /// <summary>Leaves room for as many again, so that a long run prunes ever more rarely.</summary>
    private static void Prune(List<Task> tasks)
    {
        List<Task> open = [.. tasks.Where(task => !task.IsCompleted || task.IsFaulted).Distinct()];
        tasks.Clear();
        tasks.EnsureCapacity(2 * open.Count);
        tasks.AddRange(open);
    }

    /// <summary>The observer may be a task that has yet to run or to wake up, so it gets the time for that.</summary>
    private void Check()
    {
        var failed = _tasks.FindAll(task => Unobserved(task) is not null);
        if (failed.Count == 0) return;

        var last = _run.Route.Steps + StepsToObserve;
        Deadline.Await(() => _run.Route.Steps >= last || First() is null, int.MaxValue);
        if (First() is { } error)
        {
            Specification.Assert(false, "{0}", $"Unobserved exception. {error}\n\n"
                + "Nobody awaits the task that has failed, or reads its Exception.");
        }

        Exception? First() => failed.Select(Unobserved).FirstOrDefault(error => error is not null);
    }

    /// <summary>A combination such as <c>WhenAll</c> shares the faults of its parts, and either may be observed.
    /// </summary>
    private Exception? Unobserved(Task task)
    {
        if (!task.IsFaulted || Member(HolderOf(task), "m_isHandled") is true) return null;
        return FaultsIn(HolderOf(task)).Where(fault => !_inspected.Contains(fault) && !WasThrownAgain(fault))
            .Select(fault => fault.SourceException).FirstOrDefault(error => !IsCancellation(error));
    }

    /// <summary>Reading <see cref="Task.Exception"/> would be an observation.</summary>
    private static object HolderOf(Task task) => Member(Member(task, "m_contingentProperties")!, "m_exceptionsHolder")!;

    private static List<ExceptionDispatchInfo> FaultsIn(object holder) =>
        (List<ExceptionDispatchInfo>)Member(holder, "m_faultExceptions")!;

    /// <summary>An <c>await</c> has then passed it on to a handler, or to another task that we watch. Each throw
    /// changes the exception's stack trace, but not the copy that the task has taken.</summary>
    private static bool WasThrownAgain(ExceptionDispatchInfo fault)
    {
        var asTaken = new InvalidOperationException();
        StackOf(asTaken) = Member(Member(fault, "_dispatchState")!, "StackTrace");
        return new StackTrace(asTaken).FrameCount != new StackTrace(fault.SourceException).FrameCount;
    }

    private static bool IsCancellation(Exception error) => error is OperationCanceledException
        || (error is AggregateException { InnerExceptions: [_, ..] parts } && parts.All(IsCancellation));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_stackTrace")]
    private static extern ref object? StackOf(Exception error);
}
