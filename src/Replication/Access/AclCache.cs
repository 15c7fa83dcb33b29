using Step =
    Reference.Kernel.Step<Reference.Replication.Access.CacheState, Reference.Replication.Access.CacheEffect>;

namespace Reference.Replication.Access;

/// <summary>Keeps a broker's copy of the ACLs. It takes turns between reading the notes about changes, and reading the
/// znodes that they name, until no new note is left.</summary>
internal class AclCache
{
    public Step Take(CacheState s, CacheInput input) => (input switch
    {
        EnsembleConnected => OnConnected(s),
        NotesChanged => new Step(s with { IsDue = true }, []),
        CacheTimerFired => new Step(s with { IsDue = true, IsRepairDue = s.Draft.Damaged.Any() }, []),
        NotesRead m => OnNotesRead(Confirm(s, m), m),
        AclsRead m => OnAclsRead(s, m),
        CacheReadFailed => new Step(s with { IsReading = false, IsLoadDue = true }, []),
        _ => throw new ArgumentOutOfRangeException(nameof(input), input, "unknown input"),
    }).Then(ReadIfDue).Then(ServeIfReady);

    /// <summary>Kafka's own tools write a znode and its note apart, so a change may have no note.</summary>
    [Rule("SEC-ACL-11")]
    protected virtual Step OnConnected(CacheState s) => new(s with { IsDue = true, IsLoadDue = true }, []);

    private Step ReadIfDue(CacheState s)
    {
        if (s.IsReading || !s.IsDue) return new(s, []);
        var reading = s with { IsReading = true, IsDue = false, IsLoadDue = false };
        return s.IsLoadDue ? BeginLoad(reading) : new(reading, [new ReadNotes(s.Seen, Syncs: false)]);
    }

    /// <summary>In a new session, the server may lag behind what this broker has seen before.</summary>
    [Rule("SEC-ACL-11")]
    protected virtual Step BeginLoad(CacheState s) =>
        new(s with { Seen = null }, [new ReadNotes(After: null, Syncs: true)]);

    private CacheState Confirm(CacheState s, NotesRead m) => s.Seen is { } seen && IsOfOneMoment(s, m)
        ? s with { InForce = s.Draft, InForceAt = m.Named.IsEmpty ? m.Count : seen }
        : s;

    /// <summary>If nothing that was just read has changed since the notes were last counted, the draft is what the
    /// ensemble had at that count. A mix of two moments could allow what neither allows.</summary>
    [Rule("SEC-ACL-13")]
    protected virtual bool IsOfOneMoment(CacheState s, NotesRead m) =>
        !HasGap(m) && (s.Fresh is null ? m.Named.IsEmpty : !s.Fresh.Overlaps(m.Named));

    /// <summary>Notes expire, and a missing one could have named any pattern.</summary>
    [Rule("SEC-ACL-12")]
    protected virtual bool HasGap(NotesRead m) => !m.IsComplete;

    private Step OnNotesRead(CacheState s, NotesRead m)
    {
        var stale = s.Seen is null || HasGap(m) ? null : s.IsRepairDue ? m.Named.Union(s.Draft.Damaged) : m.Named;
        var next = s with { Seen = m.Count, Fresh = stale, IsRepairDue = false };
        return stale is { IsEmpty: true } ? new(next with { IsReading = false }, []) : new(next, [new ReadAcls(stale)]);
    }

    private static Step OnAclsRead(CacheState s, AclsRead m)
    {
        var draft = (s.Fresh is null ? AclTable.Empty : s.Draft).With(m.Found);
        return new(s with { Draft = draft, IsReading = false, IsDue = true }, []);
    }

    private Step ServeIfReady(CacheState s) =>
        !s.IsServing && MayServe(s) ? new(s with { IsServing = true }, [new StartServing()]) : new(s, []);

    /// <summary>With <c>allow.everyone.if.no.acl.found</c>, an empty table opens everything.</summary>
    [Rule("SEC-ACL-10")]
    protected virtual bool MayServe(CacheState s) => s.InForceAt is not null;
}
