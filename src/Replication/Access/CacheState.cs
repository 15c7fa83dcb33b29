namespace Reference.Replication.Access;

/// <summary>How many notes about changed ACLs the ensemble had ever created, at one moment.</summary>
/// <param name="Literal">The number of notes about literal names.</param>
/// <param name="Prefixed">The number of notes about prefixes.</param>
/// <param name="FoldersZxid">Changes if a folder of notes is created again, so that its count starts over.</param>
/// <param name="Zxid">The last change of the folders. It puts counts in order.</param>
internal readonly partial record struct NoteCount(int Literal, int Prefixed, long FoldersZxid, long Zxid)
    : IFingerprinted;

/// <summary>What one broker knows of the ACLs. It is only in memory.</summary>
internal sealed partial record CacheState : IFingerprinted
{
    public static readonly CacheState Initial = new();

    /// <summary>The ACLs by which the broker judges requests.</summary>
    public AclTable InForce { get; init; } = AclTable.Empty;

    /// <summary>The moment at which the ensemble had <see cref="InForce"/>, or null before the first load.</summary>
    public NoteCount? InForceAt { get; init; }

    /// <summary>The ACLs as they were last read. They may mix different moments.</summary>
    public AclTable Draft { get; init; } = AclTable.Empty;

    /// <summary>The notes that <see cref="Draft"/> takes into account, or null if it must be read anew.</summary>
    public NoteCount? Seen { get; init; }

    /// <summary>The patterns that were read after <see cref="Seen"/> was counted, or null for all.</summary>
    public ImmutableSortedSet<ResourcePattern>? Fresh { get; init; }

    public bool IsReading { get; init; }

    /// <summary>Whether there may be new notes.</summary>
    public bool IsDue { get; init; }

    public bool IsLoadDue { get; init; } = true;

    /// <summary>Whether to look if an operator has repaired the damaged znodes.</summary>
    public bool IsRepairDue { get; init; }

    public bool IsServing { get; init; }
}

internal abstract record CacheInput;

/// <summary>The broker has a new connection to the ensemble, in its old session or in a new one.</summary>
internal sealed record EnsembleConnected : CacheInput;

/// <summary>There may be new notes.</summary>
internal sealed record NotesChanged : CacheInput;

/// <summary>Comes every few seconds, because a watch can get lost and a read can fail.</summary>
internal sealed record CacheTimerFired : CacheInput;

/// <param name="Count">The number of notes now.</param>
/// <param name="Named">The patterns that the new notes name.</param>
/// <param name="IsComplete">Whether all new notes were there and could be read.</param>
internal sealed record NotesRead(NoteCount Count, ImmutableSortedSet<ResourcePattern> Named, bool IsComplete)
    : CacheInput;

/// <summary>A pattern without a znode has no entries.</summary>
internal sealed record AclsRead(ImmutableArray<ResourceAcls> Found) : CacheInput;

internal sealed record CacheReadFailed : CacheInput;

internal abstract partial record CacheEffect : IFingerprinted;

/// <summary>The host counts the notes, watches for the next one, and reports <see cref="NotesRead"/> or
/// <see cref="CacheReadFailed"/>.</summary>
/// <param name="After">It reads the notes after this count, or none if it is null.</param>
/// <param name="Syncs">Whether it first waits until its server has caught up with the ensemble's leader.</param>
internal sealed partial record ReadNotes(NoteCount? After, bool Syncs) : CacheEffect;

/// <summary>The host reads the znodes of these patterns, or all if it is null. It reports <see cref="AclsRead"/> or
/// <see cref="CacheReadFailed"/>.</summary>
internal sealed partial record ReadAcls(ImmutableSortedSet<ResourcePattern>? Resources) : CacheEffect;

/// <summary>The host may open the broker's ports.</summary>
internal sealed partial record StartServing : CacheEffect;
