using System.Diagnostics;
using System.Runtime.CompilerServices;
using Reference.Coyote.Assemblies;
using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.DotNetInternals;

namespace Reference.Coyote.Replacements;

/// <summary>What a <see cref="TimeProvider"/> doesn't override comes from the run's clock.</summary>
[Replaces(typeof(TimeProvider))]
internal static class Clocks
{
    public static ITimer CreateTimer(
        this TimeProvider self, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Control.TimersOf(self, "System.TimeProvider.CreateTimer") is var clock
        && (clock is Clock || clock == TimeProvider.System) && callback is not null
            ? (ITimer)Timers.NewInner(callback, state, dueTime, period, flows: true)
            : clock.CreateTimer(callback!, state, dueTime, period);

    public static DateTimeOffset GetUtcNow(this TimeProvider self) => Behind(self, nameof(GetUtcNow)).GetUtcNow();

    public static long GetTimestamp(this TimeProvider self) => Behind(self, nameof(GetTimestamp)).GetTimestamp();

    public static DateTimeOffset GetLocalNow(this TimeProvider self) =>
        Clock.Use() is null ? self.GetLocalNow() : TimeZoneInfo.ConvertTime(GetUtcNow(self), self.LocalTimeZone);

    public static TimeSpan GetElapsedTime(this TimeProvider self, long start) =>
        self.GetElapsedTime(start, GetTimestamp(self));

    public static ITimer BaseCreateTimer(
        this TimeProvider _, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (Clock.Use() ?? TimeProvider.System).CreateTimer(callback, state, dueTime, period);

    public static DateTimeOffset BaseGetUtcNow(this TimeProvider _) => (Clock.Use() ?? TimeProvider.System).GetUtcNow();

    public static long BaseGetTimestamp(this TimeProvider _) => (Clock.Use() ?? TimeProvider.System).GetTimestamp();

    /// <summary>Returns the run's clock. Without one, it returns the system's, and reports the call unless a package
    /// makes it.</summary>
    internal static TimeProvider For(string type, [CallerMemberName] string method = "")
    {
        if (Clock.Use() is { } clock) return clock;
        if (Internals.OperationOfThread is not null && !RewrittenPackageAttribute.IsOnCaller)
            Control.ReportData($"System.{type}.{method}");
        return TimeProvider.System;
    }

    private static TimeProvider Behind(TimeProvider clock, string method) =>
        clock == TimeProvider.System || (Clock.Current is not null && Control.Inherits(clock, method))
            ? For(nameof(TimeProvider), method)
            : clock;
}

[Replaces(typeof(DateTime))]
internal static class DateTimes
{
    public static DateTime get_UtcNow() => Clocks.For(nameof(DateTime)).GetUtcNow().UtcDateTime;

    public static DateTime get_Now() => Clocks.For(nameof(DateTime)).GetUtcNow().LocalDateTime;

    public static DateTime get_Today() => get_Now().Date;
}

[Replaces(typeof(DateTimeOffset))]
internal static class DateTimeOffsets
{
    public static DateTimeOffset get_UtcNow() => Clocks.For(nameof(DateTimeOffset)).GetUtcNow();

    public static DateTimeOffset get_Now() => Clocks.For(nameof(DateTimeOffset)).GetLocalNow();
}

[Replaces(typeof(Environment))]
internal static class TickCounts
{
    public static int get_TickCount() => (int)get_TickCount64();

    public static long get_TickCount64() =>
        Clocks.For(nameof(Environment)) is Clock clock ? (long)clock.Uptime.TotalMilliseconds : Environment.TickCount64;
}

/// <summary>A stopwatch that a run starts really stands still, and the clock sets it. So code that isn't
/// rewritten, such as its <c>ToString</c>, sees the virtual time too.</summary>
[Replaces(typeof(Stopwatch))]
internal static class Stopwatches
{
    private const string Name = "Diagnostics.Stopwatch";

    private static readonly ConditionalWeakTable<Stopwatch, Clock> Running = [];

    /// <summary>When each watch showed zero. One that an earlier run has left running counts from this run's start.
    /// </summary>
    private static readonly ConditionalWeakTable<Clock, Dictionary<Stopwatch, long>> Origins = [];

    public static long GetTimestamp() => Clocks.For(Name).GetTimestamp();

    public static TimeSpan GetElapsedTime(long start) => Stopwatch.GetElapsedTime(start, GetTimestamp());

    public static Stopwatch StartNew()
    {
        var watch = new Stopwatch();
        Start(watch);
        return watch;
    }

    public static void Restart(this Stopwatch self)
    {
        Reset(self);
        Start(self);
    }

    public static void Reset(this Stopwatch self)
    {
        Stop(self);
        self.Reset();
    }

    public static void Start(this Stopwatch self)
    {
        if (get_IsRunning(self)) return;
        if (Clocks.For(Name) is not Clock clock) self.Start();
        else if (Running.TryAdd(self, clock)) OriginsOn(clock)[self] = clock.StampOf(clock.Read()) - self.ElapsedTicks;
    }

    public static void Stop(this Stopwatch self)
    {
        self.Stop();
        ElapsedOf(self) = get_ElapsedTicks(self);
        if (Running.Remove(self) && Clock.Current is { } clock) OriginsOn(clock).Remove(self);
    }

    public static bool get_IsRunning(this Stopwatch self) => self.IsRunning || Running.TryGetValue(self, out _);

    public static long get_ElapsedTicks(this Stopwatch self)
    {
        if (!Running.TryGetValue(self, out _) || Clock.Use() is not { } clock) return self.ElapsedTicks;
        var origin = OriginsOn(clock).GetValueOrDefault(self);
        return clock.StampOf(clock.Read()) - origin;
    }

    public static TimeSpan get_Elapsed(this Stopwatch self) => Stopwatch.GetElapsedTime(0, get_ElapsedTicks(self));

    public static long get_ElapsedMilliseconds(this Stopwatch self) => (long)get_Elapsed(self).TotalMilliseconds;

    private static Dictionary<Stopwatch, long> OriginsOn(Clock clock) => Origins.GetValue(clock, static clock =>
    {
        Dictionary<Stopwatch, long> origins = [];
        clock.Moved += () =>
        {
            foreach (var (watch, origin) in origins) ElapsedOf(watch) = clock.StampOf(clock.Now) - origin;
        };
        return origins;
    });
}
