using System.Diagnostics;
using Reference.Coyote.Steps;
using CoyoteOperation = Microsoft.Coyote.Runtime.Operation;

namespace Reference.Coyote.Runs;

/// <summary>What a rewritten method restores when it returns.</summary>
/// <param name="IsCallback">Whether it was called by code that isn't rewritten.</param>
internal readonly record struct Frame(
    int Calls, int References, int Reads, bool IsCallback, bool CallerMayHoldRealLock, bool MayHoldRealLock);

/// <summary>A Coyote operation in an exhaustive search. It stops at a scheduling point before each access to shared
/// state, and then records the access.</summary>
/// <param name="background">What the thread touches outside rewritten code. For example, the thread that waits on
/// behalf of <c>WaitAsync</c> touches the semaphore.</param>
internal sealed partial class ExploredThread(Execution run, object operation, Touch[] background)
{
    public const int AtEndOfTest = 1;

    /// <summary>The unfinished calls into code that isn't rewritten, which has called back or waits.</summary>
    private readonly List<Call> _calls = [];

    /// <summary>What this thread's <c>ref</c>s may point at. No <c>ref</c> can come from another thread.</summary>
    private readonly List<(Location Location, bool IsInLibrary)> _references = [];

    /// <summary>The last access to memory, or null if it went through a <c>ref</c>.</summary>
    private (Location Location, bool IsInLibrary)? _accessed;

    private bool _isOutside = true, _isReturning, _mayHoldRealLock;
    private int _locks;
    private Polling _polling = new();

    private sealed record Call(Reach Reach, Touch[] Touches, object? Joined = null);

    public object Operation => operation;

    public int Id { get; } = (int)Internals.IdOf(operation);

    public Execution Execution => run;

    /// <summary>The place in the code that the thread has reached.</summary>
    public int Site { get; private set; }

    public bool HasStarted { get; private set; } = Internals.IdOf(operation) == 0;

    public bool IsAtPoint { get; private set; }

    public bool ReturnsToCall => _isReturning && _calls is [_, ..];

    /// <summary>.NET's thread-safe types act as if each call were atomic, so Coyote's own switches in them add nothing.
    /// </summary>
    public bool IsInAtomicCall =>
        !IsAtPoint && _isOutside && _calls is [.., var call] && !call.Reach.HasFlag(Reach.Anything);

    /// <summary>The accesses of the uninstrumented code that is running. A thread that it starts inherits
    /// them.</summary>
    public Touch[] Inheritance => !_isOutside ? [] : _calls is [.., var call] ? call.Touches : background;

    /// <summary>The <see cref="Step.Causes"/> of the next step.</summary>
    public List<int> Causes { get; } = [];

    public object? WantedLock { get; private set; }

    /// <summary>The condition that the thread waits for at its scheduling point, such as a free lock.</summary>
    public Func<bool>? CanGoOn { get; private set; }

    /// <summary>Zero, or the thread's place in the queue of those that let all others go first.</summary>
    public int YieldsSince { get; private set; }

    /// <summary>Runs when the thread leaves its current scheduling point.</summary>
    public Action? Leaving { get; set; }

    public Frame Enter()
    {
        var mayHoldRealLock = _isOutside && _calls.Exists(call => !call.Reach.HasFlag(Reach.Completes))
            ? RealLocks.MayBeHeldBy(new StackTrace(), countsCancel: false)
            : _mayHoldRealLock;
        var frame = new Frame(
            _calls.Count, _references.Count, _reads.Count, _isOutside, _mayHoldRealLock, mayHoldRealLock);
        (_isOutside, _mayHoldRealLock) = (false, mayHoldRealLock);
        return frame;
    }

