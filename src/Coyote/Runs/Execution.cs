using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>One run of an exhaustive search. It cuts the run into steps, asks its decider who takes each, and records
/// what they touch.</summary>
/// <param name="switchesAtMemory">Whether a plain access to memory is a step of its own.</param>
internal sealed class Execution(Run run, IDecider decider, bool switchesAtMemory)
{
    /// <summary>A test that calls <c>DescribeState</c> may never end. So after these numbers of steps with an
    /// unobserved exception, scheduling becomes round-robin, and then the test fails.</summary>
    public const int StepsBeforeTurns = 100, StepsToObserve = 1000;

    private readonly Dictionary<object, ExploredThread> _threads = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, int> _owners = new(ReferenceEqualityComparer.Instance);
    private ExploredThread[] _ready = [];
    private ExploredThread? _running;
    private volatile bool _isOver;

    public Run Run => run;

    public bool SwitchesAtMemory => switchesAtMemory;

    public List<Step> Steps { get; } = [new(thread: 0, decision: -1, Location.FirstObject)];

    public Completions Tasks { get; } = new();

    public Positions? Positions { get; } = decider.NumberOfState is { } numberOf ? new(numberOf) : null;

    /// <summary>The test's description of its state, if it gives one.</summary>
    public Func<object>? State { get; set; }

    /// <summary>For how many steps an exception has been unobserved, if the test describes its state.</summary>
    public int StepsSinceFault { get; private set; }

    public int Decisions { get; private set; }

    public List<Detour> Detours { get; } = [];

    public int Preemptions { get; private set; }

    /// <summary>Whether a thread in a long loop had to let others go first, which leaves out schedules.</summary>
    public bool HasCutLoop { get; private set; }

    /// <summary>Coyote unwinds the threads that are left, all at once, so from then on nothing is recorded.</summary>
    public bool IsOver => _isOver;

    /// <summary>True while the search calls the <c>DescribeState</c> callback, whose accesses aren't
    /// recorded.</summary>
    public bool IsDeciding { get; private set; }

    /// <summary>Whether the test has ended without a failure, or has come to a known state.</summary>
    public bool HasPassed { get; private set; }

    /// <summary>Whether a thread stands between a callback and the rest of the call that has made it. That call may yet
    /// turn out to wait for a work item of the callback.</summary>
    public bool HasReturningCallback => _threads.Values.Any(thread => thread.ReturnsToCall);

    public Location LocationOf(object owner, int part = 0) =>
        new(_owners.TryGetValue(owner, out var number) ? number : _owners[owner] = KnownOwners, part);

    public void Touch(Location location, Use use)
    {
        Steps[^1].Touches.Add(new(location, use));
        if (use is not (Use.Take or Use.Release)) Steps[^1].Touches.Add(new(Location.Anything, Use.Read));
    }

    public ExploredThread ThreadOf(object operation)
    {
        if (_threads.TryGetValue(operation, out var thread)) return thread;
        var isClock = Internals.IdOf(operation) == run.Clock?.OperationId;
        thread = new(this, operation, isClock ? [new(Location.Timers, Use.Scan)]
            : _running is null ? [] : IsClock(_running) ? [new(Location.Library, Use.Read)] : _running.Inheritance);
        thread.Name = Positions?.Add(isClock ? 0 : _running?.CurrentName ?? 0) ?? 0;
        if (_running is not null) thread.Causes.Add(Steps.Count - 1);
        _running ??= thread;
        return _threads[operation] = thread;
    }

    /// <summary>Ends the current step, and returns the operation that takes the next.</summary>
    public object Choose(List<object> enabled, object current)
    {
        if (IsOver) return enabled.Contains(current) ? current : enabled[0];
        var me = ThreadOf(current);
        var threads = enabled.ConvertAll(ThreadOf);
        if (me.IsInAtomicCall && threads.Contains(me)) return current;

