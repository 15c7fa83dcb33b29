using Reference.Coyote.Reports;

namespace Reference.Coyote.Runs;

/// <summary>Rewritten code and the replacements tell the run's <see cref="Story"/> here what they do, and an exhaustive
/// search what they await. No note is a step, so none changes the order.</summary>
internal static class Notes
{
    [ThreadStatic] public static bool IsTimerThread;

    /// <summary>This follows an async method across its awaits, and .NET restores the caller's on return.</summary>
    private static readonly AsyncLocal<Activity?> Flowing = new();

    [ThreadStatic] private static Activity? _callerOfAsync;
    [ThreadStatic] private static object? _operation;

    public static Activity? Caller
    {
        get
        {
            if (Story is not { } story) return null;
            if (Flowing.Value is not { IsSuspended: false } activity || activity.Operation != Operation)
            {
                // A callback has the context of whoever registered it, but is a part of the task that calls it.
                Flowing.Value = activity =
                    story.ActiveOn(Operation) ?? story.Begin(Operation, Internals.IdOf(Operation), IsTimerThread);
            }
            story.Turn(activity);
            return activity;
        }
    }

    public static Story? Story =>
        Run.Current is { Story: { HasEnded: false } story } && !Internals.IsInsideCoyote ? story : null;

    private static object Operation => _operation ??= Internals.OperationOfThread!;

    public static void Line(string file, int line)
    {
        if (Caller is { } caller) Story?.Reach(caller, new(file, line));
    }

    /// <summary>A call has returned to this line.</summary>
    public static void Back(string file, int line) => Caller?.Place = new(file, line);

    /// <summary>A method without symbols begins. Returns the place of its call, if the run has a story.</summary>
    public static object? Within(string method)
    {
        if (Caller is not { Place: var call } caller) return null;
        caller.Place = call with { Method = method };
        return call;
    }

    /// <summary>Such a method goes on. Without a name, it returns.</summary>
    public static void BackWithin(object? call, string? method)
    {
        if (call is Place place) Caller?.Place = place with { Method = method ?? place.Method };
    }

    /// <summary>Says what the caller is about to do, in case it is interrupted first.</summary>
    public static void Intends(string? action) => Caller?.Intent = action;

    public static void CallsAsync()
    {
        ExploredThread.Current?.CallsAsync();
        _callerOfAsync = Caller;
    }

    /// <summary>An async method starts or resumes.</summary>
    public static void Enters()
    {
        ExploredThread.Current?.EntersAsync();
        if (Story is not { } story) return;
        if (_callerOfAsync is { } caller) (Flowing.Value, _callerOfAsync) = (story.Call(caller), null);
        else if (Flowing.Value is { IsSuspended: true } activity) story.Resume(activity, Operation);
    }

    public static void Suspends()
    {
        ExploredThread.Current?.Suspends();
        if (Caller is { } caller) Story?.Suspend(caller);
    }

    /// <summary>Any thread of the process calls this, also one that has yet to join its run.</summary>
    public static void Throws(Exception error)
    {
        if (_operation is null || error is ThreadInterruptedException) return;

        // Coyote's own models throw from inside it, where there is no caller.
        if (Run.Current?.Story is { HasEnded: false } story && (Caller ?? Flowing.Value) is { } thrower)
            story.Throw(thrower, error);
    }

    public static void Leaves()
    {
        ExploredThread.Current?.LeavesAsync();
        Caller?.Place = default;
    }

    public static void Spawns() => Caller?.Spawned = (ulong)Internals.NextIdOf(Run.Current!.Runtime);

    public static void Spawned(Task task) => Promises(task, Caller?.Spawned);

    public static void CalledAsync(Task task) => Promises(task, Caller?.Callee);

    /// <summary>Says what completes a task, unless that is known: see <see cref="Activity.Wanted"/>.</summary>
    public static void Promises(Task? task, object? cause)
    {
        if (task is not null && ExploredThread.Current?.Execution is { } run) run.Tasks.Watch(run, task);
        if (task is not { IsCompleted: false } || cause is null || Caller is not { } caller) return;
        Story?.Causes.TryAdd(task, cause);
        caller.Wanted = task;
    }

    public static TTask Combines<TTask>(TTask task, IEnumerable<Task> parts, bool needsAll = true) where TTask : Task
    {
        Caller?.LeaveCallee();

        // WhenAll of a single task returns that task.
        Promises(task, Story is null || parts.Contains(task) ? null : new Combination(parts, needsAll));
        return task;
    }

    public static void Wants(object? wanted)
    {
        if (wanted is Task task) ExploredThread.Current?.Wants(task);
        Caller?.Wanted = wanted;
    }

    public static void WantsValue(object task) => ExploredThread.Current?.WantsValue(Internals.Unboxed(task));

    public static void WantsUnknown() => ExploredThread.Current?.Wants(null);

    /// <param name="gate">A lock or a semaphore.</param>
    /// <param name="taking">The asynchronous wait that must succeed first.</param>
    public static void Takes(object gate, Task? taking = null)
    {
        if (Caller is not { } caller) return;
        Story?.Holds.Add(new(gate, caller, caller.Place, taking));
        (caller.Intent, caller.Wanted) = (null, taking);
    }

    public static void Releases(object gate, int count = 1)
    {
        if (Caller is { } caller) Story?.Release(gate, caller, count);
    }
}
