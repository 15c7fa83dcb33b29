using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>An object's monitor in one run. Unlike Coyote's, it has timeouts and is free again in the next run. It
/// takes the same steps, because the names of saved runs depend on them.</summary>
internal sealed class ControlledMonitor
{
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<object, ControlledMonitor>> OfRun = [];

    private readonly List<Thread> _entering = [], _waiting = [];
    private readonly Queue<int> _pulses = [];
    private Thread? _holder;
    private int _depth;

    public bool IsMine => _holder == Thread.CurrentThread;

    public static ControlledMonitor? Of(object gate) =>
        Run.Current is { } run ? OfRun.GetOrCreateValue(run).GetOrCreateValue(gate) : null;

    public bool TryEnter(int timeoutMs)
    {
        var me = Thread.CurrentThread;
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
        return true;
    }

    public void Exit()
    {
        RequireHolder();
        if (--_depth == 0) Release();
    }

    public bool Wait(int timeoutMs)
    {
        RequireHolder();
        using var deadline = new Deadline(timeoutMs);
        var (me, depth) = (Thread.CurrentThread, _depth);
        _waiting.Add(me);
        Release();
        Notes.Wants("Monitor.Pulse");
        deadline.Await(() => _holder == me);

        var hasTimedOut = _waiting.Remove(me);
        if (hasTimedOut) _entering.Add(me);
        HandOver();
        Notes.Wants(this);
        Internals.PauseUntil(() => _holder == me);
        _depth = depth;
        Notes.Takes(this);
        return !hasTimedOut;
    }

    /// <summary>A task of its own delivers the pulses, so that others can get the lock before those who are woken.
    /// </summary>
    public void Pulse(int count)
    {
        RequireHolder();
        if (!Control.SwitchesAtLocks)
        {
            Wake(count);
            return;
        }
        _pulses.Enqueue(count);
        if (_pulses.Count > 1) return;
        CoyoteTask.Run(() =>
        {
            while (_pulses.TryDequeue(out var next))
            {
                Operation.ScheduleNext();
                Wake(next);
            }
        });
    }

    private void Wake(int count)
    {
        _entering.AddRange(_waiting.Take(count));
        _waiting.RemoveRange(0, Math.Min(count, _waiting.Count));
        HandOver();
    }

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
