using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Holds a <see cref="Throttle"/> that several threads share.</summary>
/// <param name="clock">The broker's clock.</param>
/// <param name="rate">Returns the current limit in bytes a second.</param>
internal sealed class RateLimit(IClock clock, Func<long> rate)
{
    private readonly object _gate = new();
    private Throttle _throttle;

    /// <inheritdoc cref="Throttle.WaitMs"/>
    public int WaitMs()
    {
        lock (_gate) return _throttle.WaitMs(rate(), clock.NowMs);
    }

    /// <inheritdoc cref="Throttle.After"/>
    public void Charge(int bytes, bool canBeSlowed)
    {
        lock (_gate) _throttle = _throttle.After(bytes, canBeSlowed, rate(), clock.NowMs);
    }

    /// <inheritdoc cref="Throttle.Portion"/>
    /// <param name="sharers">How many transfers are asked for at once.</param>
    public int Portion(int wantedBytes, int sharers = 1) => Throttle.Portion(wantedBytes, rate() / sharers);
}
