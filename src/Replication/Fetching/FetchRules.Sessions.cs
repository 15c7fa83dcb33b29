namespace Reference.Replication.Fetching;

/// <summary>
/// The session id and session epoch of a fetch request (KIP-227). The default value asks for a new session.
/// </summary>
internal readonly record struct SessionTicket(int Id, int Epoch);

/// <summary>The state of a fetch session on the leader, except for its partitions.</summary>
internal readonly record struct SessionHead(int NextEpoch, bool IsFollower, bool UsesIds, long LastUsedMs);

/// <summary>What a fetch request does to its fetch session. The values of the errors are Kafka's error codes.</summary>
internal enum SessionVerdict
{
    Continue,

    /// <summary>Closes the request's session, if any, and creates a new one if the session cache has room.</summary>
    Open,

    /// <summary>Closes the request's session, if any, and serves a full fetch without a session.</summary>
    End,
    NotFound = 70,
    WrongEpoch = 71,
    WrongNaming = 106,
}

/// <summary>
/// The rules for incremental fetch sessions (KIP-227), which keep the same partition list on both sides.
/// </summary>
internal partial class FetchRules
{
    public const int NoSession = 0, InitialEpoch = 0, FinalEpoch = -1;

    private const long StaleAfterMs = 120_000;

    [Rule("FETCH-SESSION-1")]
    public virtual SessionVerdict Judge(SessionHead? named, int epoch, bool usesIds, bool hasPartitions)
    {
        if (epoch == InitialEpoch && hasPartitions) return SessionVerdict.Open;
        if (epoch is InitialEpoch or FinalEpoch) return SessionVerdict.End;
        if (named is not { } session) return SessionVerdict.NotFound;
        if (session.NextEpoch != epoch) return SessionVerdict.WrongEpoch;
        return session.UsesIds == usesIds ? SessionVerdict.Continue : SessionVerdict.WrongNaming;
    }

    [Rule("FETCH-SESSION-1")]
    public virtual int EpochAfter(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;

    [Rule("FETCH-SESSION-3")]
    public virtual bool MayEvict(SessionHead session, bool forFollower, long nowMs) =>
        nowMs - session.LastUsedMs >= StaleAfterMs || (forFollower && !session.IsFollower);

    [Rule("FETCH-SESSION-3")]
    public virtual bool IsAbandoned(SessionHead session, long nowMs) =>
        session.IsFollower && nowMs - session.LastUsedMs >= StaleAfterMs;

    /// <summary>
    /// Returns the session id and epoch for a follower's next fetch, after a response with the session id
    /// <paramref name="id"/>.
    /// </summary>
    [Rule("FETCH-SESSION-5")]
    public virtual SessionTicket AfterResponse(SessionTicket sent, int id) =>
        sent.Epoch == InitialEpoch && id == NoSession
            ? default
            : new(sent.Epoch == InitialEpoch ? id : sent.Id, EpochAfter(sent.Epoch));

    /// <summary>After a session error or a lost response, the follower's next fetch asks for a new session.</summary>
    [Rule("FETCH-SESSION-5")]
    public virtual SessionTicket AfterFailure(SessionTicket sent) => sent with { Epoch = InitialEpoch };

    /// <summary>
    /// Returns whether a fetch response without records would change the follower's high watermark or log start offset.
    /// <paramref name="end"/> is the follower's log end offset.
    /// </summary>
    [Rule("FETCH-SESSION-5")]
    public virtual bool Concerns(Marks leaders, Marks own, long end) =>
        Math.Min(leaders.HighWatermark, end) != own.HighWatermark || leaders.LogStart > own.LogStart;
}