    /// <summary>After a callback, a new step begins. Otherwise no other task could see the last write of a task that
    /// hasn't completed.</summary>
    public void Return(Frame frame, bool returnsReference)
    {
        Returned(frame);
        if (!returnsReference && _references.Count > frame.References)
            _references.RemoveRange(frame.References, _references.Count - frame.References);
        if (!frame.IsCallback) return;
        _isReturning = true;
        if (run.Steps[^1].Touches.Count > 0) Point();
        (_isOutside, _isReturning, _mayHoldRealLock) = (true, false, frame.CallerMayHoldRealLock);

        // A thread that waited for a semaphore or a token is done with it once the task's code has run.
        if (_calls is [] && !background.Any(it => it is { Location.IsWide: true, Use: Use.Write })) background = [];
        TouchOutside();
    }

    public void Access(Location location, bool isInLibrary, bool writes, int site, string? intent)
    {
        _accessed = (location, isInLibrary);
        _polling.Access(location, writes);
        if (run.SwitchesAtMemory) Point(site, intent);
        foreach (var (touched, use) in TouchesOf(location, isInLibrary, writes)) run.Touch(touched, use);
    }

    /// <summary>A replacement's own access, inside the call that was announced last.</summary>
    public void Access(Location location, bool writes, string intent)
    {
        Point(Site, intent);
        run.Touch(location, writes ? Use.Write : Use.Read);
    }

    /// <summary>Records a replacement's write to an object that BCL code may read, without a scheduling
    /// point.</summary>
    public void Changes(object target)
    {
        foreach (var (location, use) in TouchesOf(run.LocationOf(target), isInLibrary: true, writes: true))
            run.Touch(location, use);
        Reads();
    }

    /// <summary>The thread continues in code that may change any BCL object.</summary>
    public void RunsLibrary()
    {
        background = [new(Location.Library, Use.Write)];
        TouchOutside();
    }

    public void Refer(Location location, bool isInLibrary)
    {
        _polling.Access(location, writes: false);
        if (!_references.Contains((location, isInLibrary))) _references.Add((location, isInLibrary));
    }

    public void AccessReference(bool writes, int site, string? intent)
    {
        _accessed = null;
        if (_references is []) return;
        if (writes) _polling.Advance();
        if (run.SwitchesAtMemory) Point(site, intent);
        foreach (var (touched, use) in ReferenceTouches(writes)) run.Touch(touched, use);
        if (!writes) Reads();
    }

    /// <summary>The last access goes on with another part of its struct.</summary>
    public void AccessAgain(bool writes, int site, string intent)
    {
        if (_accessed is var (location, isInLibrary)) Access(location, isInLibrary, writes, site, intent);
        else AccessReference(writes, site, intent);
        if (!writes) Reads();
    }

    /// <summary>The caller may have no frame. If .NET has called it, the read is a part of .NET's call.</summary>
    public void ReadInStruct(int site, string intent)
    {
        if (!_isOutside) AccessReference(writes: false, site, intent);
    }

    public void Begin(object? target, Reach reach, int site)
    {
        Site = site;
        if (reach.HasFlag(Reach.ReturnsReference)
            || (reach.HasFlag(Reach.MovesReference) && _references.Exists(reference => reference.IsInLibrary)))
            Refer(Location.Library, isInLibrary: false);
        if (reach.HasFlag(Reach.Advances)) _polling.Advance();
        if (reach.HasFlag(Reach.Awaits) && _awaitable is not null) reach = Reach.Awaits;

        // A TaskCompletionSource's task never changes, and its continuations run after the last access to the source.
        var promised = reach.HasFlag(Reach.Promises) && target is not null ? Internals.TaskOf(target) : null;
        if (promised is not null) run.Tasks.Watch(run, promised);

        // Code that isn't rewritten may have completed the source before we knew its task.
        if (promised is { IsCompleted: true } && !run.Tasks.CausesOf(promised).Any()) reach |= Reach.ReadsTarget;
        var touches = TouchesOf(target, reach).ToArray();
        if (touches is [] && (reach & (Reach.Starts | Reach.Completes | Reach.Awaits | Reach.Joins)) == 0) return;

        var awaitable = _awaitable;
        Point(site);
        if ((reach & (Reach.WatchesTasks | Reach.OrdersTasks)) != 0)
        {
            run.Tasks.Tie(reach.HasFlag(Reach.OrdersTasks) ? Use.Write : Use.Read);
            run.Touch(Location.Progress, Use.Write);
        }
        _calls.Add(new(reach, promised is null ? touches : [], reach.HasFlag(Reach.Joins) ? target : null));
        _isOutside = true;
        foreach (var (location, use) in touches) run.Touch(location, use);
        if (touches is [_, ..]) Reads();
        if (reach.HasFlag(Reach.Completes)) TouchOutside();
        if (reach == Reach.Awaits) Await(awaitable);

        // A delay may end while its thread blocks, so it matters whether the other has ended before the wait.
        if (reach.HasFlag(Reach.Joins) && run.Run.Clock?.OperationId is not null)
            run.Tasks.Read(run, target as Task, Use.Read);
    }

