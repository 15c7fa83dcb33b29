namespace Reference.Replication.Replicas;

/// <summary>Calculates a partition's high watermark. Every record below the high watermark is committed.</summary>
public static class HighWatermark
{
    /// <summary>Returns the lowest log end offset among the leader and all replicas that are, or might be, in the
    /// ISR.</summary>
    /// <param name="leaderEnd">The offset up to which the leader reports its own records as stored.</param>
    /// <param name="leader">The broker that leads. Its log end always counts, even if the ISR doesn't contain this
    /// broker.</param>
    /// <param name="maximalIsr">Every replica that is in the ISR, or may be in it because an ISR change is in
    /// flight.</param>
    /// <param name="followers">The followers, each with the log end that it has reported.</param>
    /// <returns>The high watermark, or −1 if one of these replicas hasn't reported its log end.</returns>
    [Rule("REPL-HW-1")]
    public static long Of(long leaderEnd, BrokerId leader, BrokerSet maximalIsr, ImmutableArray<Follower> followers)
    {
        var min = leaderEnd;
        foreach (var broker in maximalIsr)
        {
            if (broker != leader) min = Math.Min(min, EndOf(broker, followers));
        }
        return min;
    }

    private static long EndOf(BrokerId broker, ImmutableArray<Follower> followers)
    {
        foreach (var follower in followers) if (follower.Broker == broker) return follower.EndOffset;
        return -1;
    }
}
