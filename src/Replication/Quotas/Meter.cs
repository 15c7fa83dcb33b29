namespace Reference.Replication.Quotas;

/// <summary>How long a <see cref="Meter"/> remembers: a number of windows of equal length.</summary>
internal readonly record struct Windows(int Count, long Ms)
{
    public long AllMs => Count * Ms;
}

/// <summary>Measures how much one account has used of late.</summary>
/// <param name="Used">What was used in each window, the oldest first.</param>
/// <param name="PacedUntilMs">Until when the account may have no bursts, because it has had to wait.</param>
/// <param name="Paced">What it has used meanwhile, less what the rate has paid.</param>
internal sealed record Meter(ImmutableArray<(long StartMs, double Sum)> Used, long PacedUntilMs, Debt Paced)
{
    public static readonly Meter Unused = new([], long.MinValue, default);

    /// <summary>Adds to the current window, and forgets those that are too old.</summary>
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

    /// <summary>Returns how much more the account may use now. It is negative beyond the quota.</summary>
    [Rule("SEC-QUOTA-2")]
    public double Room(double rate, Windows windows, long nowMs)
    {
        var recent = Recent(windows, nowMs);
        var ageMs = recent.IsEmpty ? 0 : nowMs - recent[0].StartMs;

        // A young meter counts as if it had been idle before. Otherwise its first request would be an endless rate.
        var room = rate * Math.Max(ageMs, Math.Max(windows.AllMs - windows.Ms, windows.Ms)) / 1000;
        foreach (var window in recent) room -= window.Sum;
        return nowMs < PacedUntilMs ? Math.Min(room, (rate * windows.Ms / 1000) - Paced.At(rate, nowMs)) : room;
    }

    /// <summary>Returns the time in which the rate pays for what the account has used beyond its quota.</summary>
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

/// <summary>What an account has used and its rate hasn't paid for yet. Unlike a window, it is never forgotten. The
/// default value has no debt.</summary>
internal readonly record struct Debt(double Amount, long AtMs)
{
    /// <summary>Adds an amount, which is negative for a refund.</summary>
    [Rule("SEC-QUOTA-5")]
    public Debt After(double amount, double rate, long nowMs) => new(Math.Max(At(rate, nowMs) + amount, 0), nowMs);

    /// <summary>Returns the time until the debt is no more than the rate pays for in all windows.</summary>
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
