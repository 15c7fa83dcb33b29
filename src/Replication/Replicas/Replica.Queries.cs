namespace Reference.Replication.Replicas;

/// <summary>Says which records a consumer or a follower can fetch from a log.</summary>
/// <param name="Error">The reason why the fetch gets no records, or None.</param>
/// <param name="UpTo">The offset after the last record that may be read.</param>
/// <param name="HighWatermark">The high watermark for the response.</param>
/// <param name="LogStart">The log start for the response.</param>
public readonly record struct Fetchable(ReplicaError Error, long UpTo, long HighWatermark, long LogStart);

/// <summary>The response to a ListOffsets request. The response contains an offset and the leader's current epoch, or
/// an error.</summary>
public readonly record struct OffsetAnswer(ReplicaError Error, long Offset, LeaderEpoch LeaderEpoch);

/// <summary>The response to an OffsetsForLeaderEpoch request. The response contains the offset at which a leader epoch
/// ends, or an error.</summary>
public readonly record struct EpochEndAnswer(ReplicaError Error, EpochEnd End);

/// <summary>These methods answer questions about a replica, and don't change its state.</summary>
public partial class Replica
{
    /// <summary>Returns which records a follower can fetch from the leader. A follower gets all records, even
    /// uncommitted ones.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="epoch">The leader epoch that the follower's request names.</param>
    /// <param name="offset">The first offset that the follower needs.</param>
    public Fetchable FetchableBy(ReplicaState s, LeaderEpoch epoch, long offset)
    {
        var error = FetchEpochError(s, epoch);
        if (error == ReplicaError.None && (offset < s.Log.Start || offset > s.Log.End))
            error = ReplicaError.OffsetOutOfRange;
        return new(error, s.Log.End, s.HighWatermark, s.Log.Start);
    }

    /// <summary>Returns which records a consumer can fetch from the leader. A consumer gets only committed
    /// records.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="epoch">The leader epoch that the consumer knows, or <see cref="LeaderEpoch.None"/>.</param>
    /// <param name="offset">The first offset that the consumer wants.</param>
    public Fetchable Readable(ReplicaState s, LeaderEpoch epoch, long offset)
    {
        var error = EpochError(s, epoch);
        if (error == ReplicaError.None && (offset < s.Log.Start || offset > s.Log.End))
            error = ReplicaError.OffsetOutOfRange;
        return new(error, ReadableUpTo(s), s.HighWatermark, s.Log.Start);
    }

    /// <summary>Returns which records a diagnostic tool can fetch from this replica. Such tools may read committed
    /// records from any replica, whereas normal consumers read only from the leader.</summary>
    [Rule("REPL-READ-5")]
    public virtual Fetchable Inspectable(ReplicaState s, LeaderEpoch epoch, long offset)
    {
        var error = s.Partition is null ? ReplicaError.NotLeader : FenceError(s, epoch);
        var isThere = offset >= s.Log.Start && offset <= s.Log.End;
        if (error == ReplicaError.None && !isThere) error = ReplicaError.OffsetOutOfRange;
        return new(error, s.HighWatermark, s.HighWatermark, s.Log.Start);
    }

    /// <summary>Returns the offset below which consumers can read all records.</summary>
    [Rule("REPL-READ-1")]
    public virtual long ReadableUpTo(ReplicaState s) => s.HighWatermark;

    /// <summary>Returns the offset below which records may be deleted, either by the retention policy or by a
    /// DeleteRecords request.</summary>
    [Rule("REPL-READ-3")]
    public virtual long DeletableUpTo(ReplicaState s) => s.HighWatermark;

    /// <summary>Returns the end offset of the committed records, for a client's ListOffsets request. A new leader
    /// returns an error until its high watermark has reached the offset at which it began to lead.</summary>
    public OffsetAnswer LatestOffset(ReplicaState s, LeaderEpoch epoch)
    {
        var error = EpochError(s, epoch);
        if (error == ReplicaError.None && !EndIsKnown(s)) error = ReplicaError.OffsetNotAvailable;
        return error == ReplicaError.None
            ? new(error, ReadableUpTo(s), s.Partition!.LeaderEpoch)
            : new(error, -1, LeaderEpoch.None);
    }

