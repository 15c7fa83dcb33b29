using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Microsoft.Coyote.Specifications;
using Reference.Coyote.Assemblies;
using static Reference.Coyote.Runs.DotNetInternals;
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

        // Without a virtual clock, uncontrolled threads may observe the exception, or the run has an old replay id.
        if (run.Clock is not null) WhenBodyEnds(OperationsOf(run.Runtime)[0UL]!, Check);
    }

    /// <summary>Whether the run passes in spite of such a task.</summary>
    public bool AreAllowed { get; set; }

    /// <summary>The first exception that nobody has observed so far.</summary>
    public Exception? Pending => _tasks.Select(Unobserved).FirstOrDefault(error => error is not null);

    public static void Fail(Exception error) => Specification.Assert(false, "{0}",
        $"Unobserved exception. {error}\n\nNobody awaits the task that has failed, or reads its Exception.");

    /// <param name="value">A task or a boxed <c>ValueTask</c>.</param>
    public static void Watch(object? value, bool isInPackage)
    {
        if (Run.Current?.Faults is not { AreAllowed: false } faults) return;
        if (Unboxed(value) is not Task { IsCompletedSuccessfully: false } task) return;
        if (faults._tasks.Count == faults._tasks.Capacity) faults.Prune();
        faults._tasks.Add((task, isInPackage));
    }

    /// <summary>Reading a faulted task's status counts as observing its exception here, unlike in .NET.</summary>
    public static void Inspects(Task? task)
    {
        if (task is { IsFaulted: true }) Run.Current?.Faults._inspected.UnionWith(FaultsOf(task));
    }

    /// <summary>Drops completed tasks that haven't faulted, and reserves twice the rest to amortize the cost.</summary>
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

    /// <summary>Returns a task's unobserved exception. For <c>WhenAll</c>, observing the inner tasks is
    /// enough.</summary>
    private Exception? Unobserved((Task Task, bool IsInPackage) watched)
    {
        var task = watched.Task;
        if (!task.IsFaulted || IsObserved(task)) return null;
        return FaultsOf(task).Where(fault => !_inspected.Contains(fault) && !WasThrownAgain(fault))
            .Select(fault => fault.SourceException)
            .FirstOrDefault(error => !IsCancellation(error) && (!watched.IsInPackage || IsFromProject(error)));
    }

    /// <summary>Whether user code threw the exception. Users can't fix other failures of a package's internal
    /// tasks.</summary>
    private static bool IsFromProject(Exception? error) => error is not null
        && (RewrittenPackageAttribute.IsMissingIn(new(error)) || IsFromProject(error.InnerException));

    /// <summary>Whether an <c>await</c> has rethrown the exception, to a handler or into another tracked task. Each
    /// throw changes the exception's stack trace, but not the copy that the task has captured.</summary>
    private static bool WasThrownAgain(ExceptionDispatchInfo fault)
    {
        var asTaken = new InvalidOperationException();
        StackOf(asTaken) = CapturedStackOf(fault);
        return new StackTrace(asTaken).FrameCount != new StackTrace(fault.SourceException).FrameCount;
    }

    private static bool IsCancellation(Exception error) => error is OperationCanceledException
        || (error is AggregateException { InnerExceptions: [_, ..] parts } && parts.All(IsCancellation));
}
