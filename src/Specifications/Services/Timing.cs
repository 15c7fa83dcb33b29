using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>The timeouts and intervals of a simulated ensemble, in milliseconds.</summary>
internal sealed record Timing(int MinTimeoutMs, int MaxTimeoutMs, int HeartbeatMs, int ContainerCheckMs)
{
    /// <summary>ZooKeeper's default timeouts and intervals. The simulation expects a server to use these values unless
    /// the server's settings override them.</summary>
    private static readonly Timing Default = new(4_000, 40_000, 1_000, 60_000);

    public static Timing Random(Dice dice) => dice.OneIn(4) ? Default
        : new(1 + dice.Below(8), 8 + dice.Below(30), 1 + dice.Below(3), 1 + dice.Below(50));

    public Settings For(ServerId server) => this == Default ? new(server) : new(server)
    {
        MinSessionTimeoutMs = MinTimeoutMs,
        MaxSessionTimeoutMs = MaxTimeoutMs,
        HeartbeatMs = HeartbeatMs,
        ContainerCheckMs = ContainerCheckMs,
    };

    public override string ToString() => $"session timeouts range from {MinTimeoutMs} to {MaxTimeoutMs} ms, "
        + $"heartbeats are due every {HeartbeatMs} ms, and containers are checked every {ContainerCheckMs} ms";
}