    /// <summary>A call has returned, or an exception is caught, which may have ended several.</summary>
    public void Returned(Frame frame)
    {
        if (_calls.Count == frame.Calls + 1 && _calls[^1].Joined is { } task) Join(task);
        if (_calls.Count > frame.Calls) _calls.RemoveRange(frame.Calls, _calls.Count - frame.Calls);
        (_isOutside, _mayHoldRealLock) = (false, frame.MayHoldRealLock);
    }

    /// <summary>The thread has waited for a task or another thread.</summary>
    public void Join(object ended)
    {
        if (ended is Task task) Causes.AddRange(run.Tasks.CausesOf(task));
        else if (Internals.OperationOn(run.Run.Runtime, (Thread)ended) is { } other)
            Causes.Add(run.Steps.FindLastIndex(step => (ulong)step.Thread == Internals.IdOf(other)));
    }

    /// <summary>Waits until a lock is free or the time is up, and returns whether the caller may take it.</summary>
    public bool Take(object gate, Func<bool> isFree, int timeoutMs)
    {
        Notes.Wants(gate);
        if (timeoutMs == Timeout.Infinite)
        {
            (WantedLock, CanGoOn) = (gate, isFree);
            Point(Site, "takes the lock", waits: isFree);
            (WantedLock, CanGoOn) = (null, null);
        }
        else
        {
            Point(Site, "tries the lock");
            if (timeoutMs > 0 && !isFree()) WaitOn(run.LocationOf(gate), () => Deadline.Await(isFree, timeoutMs));
        }
        var isTaken = isFree();
        run.Touch(run.LocationOf(gate), !isTaken ? Use.Read : timeoutMs == Timeout.Infinite ? Use.Take : Use.Write);
        if (isTaken) _locks++;
        if (timeoutMs != Timeout.Infinite) Reads(isTaken ? 1u : 0);
        return isTaken;
    }

    /// <summary>Begins a round of a loop that isn't rewritten, in a test that describes all its state.</summary>
    public void AwaitTurn(Func<bool> hasWork)
    {
        Loops(firstRead: 0, loop: 0);
        CanGoOn = hasWork;
        Point(hasWork);
        CanGoOn = null;
    }

    public void Release(object gate)
    {
        Point(Site, "releases the lock");
        run.Touch(run.LocationOf(gate), Use.Release);
        _locks--;
    }

    /// <summary>Runs a wait that looks at a location whenever it wakes up.</summary>
    public void WaitOn(Location? location, Action wait)
    {
        var wasOutside = _isOutside;
        _calls.Add(new(Reach.Locks, location is { } read ? [new(read, Use.Read)] : []));
        _isOutside = true;
        wait();
        _calls.RemoveAt(_calls.Count - 1);
        _isOutside = wasOutside;
    }

    /// <summary>The test's own thread waits here for the test, and then for the other threads.</summary>
    public void Finish(Task test)
    {
        Internals.PauseUntil(() => test.IsCompleted);
        if (!test.IsCompletedSuccessfully) return;
        YieldsSince = AtEndOfTest;
        Point();
        run.End();
    }

