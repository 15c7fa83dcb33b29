namespace Reference.Coyote.Replacements;

/// <summary>The system's <see cref="TimeProvider"/> is beyond Coyote's control, but a test's own may not be.</summary>
[Replaces(typeof(TimeProvider))]
internal static class Timers
{
    public static ITimer CreateTimer(
        this TimeProvider self, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Control.CheckClock(self, "System.TimeProvider.CreateTimer");
        return self.CreateTimer(callback, state, dueTime, period);
    }

    public static DateTimeOffset GetUtcNow(this TimeProvider self)
    {
        if (self == TimeProvider.System) Control.ReportData("System.TimeProvider.GetUtcNow");
        return self.GetUtcNow();
    }

    public static long GetTimestamp(this TimeProvider self)
    {
        if (self == TimeProvider.System) Control.ReportData("System.TimeProvider.GetTimestamp");
        return self.GetTimestamp();
    }
}
