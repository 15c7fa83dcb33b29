using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Microsoft.Coyote.Specifications;
using Reference.Coyote.Assemblies;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Fails a run that ends with a failed task whose exception nobody observes.</summary>
internal sealed class Faults
{
    /// <summary>How long the other tasks may go on after the test, if they never all wait.</summary>
    private const int StepsToObserve = 5000;

    /// <summary>About the longest that a timer takes, so the clock gets there only after all other timers.</summary>
    private static readonly TimeSpan TimeToObserve = TimeSpan.FromDays(49);

    private readonly Run _run;
    private readonly List<(Task Task, bool IsInPackage)> _tasks = [];
    private readonly HashSet<ExceptionDispatchInfo> _inspected = [];

    public Faults(Run run)
    {
        _run = run;

        // Without a clock, either threads that Coyote doesn't control may observe, or the run has an old name.
        if (run.Clock is not null) WhenBodyEnds(OperationsOf(run.Runtime)[0UL]!, Check);
    }

    /// <summary>The first exception that nobody has observed so far.</summary>
    public Exception? Pending => _tasks.Select(Unobserved).FirstOrDefault(error => error is not null);

    public static void Fail(Exception error) => Specification.Assert(false, "{0}",
        $"Unobserved exception. {error}\n\nNobody awaits the task that has failed, or reads its Exception.");

    /// <param name="value">A task or a boxed <c>ValueTask</c>.</param>
    public static void Watch(object? value, bool isInPackage)
    {
        if (Run.Current?.Faults is not { } faults) return;
        if (Unboxed(value) is not Task { IsCompletedSuccessfully: false } task) return;
        if (faults._tasks.Count == faults._tasks.Capacity) faults.Prune();
        faults._tasks.Add((task, isInPackage));
    }

    /// <summary>Whoever is told that a task has failed knows it, even though .NET doesn't count that.</summary>
    public static void Inspects(Task? task)
    {
        if (task is { IsFaulted: true }) Run.Current?.Faults._inspected.UnionWith(FaultsIn(HolderOf(task)));
    }

    /// <summary>Leaves room for as many again, so that a long run prunes ever more rarely.</summary>
    private void Prune()
    {
        var open = _tasks.Where(it => !it.Task.IsCompleted || it.Task.IsFaulted).Distinct().ToList();
        _tasks.Clear();
        _tasks.EnsureCapacity(2 * open.Count);
        _tasks.AddRange(open);
    }

    /// <summary>The observer may be a task that has yet to run or to wake up, so it gets the time for that.</summary>
    private void Check()
    {
        var failed = _tasks.FindAll(it => Unobserved(it) is not null);
        if (failed.Count == 0) return;

        var last = _run.Route.Steps + StepsToObserve;
        using var end = new VirtualTimer(Clock.Use()!, null, Purpose.Timeout);
        end.Change(TimeToObserve, Timeout.InfiniteTimeSpan);
        PauseUntil(() => end.HasExpired || _run.Route.Steps >= last || First() is null);
        if (First() is { } error) Fail(error);

        Exception? First() => failed.Select(Unobserved).FirstOrDefault(error => error is not null);
    }

    /// <summary>A combination such as <c>WhenAll</c> shares the faults of its parts, and either may be observed.
    /// </summary>
    private Exception? Unobserved((Task Task, bool IsInPackage) watched)
    {
        var task = watched.Task;
        if (!task.IsFaulted || Member(HolderOf(task), "m_isHandled") is true) return null;
        return FaultsIn(HolderOf(task)).Where(fault => !_inspected.Contains(fault) && !WasThrownAgain(fault))
            .Select(fault => fault.SourceException)
            .FirstOrDefault(error => !IsCancellation(error) && (!watched.IsInPackage || IsFromProject(error)));
    }

    /// <summary>Users can do nothing about a task that a package keeps to itself, unless their code has thrown.
    /// </summary>
    private static bool IsFromProject(Exception? error) => error is not null
        && (RewrittenPackageAttribute.IsMissingIn(new(error)) || IsFromProject(error.InnerException));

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
