namespace Reference.Replication.Replicas;

/// <summary>The account of one rate limit. Each transfer adds to a debt, time pays the debt off, and nothing may be
/// sent while there is one. The default value has no debt.</summary>
/// <param name="DebtBytes">The bytes that the rate hasn't paid for. It is negative after a pause.</param>
/// <param name="AtMs">The time at which the debt had this size.</param>
internal readonly record struct Throttle(double DebtBytes, long AtMs)
{
    /// <summary>The rate that means no limit.</summary>
    public const long Unlimited = long.MaxValue;

    // A pause earns a little credit, so that a late timer costs no throughput. The longer time is Kafka's window.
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

    /// <summary>Charges a transfer. Traffic that can't be slowed counts too, but owes no more than 11 seconds, since
    /// it could otherwise block the rest for long after it has ended.</summary>
    [Rule("REPL-THROTTLE-1")]
    public Throttle After(long bytes, bool canBeSlowed, long rate, long nowMs)
    {
        if (rate == Unlimited) return default;
        var debt = DebtAt(rate, nowMs);
        return new(canBeSlowed ? debt + bytes : Math.Max(debt, Math.Min(debt + bytes, Paid(rate, MemoryMs))), nowMs);
    }

    /// <summary>Limits the size of one transfer to a second's worth, so that a low rate isn't met in bursts.</summary>
    public static int Portion(int wantedBytes, long rate) => (int)Math.Clamp(rate, 1, Math.Max(wantedBytes, 1));

    private double DebtAt(long rate, long nowMs) =>
        Math.Max(DebtBytes - Paid(rate, Math.Max(nowMs - AtMs, 0)), -Paid(rate, CreditMs));

    private static double Paid(long rate, long ms) => (double)rate * ms / 1000;
}
