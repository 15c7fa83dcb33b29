namespace Reference.Replication.Fetching;

/// <summary>The session that a request names, and the request's number in it. The default asks for a new one.</summary>
internal readonly record struct SessionTicket(int Id, int Epoch);

/// <summary>What a broker knows of a session, apart from its partitions.</summary>
internal readonly record struct SessionHead(int NextEpoch, bool IsFollower, bool UsesIds, long LastUsedMs);

/// <summary>What a request means for its session. The refusals have Kafka's error codes.</summary>
internal enum SessionVerdict
{
    Continue,

    /// <summary>The named session ends, and the request begins another if there is room.</summary>
    Open,

    /// <summary>The named session ends, and the request is served without one.</summary>
    End,
    NotFound = 70,
    WrongEpoch = 71,
    WrongNaming = 106,
}

/// <summary>The rules by which both sides of a fetch session keep the same list of partitions.</summary>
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

    /// <summary>Returns what a follower names next, after a response with this session id.</summary>
    [Rule("FETCH-SESSION-5")]
    public virtual SessionTicket AfterResponse(SessionTicket sent, int id) =>
        sent.Epoch == InitialEpoch && id == NoSession
            ? default
            : new(sent.Epoch == InitialEpoch ? id : sent.Id, EpochAfter(sent.Epoch));

    /// <summary>Returns what a follower names next, after a refusal or no response.</summary>
    [Rule("FETCH-SESSION-5")]
    public virtual SessionTicket AfterFailure(SessionTicket sent) => sent with { Epoch = InitialEpoch };

    /// <summary>Returns whether a response without records changes a follower whose log has this end.</summary>
    [Rule("FETCH-SESSION-5")]
    public virtual bool Concerns(Marks leaders, Marks own, long end) =>
        Math.Min(leaders.HighWatermark, end) != own.HighWatermark || leaders.LogStart > own.LogStart;
}
