using Reference.Replication.Replicas;

namespace Reference.Replication.Fetching;

/// <summary>The offsets that a response reports for a partition.</summary>
internal readonly record struct Marks(long HighWatermark, long LogStart, long LastStable)
{
    public static Marks Unknown => new(-1, -1, -1);
}

/// <summary>How much a response may take from one log.</summary>
/// <param name="MaxBytes">The limit for all its batches.</param>
/// <param name="MinOneBatch">Whether the first batch may exceed that.</param>
internal readonly record struct Portion(int MaxBytes, bool MinOneBatch);

/// <summary>Decides what a fetch gets. Each rule is about one partition or one session, and the hosts keep the tables,
/// because a step over all partitions would make a fetch pay for the idle ones.</summary>
internal partial class FetchRules
{
    public static readonly FetchRules Standard = new();

    /// <summary>Returns what the next partition may add to a response, or null if that is full.</summary>
    [Rule("FETCH-READ-1")]
    public virtual Portion? PortionOf(int wantedBytes, int usedBytes, int limit) =>
        usedBytes < limit ? new(Math.Min(wantedBytes, limit - usedBytes), MinOneBatch: usedBytes == 0) : null;

    /// <summary>Returns whether a partition that got so many bytes comes after all others next time.</summary>
    [Rule("FETCH-READ-3")]
    public virtual bool GoesLast(int bytes) => bytes > 0;

    [Rule("FETCH-WAIT-1")]
    public virtual bool IsEnough(int bytes, int minBytes, int limit) =>
        bytes >= Math.Min(minBytes, Math.Max(limit / 2, 1));

    /// <summary>Returns whether a later response of a session lists a partition that has no error.</summary>
    [Rule("FETCH-SESSION-2")]
    public virtual bool IsListed(int bytes, Marks marks, Marks sent) => bytes > 0 || marks != sent;

    /// <summary>Returns whether a partition will offer nothing more until it changes.</summary>
    /// <param name="s">The replica.</param>
    /// <param name="client">The follower, or a negative id for a consumer.</param>
    /// <param name="offset">From where it fetches.</param>
    /// <param name="upTo">How far it may read.</param>
    [Rule("FETCH-SESSION-4")]
    public virtual bool MayRest(ReplicaState s, BrokerId client, long offset, long upTo) =>
        offset >= upTo && (client.Value < 0 || Replica.MaySkipFetches(s, client, offset));

    /// <summary>Fetches and timers come to idle partitions too, and add no records. If they move the high watermark,
    /// the host wakes the partition afterwards.</summary>
    [Rule("FETCH-SESSION-4")]
    public virtual bool WakesBefore(ReplicaInput input) => input is not (FetchReceived or AlarmFired or ProducersIdle);

    /// <summary>Returns whether a replica that wakes must get the session's latest fetch.</summary>
    [Rule("FETCH-SESSION-4")]
    public virtual bool IsOwed(ReplicaState s, FetchReceived latest) => Replica.IsNews(s, latest);
}
