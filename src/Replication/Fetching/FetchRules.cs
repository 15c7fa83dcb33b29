using Reference.Replication.Replicas;

namespace Reference.Replication.Fetching;

/// <summary>The high watermark, log start offset and last stable offset in a partition's fetch response.</summary>
internal readonly record struct Marks(long HighWatermark, long LogStart, long LastStable)
{
    public static Marks Unknown => new(-1, -1, -1);
}

/// <summary>How many bytes a fetch response may contain for one partition.</summary>
/// <param name="MaxBytes">The limit for all of the partition's batches.</param>
/// <param name="MinOneBatch">Whether the first batch is returned even if it exceeds the limit.</param>
internal readonly record struct Portion(int MaxBytes, bool MinOneBatch);

/// <summary>
/// Decides what a fetch response contains. Each rule looks at a single partition or session, and the broker keeps the
/// collections, so that idle partitions cost a fetch nothing.
/// </summary>
internal partial class FetchRules
{
    public static readonly FetchRules Standard = new();

    /// <summary>
    /// Returns the byte limit for the next partition of a fetch response, or null if the response is full.
    /// </summary>
    [Rule("FETCH-READ-1")]
    public virtual Portion? PortionOf(int wantedBytes, int usedBytes, int limit) =>
        usedBytes < limit ? new(Math.Min(wantedBytes, limit - usedBytes), MinOneBatch: usedBytes == 0) : null;

    /// <summary>
    /// A partition that has returned data moves to the end of its fetch session's order, so that it can't starve the
    /// other partitions.
    /// </summary>
    [Rule("FETCH-READ-3")]
    public virtual bool GoesLast(int bytes) => bytes > 0;

    [Rule("FETCH-WAIT-1")]
    public virtual bool IsEnough(int bytes, int minBytes, int limit) =>
        bytes >= Math.Min(minBytes, Math.Max(limit / 2, 1));

    /// <summary>
    /// Returns whether an incremental fetch response includes a partition without an error: only if it has records or
    /// its offsets have changed.
    /// </summary>
    [Rule("FETCH-SESSION-2")]
    public virtual bool IsListed(int bytes, Marks marks, Marks sent) => bytes > 0 || marks != sent;

    /// <summary>
    /// Returns whether a fetch session can skip a partition (let it "rest") until the partition changes, because the
    /// client has caught up.
    /// </summary>
    /// <param name="s">The replica.</param>
    /// <param name="client">The follower, or a negative id for a consumer.</param>
    /// <param name="offset">The client's fetch offset.</param>
    /// <param name="upTo">The offset up to which the client may read.</param>
    [Rule("FETCH-SESSION-4")]
    public virtual bool MayRest(ReplicaState s, BrokerId client, long offset, long upTo) =>
        offset >= upTo && (client.Value < 0 || Replica.MaySkipFetches(s, client, offset));

    /// <summary>
    /// Returns whether fetch sessions must stop skipping a partition before it handles this input. Fetches and timers
    /// add no records, so they wake the partition only afterwards, if the high watermark has moved.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    public virtual bool WakesBefore(ReplicaInput input) => input is not (FetchReceived or AlarmFired or ProducersIdle);

    /// <summary>
    /// Returns whether a partition that a fetch session has been skipping must now process the session's latest fetch,
    /// to bring the follower's fetch time up to date.
    /// </summary>
    [Rule("FETCH-SESSION-4")]
    public virtual bool IsOwed(ReplicaState s, FetchReceived latest) => Replica.IsNews(s, latest);
}