    /// <summary>Returns whether the leader knows the end offset of the committed records. A new leader knows it once
    /// its high watermark has reached the first offset of its leader epoch.</summary>
    [Rule("REPL-READ-2")]
    protected virtual bool EndIsKnown(ReplicaState s) => s.HighWatermark >= s.Lead!.EpochStart;

    /// <summary>Returns the offset at which a leader epoch ends in the leader's log. A follower needs this offset
    /// before it truncates its own log.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="epoch">The leader epoch that the follower is in, or <see cref="LeaderEpoch.None"/> if the client
    /// doesn't know it.</param>
    /// <param name="asked">The epoch whose end is requested.</param>
    public EpochEndAnswer EpochEndOffset(ReplicaState s, LeaderEpoch epoch, LeaderEpoch asked)
    {
        var error = EpochEndRequestError(s, epoch);
        return new(error, error == ReplicaError.None ? EndOffsetFor(s, asked) : EpochEnd.Undefined);
    }

    /// <summary>Compares the end of a fetching client's log with this log. Returns where the client must truncate, or
    /// null if the logs agree or the client names no epoch. The result is undefined for an unknown epoch.</summary>
    /// <param name="s">The replica's state.</param>
    /// <param name="lastEpoch">The leader epoch of the client's last record.</param>
    /// <param name="offset">The offset after that record.</param>
    [Rule("REPL-FETCH-4")]
    public virtual EpochEnd? DivergenceOf(ReplicaState s, LeaderEpoch lastEpoch, long offset)
    {
        if (lastEpoch == LeaderEpoch.None) return null;
        var end = EndOffsetFor(s, lastEpoch);
        return end.Epoch < lastEpoch || end.EndOffset < offset ? end : null;
    }

    /// <summary>Returns the offset at which a leader epoch ends in this replica's log.</summary>
    [Rule("REPL-EPOCH-2")]
    protected virtual EpochEnd EndOffsetFor(ReplicaState s, LeaderEpoch asked) =>
        s.Log.Epochs.EndOffsetFor(asked, s.Log.End);

    /// <summary>Returns an error if this replica isn't the leader, or if a follower's fetch doesn't contain the current
    /// leader epoch.</summary>
    [Rule("REPL-FENCE-1")]
    protected virtual ReplicaError FetchEpochError(ReplicaState s, LeaderEpoch epoch) =>
        epoch == LeaderEpoch.None ? ReplicaError.FencedLeaderEpoch : EpochError(s, epoch);

    /// <summary>Validates an OffsetsForLeaderEpoch request. Returns an error if this replica isn't the leader. Also
    /// returns an error if the sender and this replica disagree about the partition's current leader epoch.</summary>
    [Rule("REPL-FENCE-2")]
    protected virtual ReplicaError EpochEndRequestError(ReplicaState s, LeaderEpoch epoch) => EpochError(s, epoch);

    /// <summary>Returns an error if this replica isn't the leader, or if the request's leader epoch differs from the
    /// replica's. Older consumer versions send no leader epoch, so the comparison is skipped for them.</summary>
    private static ReplicaError EpochError(ReplicaState s, LeaderEpoch epoch)
    {
        if (FenceError(s, epoch) is var error && error != ReplicaError.None) return error;
        return s.Phase == ReplicaPhase.Leading ? ReplicaError.None : ReplicaError.NotLeader;
    }

    private static ReplicaError FenceError(ReplicaState s, LeaderEpoch epoch)
    {
        var mine = s.Partition?.LeaderEpoch ?? LeaderEpoch.None;
        if (epoch == LeaderEpoch.None || epoch == mine) return ReplicaError.None;
        return epoch < mine ? ReplicaError.FencedLeaderEpoch : ReplicaError.UnknownLeaderEpoch;
    }
}
