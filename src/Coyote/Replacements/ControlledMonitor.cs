using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using Reference.Coyote.Steps;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>An object's monitor in one run. Unlike Coyote's, it has timeouts and is free again in the next run. It
/// takes the same steps, because the names of saved runs depend on them.</summary>
internal sealed class ControlledMonitor
{
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<object, ControlledMonitor>> OfRun = [];

    private readonly List<Thread> _entering = [];
    private readonly List<(Thread Thread, int Ticket)> _waiting = [];
    private readonly Queue<(int Count, int LastTicket)> _pulses = [];
    private Thread? _holder;
    private int _depth, _tickets;

    public bool IsMine => _holder == Thread.CurrentThread;

    public static ControlledMonitor? Of(object gate) =>
        Run.Current is { } run ? OfRun.GetOrCreateValue(run).GetOrCreateValue(gate) : null;

    public bool TryEnter(int timeoutMs)
    {
        var me = Thread.CurrentThread;
        if (!IsMine && ExploredThread.Current?.Take(this, IsFree, timeoutMs) == false) return false;
        Notes.Intends("takes the lock");
        if (_holder is null && Control.SwitchesAtLocks) Operation.ScheduleNext();
        if ((_holder ??= me) != me)
        {
            Notes.Wants(this);
            _entering.Add(me);
            if (!Deadline.Await(() => _holder == me, timeoutMs))
            {
                _entering.Remove(me);
                return false;
            }
        }
        if (_depth++ == 0) Notes.Takes(this);

        // Without a switch while the lock is held, no other TryEnter would fail.
        if (timeoutMs != Timeout.Infinite && Run.Current is { IsFirstEdition: false, Execution: null }
            && Control.SwitchesAtLocks) Operation.ScheduleNext();
        return true;
    }

    public void Exit()
    {
        RequireHolder();
        if (_depth == 1) ExploredThread.Current?.Release(this);
        if (--_depth == 0) Release();
    }

    public bool Wait(int timeoutMs)
    {
        RequireHolder();
        ExploredThread.Current?.Release(this);
        using var deadline = new Deadline(timeoutMs);
        var (me, depth, ticket) = (Thread.CurrentThread, _depth, ++_tickets);
        _waiting.Add((me, ticket));
        Release();
        Notes.Wants("Monitor.Pulse");
        var hasTimedOut = ExploredThread.Current is { } explored
            ? Compete(explored, deadline, timeoutMs != Timeout.Infinite, ticket)
            : Queue(deadline, ticket);
        _depth = depth;
        Notes.Takes(this);
        return !hasTimedOut;
    }

    /// <summary>Waits until the monitor is handed over, and returns whether the time was up before a pulse.</summary>
    private bool Queue(Deadline deadline, int ticket)
    {
        var me = Thread.CurrentThread;
        deadline.Await(() => _holder == me);
        var hasTimedOut = _waiting.Remove((me, ticket));
        if (hasTimedOut) _entering.Add(me);
        HandOver();
        Notes.Wants(this);
        Internals.PauseUntil(() => _holder == me);
        return hasTimedOut;
    }

    /// <summary>The same in an exhaustive search, where a woken thread takes the lock like any other.</summary>
    private bool Compete(ExploredThread thread, Deadline deadline, bool hasTimeout, int ticket)
    {
        var (me, waiters) = (Thread.CurrentThread, thread.Execution.LocationOf(_waiting));

        // A pulse is for the first in the queue, so the queue's order is a part of the state.
        if (_waiting is [.., var (ahead, _), _] && Internals.OperationOn(RuntimeProvider.Current, ahead) is { } other)
            thread.Reads(thread.Execution.ThreadOf(other).Name);

        // Without a timeout, the lock alone orders the wait and its pulse.
        thread.WaitOn(hasTimeout ? waiters : null, () => deadline.Await(() => !_waiting.Contains((me, ticket))));
        var hasTimedOut = _waiting.Remove((me, ticket));
        if (hasTimedOut) thread.Execution.Touch(waiters, Use.Write);
        thread.Take(this, IsFree, Timeout.Infinite);
        _holder = me;
        return hasTimedOut;
    }

    /// <summary>A task of its own delivers the pulses, so that others can get the lock before those who are woken.
    /// </summary>
    public void Pulse(int count)
    {
        RequireHolder();
        if (ExploredThread.Current is { } explored)
        {
            explored.Access(explored.Execution.LocationOf(_waiting), writes: true, "pulses");
            _waiting.RemoveRange(0, Math.Min(count, _waiting.Count));
            return;
        }
        if (!Control.SwitchesAtLocks)
        {
            Wake(count, _tickets);
            return;
        }
        _pulses.Enqueue((count, _tickets));
        if (_pulses.Count > 1) return;
        CoyoteTask.Run(() =>
        {
            while (_pulses.TryDequeue(out var next))
            {
                Operation.ScheduleNext();
                Wake(next.Count, next.LastTicket);
            }
        });
    }

    /// <summary>A pulse is only for those who waited when it was sent. But Coyote's also wakes later ones, which the
    /// saved names without a clock rely on.</summary>
    private void Wake(int count, int lastTicket)
    {
        var woken = _waiting.Take(count).TakeWhile(it => it.Ticket <= lastTicket || Clock.Use() is null).ToList();
        _entering.AddRange(woken.Select(it => it.Thread));
        _waiting.RemoveRange(0, woken.Count);
        HandOver();
    }

    private bool IsFree() => _holder is null;

    private void Release()
    {
        Notes.Releases(this);
        (_holder, _depth) = (null, 0);
        HandOver();
    }

    private void HandOver()
    {
        if (_holder is not null || _entering.Count == 0) return;
        _holder = _entering[0];
        _entering.RemoveAt(0);
    }

    private void RequireHolder()
    {
        if (!IsMine) throw new SynchronizationLockException();
    }
}
