namespace Reference.Checking.Messaging;

/// <summary>The largest zones that one search has visited. If a state differs from a visited one only in allowing fewer
/// timings, it leads to nothing new, so it gets the fingerprint of the visited state, and the explorer skips
/// it.</summary>
/// <remarks>The search is breadth first, so the visited state is no deeper, and a failing run stays a shortest
/// one.</remarks>
internal sealed class VisitedZones
{
    private readonly Dictionary<ulong, List<(long[] Bounds, ulong Fingerprint)>> _zones = [];

    /// <summary>Records a state that the explorer is about to add, and returns the fingerprint that stands for
    /// it.</summary>
    /// <param name="untimed">The hash of the state without its zone.</param>
    /// <param name="bounds">The result of <see cref="Zone.Bounds"/>.</param>
    /// <param name="fingerprint">The hash of the whole state.</param>
    public ulong Visit(ulong untimed, long[] bounds, ulong fingerprint)
    {
        if (!_zones.TryGetValue(untimed, out var zones)) _zones[untimed] = zones = [];
        foreach (var visited in zones)
            if (Contains(visited.Bounds, bounds)) return visited.Fingerprint;
        zones.RemoveAll(visited => Contains(bounds, visited.Bounds));
        zones.Add((bounds, fingerprint));
        return fingerprint;
    }

    private static bool Contains(long[] outer, long[] inner)
    {
        for (var at = 0; at < outer.Length; at++)
            if (outer[at] < inner[at]) return false;
        return true;
    }
}
