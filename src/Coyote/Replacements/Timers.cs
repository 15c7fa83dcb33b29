using System.Runtime.CompilerServices;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;

namespace Reference.Coyote.Replacements;

/// <summary><see cref="Timer"/> is sealed, so the test gets a real one that is never set, and which stands for a
/// virtual one.</summary>
[Replaces(typeof(Timer))]
internal static class Timers
{

    private static readonly ConditionalWeakTable<object, VirtualTimer> Virtual = [];
    private static readonly ConditionalWeakTable<ITimer, Action> Callbacks = [];

    public static Timer New(TimerCallback callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        Timer? timer = null;
        return timer = New(_ => callback(timer), null, Timeout.Infinite, Timeout.Infinite);
    }

    public static Timer New(TimerCallback callback, object? state, int dueTime, int period) =>
        New(callback, state, Span(dueTime), Span(period));

    public static Timer New(TimerCallback callback, object? state, uint dueTime, uint period) =>
        New(callback, state, Span(dueTime), Span(period));

    public static Timer New(TimerCallback callback, object? state, long dueTime, long period) =>
        New(callback, state, Span(dueTime), Span(period));

    public static Timer New(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var isVirtual = Control.TimersOf(TimeProvider.System, "System.Threading.Timer..ctor") is Clock;
        var timer = new Timer(callback, state, isVirtual ? Timeout.InfiniteTimeSpan : dueTime, period);
        Callbacks.Add(timer, () => callback(state));
        if (isVirtual) Change(timer, dueTime, period);
        return timer;
    }

    public static bool Change(this Timer self, int dueTime, int period) => Change(self, Span(dueTime), Span(period));

    public static bool Change(this Timer self, uint dueTime, uint period) => Change(self, Span(dueTime), Span(period));

    public static bool Change(this Timer self, long dueTime, long period) => Change(self, Span(dueTime), Span(period));

    public static bool Change(this Timer self, TimeSpan dueTime, TimeSpan period) =>
        Change((ITimer)self, dueTime, period);

    public static bool Change(this ITimer self, TimeSpan dueTime, TimeSpan period)
    {
        if (VirtualOf(self) is { } timer) return timer.Change(dueTime, period);
        if (self is Timer || (self.GetType().Assembly == typeof(Timer).Assembly && dueTime >= TimeSpan.Zero))
            Control.ReportConcurrency("System.Threading.Timer.Change");
        return self.Change(dueTime, period);
    }

    /// <summary>Coyote would report the original call.</summary>
    public static void Dispose(this Timer self) => self.Dispose();

    public static bool Dispose(this Timer self, WaitHandle done)
    {
        if (done is not EventWaitHandle signal || VirtualOf(self) is not { IsDisposed: false } timer)
            return self.Dispose(done);
        Control.WhenDone(timer.DisposeAsync().AsTask(), () => EventWaits.Set(signal));
        return true;
    }

    public static ValueTask DisposeAsync(this Timer self) => DisposeAsync((IAsyncDisposable)self);

    public static ValueTask DisposeAsync(this IAsyncDisposable self) =>
        (self is ITimer && Virtual.TryGetValue(self, out var timer) ? timer : self).DisposeAsync();

    /// <summary>Makes .NET's internal <c>TimerQueueTimer</c>, for code that would use an <c>UnsafeAccessor</c>.
    /// </summary>
    internal static object NewInner(
        TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period, bool flows)
    {
        var isVirtual = Control.TimersOf(TimeProvider.System, $"{InnerTimer}..ctor") is Clock;
        var timer = (ITimer)NewTimer(callback, state, isVirtual ? Timeout.InfiniteTimeSpan : dueTime, period, flows);
        Callbacks.Add(timer, () => callback(state));
        using (flows ? default : ExecutionContext.SuppressFlow())
            if (isVirtual) Change(timer, dueTime, period);
        return timer;
    }

    /// <summary>Lets runs set a timer that .NET has made. Returns false if the caller's run has set it already.
    /// </summary>
    internal static bool Adopt(ITimer real, Action callback) =>
        Callbacks.TryAdd(real, callback) || !Virtual.TryGetValue(real, out var timer) || timer.Clock != Clock.Current;

    /// <summary>A timer belongs to the run that has set it last.</summary>
    private static VirtualTimer? VirtualOf(ITimer real)
    {
        if (!Callbacks.TryGetValue(real, out var callback) || Clock.Use() is not { } clock) return null;
        if (Virtual.TryGetValue(real, out var known) && known.Clock == clock) return known;

        // Whoever reuses an inner timer reads there whether a callback may be under way.
        var timer = new VirtualTimer(clock, callback)
        {
            Handle = real,
            Expiring = real is Timer ? null : () => WasEverQueued(real) = true,
        };
        Virtual.AddOrUpdate(real, timer);
        return timer;
    }

    private static TimeSpan Span(long milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static TimeSpan Span(uint milliseconds) => Span(milliseconds == uint.MaxValue ? -1L : milliseconds);
}

[Replaces(typeof(PeriodicTimer))]
internal static class PeriodicTimers
{
    private static readonly ConditionalWeakTable<PeriodicTimer, TimeProvider> Controlled = [];

    public static PeriodicTimer New(TimeSpan period) => New(period, TimeProvider.System);

    public static PeriodicTimer New(TimeSpan period, TimeProvider clock)
    {
        if (Clock.Use() is null) return new(period, clock);
        clock = Control.TimersOf(clock, "System.Threading.PeriodicTimer..ctor");
        var timer = new PeriodicTimer(period, clock);
        Controlled.Add(timer, clock);

        // Its finalizer would resume a task of a run that is over.
        GC.SuppressFinalize(timer);
        return timer;
    }

    public static ValueTask<bool> WaitForNextTickAsync(this PeriodicTimer self, CancellationToken cancellation)
    {
        if (Clock.Current is null || !Controlled.TryGetValue(self, out var clock)
            || (clock is Clock && clock != Clock.Current))
        {
            Control.ReportConcurrency("System.Threading.PeriodicTimer.WaitForNextTickAsync");
            return self.WaitForNextTickAsync(cancellation);
        }
        var tick = self.WaitForNextTickAsync(cancellation).AsTask();
        if (tick.IsCompleted) return new(tick);

        var copy = new TaskCompletionSource<bool>();
        var complete = () => copy.SetFromTask(tick);
        Control.WhenDone(tick, Run.Current!.IsFirstEdition ? () => Control.WithoutInlining(complete) : complete);
        Notes.Promises(copy.Task, "the next tick");
        return new(Control.Registered(Internals.Adopt(copy.Task), cancellation));
    }
}
