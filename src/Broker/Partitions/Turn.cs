using Reference.Hosting;

namespace Reference.Broker.Partitions;

/// <summary>The part of a wide request that the event loop does before it serves others.</summary>
[Rule("LIMIT-LOOP-3")]
internal struct Turn(IClock clock)
{
    private const int MaxPartitions = 250, MaxMs = 5;

    private readonly long _endMs = clock.NowMs + MaxMs;

    public int Partitions { get; private set; }

    /// <summary>The first partition always fits in.</summary>
    public readonly bool IsOver => Partitions >= MaxPartitions || (Partitions > 0 && clock.NowMs >= _endMs);

    /// <summary>Returns whether one more partition fits in.</summary>
    public bool TryExtend()
    {
        if (IsOver) return false;
        Partitions++;
        return true;
    }
}