        // Coyote considers a thread that is about to block on a lock enabled until it has tried the lock.
        var ready = threads.FindAll(thread => thread.CanGoOn?.Invoke() != false);
        if (ready is []) return enabled[0];

        if (!_running!.IsAtPoint) _running.Stop(hasEnded: Internals.HasEnded(_running.Operation));
        Tasks.NoteCompleted(this);
        var fault = State is null ? null : run.Faults.Pending;
        StepsSinceFault = fault is null ? 0 : StepsSinceFault + 1;
        if (StepsSinceFault > StepsToObserve) Faults.Fail(fault!);
        var options = InPlainOrder(WithoutThoseThatYield(ready));
        foreach (var woken in options.Where(thread => thread.CanGoOn is null && !_ready.Contains(thread)))
        {
            // The step that ends a wait races with its timeout.
            if (woken.HasStarted && run.Clock?.OperationId is not null) Touch(Location.Timers, Use.Read);
            woken.Causes.Add(Steps.Count - 1);
        }
        IsDeciding = true;
        Positions?.Update(this, _running, ready);
        IsDeciding = false;

        var next = options[Decide(new(options.Length, options, options[0] == _running, IsClock(options[0])))];
        (_ready, _running) = (options, next);
        Steps.Add(new(next.Id, Decisions - 1, KnownOwners));
        next.Resume(Steps[^1]);
        return next.Operation;
    }

    /// <summary>Returns a value below <paramref name="count"/> for the test's own choice.</summary>
    public int Draw(int count)
    {
        if (count < 2 || IsOver) return 0;
        var value = Decide(new(count));
        _running?.Reads((ulong)value);
        return value;
    }

    /// <summary>Ends a run that has passed. A thread that still waits for a lock could have got it earlier.</summary>
    public void End()
    {
        HasPassed = _isOver = true;
        foreach (var thread in _threads.Values.Where(thread => thread.WantedLock is not null))
        {
            Steps.Add(new(thread.Id, decision: -1, KnownOwners));
            Steps[^1].Causes.AddRange(thread.Causes);
            Touch(LocationOf(thread.WantedLock!), Use.Take);
        }
    }

    public void Fail() => (HasPassed, _isOver) = (false, true);

    private int KnownOwners => Location.FirstObject + _owners.Count;

    private int Decide(Decision decision)
    {
        if (decider.Decide(this, decision) is not { } option)
        {
            HasPassed = _isOver = true;
            Internals.Abandon(run.Runtime);
            return 0;
        }
        if (option > 0) Detours.Add(new(Decisions, (ulong)option));
        (Decisions, Preemptions) = (Decisions + 1, Preemptions + decision.CostOf(option));
        return option;
    }

    /// <summary>The end of the test waits for the other threads, since ending earlier would only hide their steps. A
    /// thread that polls waits for everybody, or the run would never end. A sweep doesn't wait for timers that outlive
    /// the test, because no sampled run does.</summary>
    private List<ExploredThread> WithoutThoseThatYield(List<ExploredThread> ready)
    {
        if (run.IsSweep && ready.Exists(thread => thread.YieldsSince == ExploredThread.AtEndOfTest))
            ready = ready.FindAll(thread => !IsClock(thread));
        var first = ready.Min(thread => thread.YieldsSince);
        HasCutLoop |= ready.Exists(thread => thread.YieldsSince > Math.Max(first, ExploredThread.AtEndOfTest));
        return ready.FindAll(thread => thread.YieldsSince == first);
    }

    /// <summary>The running thread comes first, then the oldest, and the clock last.</summary>
    private ExploredThread[] InPlainOrder(List<ExploredThread> threads)
    {
        threads.Sort((one, other) => Rank(one).CompareTo(Rank(other)));
        return [.. threads];

        int Rank(ExploredThread thread) => IsClock(thread) ? int.MaxValue : thread == _running ? -1 : thread.Id;
    }

    private bool IsClock(ExploredThread thread) => (ulong)thread.Id == run.Clock?.OperationId;
}
