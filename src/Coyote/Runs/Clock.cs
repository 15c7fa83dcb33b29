using System.Collections;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Reports;
using Reference.Coyote.Steps;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>The virtual time of one run. An operation of its own moves it from timer to timer, whenever all others wait
/// or its <see cref="Runs.Pace"/> or <see cref="Runs.Stalls"/> allow it.</summary>
internal sealed class Clock(ICoyoteRuntime runtime, Story story, Pace pace, Stalls stalls, DateTimeOffset start)
    : TimeProvider
{
    public static readonly DateTimeOffset FixedStart = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private const int PollsBeforeStep = 64, PollsPerStep = 4096, MostOperations = 64;

    /// <summary>Code often takes a timestamp of zero for "never".</summary>
    private static readonly TimeSpan UptimeAtStart = TimeSpan.FromDays(1);

    private readonly List<VirtualTimer> _timers = [];
    private readonly IDictionary _operations = OperationsOf(runtime);
    private uint _polls;

    public event Action? Moved;

    public static Clock? Current => Run.Current?.Clock;

    /// <summary>Whether the caller is the operation that moves a clock.</summary>
    [field: ThreadStatic]
    public static bool IsCaller { get; private set; }

    public Pace Pace => pace;

    public Stalls Stalls => stalls;

    public TimeSpan Now { get; private set; }

    public TimeSpan Uptime => UptimeAtStart + Read();

    public ulong? OperationId { get; private set; }

    /// <summary>Whether the run would have been another without the clock.</summary>
    public bool IsUsed { get; private set; }

    /// <summary>All that decides when the timers can expire.</summary>
    public ulong Hash => Positions.Sum(_timers.Where(timer => !timer.IsDisposed).Select(timer => Positions.Mix(
        Positions.Mix((ulong)(timer.Due - Now).Ticks, (ulong)timer.Length.Ticks), (ulong)stalls.BusyFor(Now).Ticks)));

    public bool AllWait => !_operations.Values.Cast<object>().Any(it => IdOf(it) != OperationId && CanGoOn(it));

    /// <summary>Returns the caller's clock for a call whose behaviour depends on there being one.</summary>
    public static Clock? Use()
    {
        Current?.IsUsed = true;
        return Current;
    }

    public override DateTimeOffset GetUtcNow() => start + Read();

    public override long GetTimestamp() => StampOf(Uptime);

    public long StampOf(TimeSpan time) => (long)((Int128)time.Ticks * TimestampFrequency / TimeSpan.TicksPerSecond);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Lets the clock move in a loop that only asks whether the time is up.</summary>
    public void Poll()
    {
        if (_timers.Count == 0 || ++_polls % PollsPerStep != PollsBeforeStep || IsInsideCoyote) return;
        pace.Spend(Pace.OfLongLoop);
        Operation.ScheduleNext();
    }

    public void Add(VirtualTimer timer)
    {
        // A timer in a static field outlives its run.
        if (Current != this) return;
        timer.Place = Notes.Caller?.Place ?? default;
        stalls.IsTimed |= timer.Purpose == Purpose.Timer;
        _timers.Add(timer);
        Start();
    }

    public void Remove(VirtualTimer timer)
    {
        if (Current == this) _timers.Remove(timer);
    }

    public bool Holds(VirtualTimer timer) => Current == this && _timers.Contains(timer);

    public TimeSpan Read()
    {
        stalls.IsTimed = true;
        if (!IsInsideCoyote) ExploredThread.Touches(Location.Timers, Steps.Use.Read);
        pace.Read();
        if (pace.Stride is null || IsInsideCoyote || Current != this) return Now;
        Start();
        Operation.ScheduleNext();
        return Now;
    }

    private void Start()
    {
        if (OperationId is not null) return;
        OperationId = (ulong)NextIdOf(runtime);
        Spawn(() =>
        {
            IsCaller = true;
            while (true)
            {
                if (ExploredThread.Current is { } thread) Announce(thread.Execution);
                else PauseUntil(() => NextMove() is not null);
                if (NextMove() is var (time, reason)) Move(time, reason);

                // In an exhaustive search, a step that only begins the next wait would multiply the schedules. And the
                // wait ends even if its move is ruled out again, so that the search learns what has done that.
                var couldMove = false;
                if (ExploredThread.Current is null || NextMove() is not null) Operation.ScheduleNext();
                else PauseUntil(() => couldMove |= NextMove() is not null);
            }
        });
    }

    /// <summary>Tells an exhaustive search what the next move depends on. Only a short stall is possible wherever the
    /// tasks stand. Every other move races with each wait and end of a thread. A long stall that is ruled out
    /// also races with the step that has woken a thread.</summary>
    private void Announce(Execution run)
    {
        var (next, move) = (NextTimer(), NextMove());
        var mayMove = move is not null || (next is not null && stalls.MayBeLong(next));
        run.Touch(Location.Timers, mayMove ? Steps.Use.Write : Steps.Use.Scan);
        run.Touch(Location.Library, Steps.Use.Read);
        var isShortStall = next is not null && move?.Reason is Passing.Stall && stalls.IsShort(next, Now);
        if (mayMove && !isShortStall) run.Touch(Location.Waits, Steps.Use.Write);
    }

    private VirtualTimer? NextTimer()
    {
        _timers.RemoveAll(timer => timer.IsDisposed);
        return _timers.MinBy(timer => (timer.Due, timer.SetAt != Now, timer.Length));
    }

    private (TimeSpan Time, Passing Reason)? NextMove()
    {
        var next = NextTimer();
        if (next?.Due == Now) return (Now, Passing.None);
        if (next is not null && AllWait) return (next.Due, Passing.Rest);
        if (Now + pace.Stride is { } time && !(next?.Due <= time)) return (time, Passing.Spin);
        if (next is null) return null;
        if (pace.IsOutOfPatience(next.Length)) return (next.Due, Passing.Spin);
        return stalls.Allow(next, _timers, Now) ? (next.Due, Passing.Stall) : null;
    }

    private void Move(TimeSpan time, Passing reason)
    {
        Now = time;
        Moved?.Invoke();
        var due = _timers.FindAll(timer => timer.Due == time);
        if (reason is Passing.Rest or Passing.Spin) stalls.BusySince = time;
        if (reason == Passing.Rest) pace.Rested();
        if (reason == Passing.Spin) pace.Spun(due.Count == 0 ? TimeSpan.Zero : due.Min(timer => timer.Length));
        ForgetEndedOperations();
        foreach (var timer in due)
        {
            stalls.Expired(timer);
            story.Expire(timer.Place, time, reason);
            if (timer.Expire() is { } callback) Spawn(callback);
        }
    }

    /// <summary>Coyote looks at all operations in each step, so each tick would make a run slower.</summary>
    private void ForgetEndedOperations()
    {
        if (_operations.Count < MostOperations) return;
        foreach (var operation in _operations.Values.Cast<object>().ToList())
            if (operation.GetType() == OperationType && HasEnded(operation)) _operations.Remove(IdOf(operation));
    }

    private void Spawn(Action action)
    {
        SchedulingPoint.Suppress();
        using (ExecutionContext.SuppressFlow()) Schedule(runtime, action);
        SchedulingPoint.Resume();
    }
}