    /// <summary>Ends a step outside our scheduling points: the thread blocks or has ended, or Coyote
    /// switches.</summary>
    public void Stop(bool hasEnded)
    {
        TouchOutside();
        run.Touch(Location.Waits, Use.Read);
        Leave();
        if (hasEnded) run.Positions?.Remove(Name);
    }

    /// <summary>The search has chosen this thread for a step.</summary>
    public void Resume(Step step)
    {
        step.Causes.AddRange(Causes);
        Causes.Clear();
        (YieldsSince, HasStarted) = (0, true);
        Leave();
        if (IsAtPoint) return;
        TouchOutside();
        if (Inheritance is [_, ..]) Reads();
    }

    private void Leave()
    {
        Leaving?.Invoke();
        Leaving = null;
    }

    private void Point(int site, string? intent = null, Func<bool>? waits = null)
    {
        Site = site;
        if (run.State is null ? _polling.Passes(site) : run.StepsSinceFault > Execution.StepsBeforeTurns)
            YieldsSince = AtEndOfTest + run.Steps.Count;
        Notes.Intends(intent);
        Point(waits);
        Notes.Intends(null);
        Remember((ulong)site);
    }

    private void Point(Func<bool>? waits = null)
    {
        (IsAtPoint, _awaitable) = (true, null);
        var hasOthers = Internals.NextIdOf(run.Run.Runtime) > 1;
        if (hasOthers && !_mayHoldRealLock) CoyoteOperation.ScheduleNext();
        else Leave();
        run.Steps[^1].MissedPoints += hasOthers && _mayHoldRealLock ? 1 : 0;
        if (waits is not null) Internals.PauseUntil(waits);
        IsAtPoint = false;
        if (_isOutside && _calls is [_, ..]) TouchOutside();
    }

    /// <summary>Records what .NET may do on this thread: go on with a call, or start and complete a task.</summary>
    private void TouchOutside()
    {
        foreach (var (location, use) in Inheritance) run.Touch(location, use);
        run.Touch(Location.Progress, Use.Read);
        if (run.Tasks.LibraryUse is { } tied) run.Touch(Location.Library, tied);
        run.Steps[^1].IsTail = _isOutside && _calls.TrueForAll(call => call.Reach == Reach.Completes)
            && run.Steps[^1].Touches.All(touch => touch.Use == Use.Read);
    }

    private IEnumerable<Touch> TouchesOf(object? target, Reach reach)
    {
        var writes = reach.HasFlag(Reach.WritesTarget);
        IEnumerable<Touch> touches =
            reach.HasFlag(Reach.Anything) ? [new(Location.Anything, Use.Write)]
            : reach.HasFlag(Reach.Library) ? [new(Location.Library, Use.Write)]
            : reach.HasFlag(Reach.Scans) && writes
                ? [new(Location.Library, Use.Scan), new(run.LocationOf(target!), Use.Write)]
            : reach.HasFlag(Reach.Scans) ? [new(Location.Library, Use.Scan)]
            : !writes && !reach.HasFlag(Reach.ReadsTarget) ? []
            : target is Task task && !writes
                ? run.Tasks.TouchesOf(run, task, Use.Read).Append(new(Location.Library, Use.Read))
            : target is null or Task ? [new(Location.Library, writes ? Use.Change : Use.Read)]
            : TouchesOf(run.LocationOf(target), isInLibrary: true, writes);
        return (reach & (Reach.ReadsReference | Reach.WritesReference)) == 0 ? touches
            : touches.Concat(ReferenceTouches(reach.HasFlag(Reach.WritesReference)));
    }

    private IEnumerable<Touch> ReferenceTouches(bool writes) => _references.SelectMany(reference =>
        reference.Location == Location.Library ? [new(Location.Library, writes ? Use.Write : Use.Scan)]
            : TouchesOf(reference.Location, reference.IsInLibrary, writes));

    private static Touch[] TouchesOf(Location location, bool isInLibrary, bool writes) => isInLibrary
        ? [new(location, writes ? Use.Write : Use.Read), new(Location.Library, writes ? Use.Change : Use.Read)]
        : [new(location, writes ? Use.Write : Use.Read)];
}
