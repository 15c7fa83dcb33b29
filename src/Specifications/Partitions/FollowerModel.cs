using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The fetches of one follower that a leader has accepted in its epoch.</summary>
/// <param name="InIsrAtMs">The time at which the leader first heard of the follower, or null if the follower wasn't
/// in the ISR at that time.</param>
/// <param name="Fetches">Each fetch, with the end of the leader's log at the time of the fetch.</param>
internal sealed record FollowerModel(BrokerId Broker, long? InIsrAtMs,
    ImmutableArray<(FetchReceived Request, long LeaderEnd)> Fetches)
{
    /// <summary>The end of the follower's log, or −1 before the follower's first fetch.</summary>
    public long End => Fetches.IsEmpty ? -1 : Fetches[^1].Request.Offset;

    public long Start => Fetches.IsEmpty ? -1 : Fetches[^1].Request.LogStart;

    /// <summary>The broker epoch in the follower's last fetch, or 0 before the first fetch.</summary>
    public long Epoch => Fetches.IsEmpty ? 0 : Fetches[^1].Request.BrokerEpoch.Value;

    /// <summary>Returns whether the follower was caught up at any moment from the given time onwards
    /// (REPL-ISR-4).</summary>
    public bool WasCaughtUpSince(long timeMs) => InIsrAtMs >= timeMs
        || Enumerable.Range(0, Fetches.Length).Any(at => Fetches[at].Request.NowMs >= timeMs && WasCaughtUpAt(at));

    /// <summary>Returns whether the follower was caught up at the time of the request <c>Fetches[at]</c>. Suppose that
    /// the leader's log ended at offset 40 when this request arrived. The follower counts as caught up if it asked for
    /// offset 40 or higher, either in this request or in the following one.</summary>
    private bool WasCaughtUpAt(int at) =>
        Fetches.Skip(at).Take(2).Any(fetch => fetch.Request.Offset >= Fetches[at].LeaderEnd);
}
