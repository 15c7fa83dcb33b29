using System.Diagnostics;
using System.Runtime.CompilerServices;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>What a <see cref="TimeProvider"/> doesn't override comes from the run's clock.</summary>
[Replaces(typeof(TimeProvider))]
internal static class Clocks
{
    public static ITimer CreateTimer(
        this TimeProvider self, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Control.TimersOf(self, "System.TimeProvider.CreateTimer").CreateTimer(callback, state, dueTime, period);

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

    /// <summary>Returns the run's clock. Without one, it reports the call, and returns the system's.</summary>
    internal static TimeProvider For(string type, [CallerMemberName] string method = "")
    {
        if (Clock.Use() is { } clock) return clock;
        if (Internals.OperationOfThread is not null) Control.ReportData($"System.{type}.{method}");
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

/// <summary>A stopwatch that a run starts keeps virtual timestamps in its own fields.</summary>
[Replaces(typeof(Stopwatch))]
internal static class Stopwatches
{
    private const string Name = "Diagnostics.Stopwatch";

    private static readonly ConditionalWeakTable<Stopwatch, Clock> Running = [];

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
        self.Reset();
        Start(self);
    }

    public static void Start(this Stopwatch self)
    {
        if (self.IsRunning) return;
        Running.Remove(self);
        self.Start();
        if (Clocks.For(Name) is not Clock clock) return;
        Running.Add(self, clock);
        StartOf(self) = clock.GetTimestamp();
    }

    public static void Stop(this Stopwatch self)
    {
        var elapsed = get_ElapsedTicks(self);
        self.Stop();
        ElapsedOf(self) = elapsed;
    }

    public static long get_ElapsedTicks(this Stopwatch self) => self.IsRunning && Running.TryGetValue(self, out var on)
        ? ElapsedOf(self) + (Clock.Use() ?? on).GetTimestamp() - StartOf(self)
        : self.ElapsedTicks;

    public static TimeSpan get_Elapsed(this Stopwatch self) => Stopwatch.GetElapsedTime(0, get_ElapsedTicks(self));

    public static long get_ElapsedMilliseconds(this Stopwatch self) => (long)get_Elapsed(self).TotalMilliseconds;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_startTimeStamp")]
    private static extern ref long StartOf(Stopwatch watch);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_elapsed")]
    private static extern ref long ElapsedOf(Stopwatch watch);
}
