namespace Reference.Replication.Quotas;

/// <summary>
/// The sample windows of a <see cref="Meter"/>: their number, and the length of each in milliseconds.
/// </summary>
internal readonly record struct Windows(int Count, long Ms)
{
    public long AllMs => Count * Ms;
}

/// <summary>Measures the recent usage of the clients that share one quota (an "account").</summary>
/// <param name="Used">The usage in each sample window, oldest first.</param>
/// <param name="PacedUntilMs">The time until which no bursts are allowed, because the account was throttled.</param>
/// <param name="Paced">The usage during that time that exceeds the quota's rate.</param>
internal sealed record Meter(ImmutableArray<(long StartMs, double Sum)> Used, long PacedUntilMs, Debt Paced)
{
    public static readonly Meter Unused = new([], long.MinValue, default);

    /// <summary>Records usage in the current sample window, and drops expired windows.</summary>
    [Rule("SEC-QUOTA-2")]
    public Meter After(double amount, double rate, Windows windows, long nowMs)
    {
        var recent = Recent(windows, nowMs);
        var next = this with
        {
            Used = recent is [.. var older, var last] && nowMs - last.StartMs < windows.Ms
                ? [.. older, (last.StartMs, last.Sum + amount)]
                : [.. recent, (nowMs, amount)],
            Paced = nowMs < PacedUntilMs ? Paced.After(amount, rate, nowMs) : default,
        };
        var waitMs = next.WaitMs(rate, windows, nowMs);
        return waitMs == 0 ? next : next with { PacedUntilMs = nowMs + waitMs + windows.AllMs };
    }

    /// <summary>Returns how much of the quota is left now. The result is negative if the quota is exceeded.</summary>
    [Rule("SEC-QUOTA-2")]
    public double Room(double rate, Windows windows, long nowMs)
    {
        var recent = Recent(windows, nowMs);
        var ageMs = recent.IsEmpty ? 0 : nowMs - recent[0].StartMs;

        // Assume a minimum elapsed time, as if a new client had been idle, or its first request's rate is infinite.
        var room = rate * Math.Max(ageMs, Math.Max(windows.AllMs - windows.Ms, windows.Ms)) / 1000;
        foreach (var window in recent) room -= window.Sum;
        return nowMs < PacedUntilMs ? Math.Min(room, (rate * windows.Ms / 1000) - Paced.At(rate, nowMs)) : room;
    }

    /// <summary>Returns the throttle time: how long the quota's rate needs to cover the excess usage.</summary>
    [Rule("SEC-QUOTA-2")]
    public int WaitMs(double rate, Windows windows, long nowMs) =>
        Room(rate, windows, nowMs) is < 0 and var room ? Time.ToPay(-room, rate) : 0;

    public bool IsIdle(Windows windows, long nowMs) => nowMs >= PacedUntilMs && Recent(windows, nowMs).IsEmpty;

    private ReadOnlySpan<(long StartMs, double Sum)> Recent(Windows windows, long nowMs)
    {
        var recent = Used.AsSpan();
        while (!recent.IsEmpty && nowMs - recent[0].StartMs >= windows.AllMs) recent = recent[1..];
        return recent;
    }
}

/// <summary>
/// A leaky bucket: usage raises the debt, and time lowers it at the quota's rate. Unlike a sample window, a debt never
/// expires. The default value has no debt.
/// </summary>
internal readonly record struct Debt(double Amount, long AtMs)
{
    /// <summary>Adds an amount, which is negative for a refund.</summary>
    [Rule("SEC-QUOTA-5")]
    public Debt After(double amount, double rate, long nowMs) => new(Math.Max(At(rate, nowMs) + amount, 0), nowMs);

    /// <summary>
    /// Returns the throttle time: how long until the debt has fallen to the allowed burst, which is the rate times the
    /// length of all sample windows.
    /// </summary>
    [Rule("SEC-QUOTA-5")]
    public int WaitMs(double rate, Windows windows, long nowMs) =>
        At(rate, nowMs) - (rate * windows.AllMs / 1000) is > 0 and var excess ? Time.ToPay(excess, rate) : 0;

    public double At(double rate, long nowMs) => Math.Max(Amount - (rate * (nowMs - AtMs) / 1000), 0);
}

file static class Time
{
    public static int ToPay(double amount, double rate) =>
        (int)Math.Min(Math.Ceiling(amount * 1000 / rate), int.MaxValue);
}
