namespace Reference.Replication.Replicas;

/// <summary>
/// The rules for replication throttling and for fetching from followers (KIP-392). They don't change the replica's
/// state.
/// </summary>
public partial class Replica
{
    /// <summary>
    /// Returns whether the leader's replication throttle applies to a follower. It never applies to a member of the
    /// ISR, because producers wait for those.
    /// </summary>
    [Rule("REPL-THROTTLE-2")]
    public virtual bool MaySlow(ReplicaState s, BrokerId follower) =>
        s.Lead is not null && !MaximalIsr(s).Contains(follower);

    /// <summary>
    /// Returns whether the follower's replication throttle may delay its next fetch. Only a follower outside the ISR
    /// may be throttled. It isn't told about ISR changes, but knows that it is out if it is behind the high watermark.
    /// </summary>
    /// <param name="s">The follower's state.</param>
    /// <param name="leaderHighWatermark">
    /// The high watermark in the leader's last response, or −1 before the first.
    /// </param>
    [Rule("REPL-THROTTLE-2")]
    public virtual bool MayPause(ReplicaState s, long leaderHighWatermark) =>
        leaderHighWatermark < 0 ? !s.Partition!.Isr.Contains(me) : s.Log.End < leaderHighWatermark;

    /// <summary>
    /// Returns the preferred read replica for a consumer (KIP-392): the most caught-up in-sync follower in the
    /// consumer's rack that has the offset. Returns None if the leader serves the consumer itself.
    /// </summary>
    [Rule("REPL-READ-6")]
    public virtual BrokerId PreferredReplica(ReplicaState s, long offset, Func<BrokerId, bool> isInRack)
    {
        if (s.Lead is not { } lead || isInRack(me)) return BrokerId.None;
        return lead.Followers
            .Where(f => s.Partition!.Isr.Contains(f.Broker) && f.LogStart <= offset && offset <= f.EndOffset)
            .Where(f => isInRack(f.Broker)).MaxBy(f => f.EndOffset)?.Broker ?? BrokerId.None;
    }

    /// <summary>Returns which records a consumer can fetch from a follower whose log agrees with the leader's. Only
    /// the leader knows that an offset doesn't exist, so a consumer that is ahead is sent back to it.</summary>
    [Rule("REPL-READ-7")]
    public virtual Fetchable ReadableOnFollower(ReplicaState s, LeaderEpoch epoch, long offset)
    {
        var error = FenceError(s, epoch);
        if (error == ReplicaError.None && (s.Phase != ReplicaPhase.Fetching || offset > s.Log.End))
            error = ReplicaError.NotLeader;
        if (error == ReplicaError.None && offset < s.Log.Start) error = ReplicaError.OffsetOutOfRange;
        return new(error, ReadableUpTo(s), s.HighWatermark, s.Log.Start);
    }
}
