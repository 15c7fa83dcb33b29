using Reference.Replication.Fetching;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Manages the broker's fetch sessions. The number of sessions is limited, because each one needs
/// memory.</summary>
public sealed class FetchSessions(int slots)
{
    private readonly Dictionary<int, FetchSession> _sessions = [];

    /// <summary>Finds or creates the fetch session for a request, and updates the session's partitions. Returns an
    /// error if the request has an unknown session id or a wrong epoch.</summary>
    public (FetchSession? Session, ErrorCode Error, bool IsFullFetch) FindOrCreate(FetchRequest request, long nowMs) =>
        FindOrCreate(request, nowMs, usesIds: false);

    [Rule("SEC-ACL-9")]
    internal (FetchSession? Session, ErrorCode Error, bool IsFullFetch) FindOrCreate(FetchRequest request, long nowMs,
        bool usesIds, string? owner = null)
    {
        var session = _sessions.GetValueOrDefault(request.SessionId);
        if (session?.Owner != owner) session = null;
        var hasPartitions = Array.Exists(request.Topics, topic => topic.Partitions.Length > 0);
        var verdict = FetchRules.Standard.Judge(session?.Head, request.SessionEpoch, usesIds, hasPartitions);
        if (verdict is SessionVerdict.Open or SessionVerdict.End)
        {
            if (session is not null) Close(session);
            var isFollower = (request.Replica?.ReplicaId ?? request.ReplicaId) >= 0;
            var id = verdict == SessionVerdict.Open && TryMakeRoom(isFollower, nowMs) ? NewId() : FetchRules.NoSession;
            var created = new FetchSession(id, isFollower, nowMs) { UsesIds = usesIds, Owner = owner };
            created.Update(request, nowMs);
            if (created.Id != FetchRules.NoSession) _sessions[created.Id] = created;
            return (created, ErrorCode.None, true);
        }

        if (verdict != SessionVerdict.Continue) return (null, (ErrorCode)verdict, false);
        session!.Update(request, nowMs);
        session.AdvanceEpoch();
        return (session, ErrorCode.None, false);
    }

    /// <summary>Returns whether the broker can store another fetch session. If there are too many sessions, the broker
    /// first tries to delete an old one.</summary>
    [Rule("FETCH-SESSION-3")]
    private bool TryMakeRoom(bool isFollower, long nowMs)
    {
        if (_sessions.Count < slots) return true;
        var evicted = _sessions.Values
            .Where(session => FetchRules.Standard.MayEvict(session.Head, isFollower, nowMs))
            .MinBy(session => session.LastUsedMs);
        if (evicted is not null) Close(evicted);
        return evicted is not null;
    }

    /// <summary>
    /// Closes the fetch sessions that dead followers have left behind. Each can hold an entry for every partition of
    /// the broker.
    /// </summary>
    [Rule("FETCH-SESSION-3")]
    internal void CloseAbandoned(long nowMs)
    {
        foreach (var session in _sessions.Values)
            if (FetchRules.Standard.IsAbandoned(session.Head, nowMs)) Close(session);
    }

    private void Close(FetchSession session)
    {
        _sessions.Remove(session.Id);
        session.Close();
    }

    private int NewId()
    {
        int id;
        do id = Random.Shared.Next(1, int.MaxValue);
        while (_sessions.ContainsKey(id));
        return id;
    }
}
