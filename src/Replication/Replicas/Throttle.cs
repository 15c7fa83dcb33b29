namespace Reference.Replication.Replicas;

/// <summary>
/// A replication throttle, as a leaky bucket. Each transfer adds to a debt, which shrinks at the throttle's rate, and
/// nothing may be sent until the debt is gone. The default value has no debt.
/// </summary>
/// <param name="DebtBytes">The bytes sent beyond the rate. After an idle time, it is negative.</param>
/// <param name="AtMs">The time at which the debt had this size.</param>
internal readonly record struct Throttle(double DebtBytes, long AtMs)
{
    /// <summary>The rate that means no limit.</summary>
    public const long Unlimited = long.MaxValue;

    // <c>CreditMs</c> is how much idle time can be saved up, so that a late timer costs no throughput. <c>MemoryMs</c>,
    // the length of Kafka's quota window, caps the debt from traffic that can't be throttled.
    private const int CreditMs = 250, MemoryMs = 11_000;

    /// <summary>Returns how long the next transfer must wait, or 0 if it may begin.</summary>
    /// <param name="rate">The limit, in bytes a second. It may change between calls.</param>
    /// <param name="nowMs">The current time.</param>
    [Rule("REPL-THROTTLE-1")]
    public int WaitMs(long rate, long nowMs) => rate switch
    {
        Unlimited => 0,
        <= 0 => int.MaxValue,
        _ => (int)Math.Clamp(Math.Ceiling(DebtAt(rate, nowMs) * 1000 / rate), 0, int.MaxValue),
    };

    /// <summary>
    /// Records a transfer. Traffic that can't be throttled counts too, but its debt is capped at 11 seconds' worth.
    /// Otherwise a burst of it could block the throttled replicas long after it has ended.
    /// </summary>
    [Rule("REPL-THROTTLE-1")]
    public Throttle After(long bytes, bool canBeSlowed, long rate, long nowMs)
    {
        if (rate == Unlimited) return default;
        var debt = DebtAt(rate, nowMs);
        return new(canBeSlowed ? debt + bytes : Math.Max(debt, Math.Min(debt + bytes, Paid(rate, MemoryMs))), nowMs);
    }

    /// <summary>
    /// Limits one transfer to a second's worth of bytes, so that a low rate doesn't turn into large, rare bursts.
    /// </summary>
    public static int Portion(int wantedBytes, long rate) => (int)Math.Clamp(rate, 1, Math.Max(wantedBytes, 1));

    private double DebtAt(long rate, long nowMs) =>
        Math.Max(DebtBytes - Paid(rate, Math.Max(nowMs - AtMs, 0)), -Paid(rate, CreditMs));

    private static double Paid(long rate, long ms) => (double)rate * ms / 1000;
}
