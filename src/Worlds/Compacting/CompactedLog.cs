using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Compacting;

internal enum WriteKind
{
    Value,
    Tombstone,
    InTransaction,
    Commit,
    Abort,
}

/// <summary>A record or a marker. All transactions are of one producer.</summary>
internal readonly partial record struct Written(WriteKind Kind, int Key = 0) : IFingerprinted
{
    public int Offset { get; init; }

    public LeaderEpoch Epoch { get; init; }

    public bool IsMarker => Kind is WriteKind.Commit or WriteKind.Abort;

    public override string ToString() => Kind switch
    {
        WriteKind.Value => $"a value of {(char)Key}",
        WriteKind.Tombstone => $"a tombstone of {(char)Key}",
        WriteKind.InTransaction => $"a transaction's value of {(char)Key}",
        WriteKind.Commit => "a COMMIT marker",
        _ => "an ABORT marker",
    };
}

/// <summary>The content of a log, in which each record is a batch of its own.</summary>
internal sealed partial record CompactedLog(ImmutableArray<Written> Entries) : IFingerprinted
{
    public static readonly CompactedLog Empty = new([]);

    /// <summary>The first record of the open transaction, or null.</summary>
    public int? FirstOpen => Entries.Where(entry => entry.Kind == WriteKind.InTransaction && FateOf(entry) is null)
        .Min(entry => (int?)entry.Offset);

    /// <summary>Returns the kind of the marker that follows a transaction's record, or null if none does.</summary>
    public WriteKind? FateOf(Written record) => MarkerAfter(record)?.Kind;

    /// <summary>Returns the offset of the value that a reader of the whole log is left with for a key, or null.
    /// </summary>
    public int? ValueOf(int key) => LatestOf(key, int.MaxValue) is { Kind: not WriteKind.Tombstone } last
        ? last.Offset
        : null;

    /// <summary>Compacts the entries below an offset, as if <c>delete.retention.ms</c> had passed for all of them.
    /// </summary>
    /// <param name="forgottenBelow">The offset after the last tombstone or marker that is gone, or 0.</param>
    public CompactedLog Compact(Replica rules, int upTo, bool mayForget, out int forgottenBelow)
    {
        var kept = Entries.RemoveAll(entry => entry.Offset < upTo && !Stays(entry));
        forgottenBelow = Entries.Except(kept)
            .Where(entry => entry.IsMarker || (entry.Kind == WriteKind.Tombstone && LatestOf(entry.Key, upTo) == entry))
            .Max(entry => (int?)entry.Offset + 1) ?? 0;
        return new(kept);

        bool Stays(Written entry) => entry.IsMarker
            ? !(mayForget && rules.MayRemoveMarker(HasBatches(entry), isExpired: true))
            : !IsHidden(entry) && Compaction.Keeps(entry.Offset, LatestOf(entry.Key, upTo)!.Value.Offset,
                entry.Kind == WriteKind.Tombstone, mayForget ? upTo : 0);
    }

    private bool HasBatches(Written marker) =>
        Entries.Any(entry => entry.Kind == WriteKind.InTransaction && MarkerAfter(entry) == marker);

    private Written? MarkerAfter(Written record) =>
        Entries.Where(entry => entry.IsMarker && entry.Offset > record.Offset).Cast<Written?>().FirstOrDefault();

    private bool IsHidden(Written record) =>
        record.Kind == WriteKind.InTransaction && FateOf(record) != WriteKind.Commit;

    private Written? LatestOf(int key, int below) =>
        Entries.Where(entry => !entry.IsMarker && entry.Key == key && entry.Offset < below && !IsHidden(entry))
            .Cast<Written?>().LastOrDefault();
}
