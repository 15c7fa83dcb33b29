using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>Follows an async method from the thread on which it awaits to the one on which it goes on.</summary>
internal sealed partial class ExploredThread
{
    /// <summary>.NET carries this across an <c>await</c>, and restores the caller's when the method returns.</summary>
    private static readonly AsyncLocal<AsyncMethod?> Flowing = new();

    private bool _callsAsync;
    private Task? _awaitable;
    private (Task? Task, int Step) _awaited;

    private sealed class AsyncMethod(ulong name, ExploredThread thread, int firstRead)
    {
        public ulong Name => name;

        public ExploredThread Thread { get; set; } = thread;

        /// <summary>Where the method's own reads begin among those of its thread.</summary>
        public int FirstRead { get; set; } = firstRead;

        public (int Step, Task? Awaited, Polling Polling, List<ulong> Reads)? Suspension { get; set; }
    }

    public void CallsAsync() => _callsAsync = true;

    /// <summary>An async method starts or resumes.</summary>
    public void EntersAsync()
    {
        if (_callsAsync) Flowing.Value = new(run.Positions?.Add(CurrentName) ?? 0, this, _reads.Count);
        _callsAsync = false;
        if (Flowing.Value is not { Suspension: var (step, awaited, polling, reads) } method) return;

        (method.Thread, method.Suspension, method.FirstRead, _polling) = (this, null, _reads.Count, polling);
        _reads.AddRange(reads);
        run.Positions?.Move(method.Name, 0);
        Causes.Add(step);
        if (awaited is null) return;
        Join(awaited);
        Reads();
    }

    public void Suspends()
    {
        if (Flowing.Value is not { } method) return;
        var (awaited, reads) = (_awaited.Step == run.Steps.Count ? _awaited.Task : null, TakeReads(method.FirstRead));
        (method.Suspension, _awaited) = ((run.Steps.Count - 1, awaited, _polling, reads), default);
        run.Positions?.Move(method.Name, reads.Aggregate((ulong)Site, Positions.Mix));
    }

    public void LeavesAsync()
    {
        if (Flowing.Value is { } method) run.Positions?.Remove(method.Name);
    }

    /// <summary>Records the task whose <c>GetAwaiter</c> the thread calls, or null if that task is unknown.</summary>
    public void Wants(Task? task) => _awaitable = task;

    /// <summary>The same for what a <c>ValueTask</c> wraps. Of other sources we don't know who completes them.
    /// </summary>
    public void WantsValue(object? source) => _awaitable = source is null ? Task.CompletedTask
        : source is Task task && run.Tasks.Knows(task) ? task : null;

    /// <summary>If the task completes later, the rest of the method can still run before or after anything else. But it
    /// then runs on another thread, which matters if this one holds a lock.</summary>
    private void Await(Task? task)
    {
        if (task == Task.CompletedTask) return;
        run.Tasks.Read(run, task, task is { IsCompleted: false } && _locks == 0 ? Use.Await : Use.Read);
        _awaited = (task, run.Steps.Count);
        if (task is not { IsCompleted: false }) Reads();
    }
}
