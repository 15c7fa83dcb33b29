namespace Reference.Replication.Replicas;

/// <summary>The offset in a log at which a leader epoch starts.</summary>
public readonly partial record struct EpochStart(LeaderEpoch Epoch, long StartOffset) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Epoch}@{StartOffset}";
}

/// <summary>The offset in a log at which a leader epoch ends, as in the response to an OffsetsForLeaderEpoch
/// request.</summary>
/// <param name="Epoch">The latest epoch in the log that isn't later than the requested epoch, or
/// <see cref="LeaderEpoch.None"/> if the end is undefined.</param>
/// <param name="EndOffset">The offset after the last record of this epoch, or −1 if the end is undefined.</param>
public readonly partial record struct EpochEnd(LeaderEpoch Epoch, long EndOffset) : IFingerprinted
{
    /// <summary>Means that the end of a leader epoch is unknown. A lookup returns this value if the requested epoch is
    /// later than every epoch in the log.</summary>
    public static readonly EpochEnd Undefined = new(LeaderEpoch.None, -1);

    /// <inheritdoc/>
    public override string ToString() => this == Undefined ? "undefined" : $"epoch {Epoch} ends at {EndOffset}";
}

/// <summary>The leader epochs of the records in a log, with the offset at which each epoch starts. Later epochs have
/// higher numbers and start at higher offsets.</summary>
/// <remarks>Two replicas compare these histories to find the offset where their logs start to differ. The idea comes
/// from KIP-101 and KIP-279. On disk, the history is Kafka's file leader-epoch-checkpoint.</remarks>
public sealed partial class LeaderEpochs : IEquatable<LeaderEpochs>, IFingerprinted
{
    /// <summary>The leader epochs of an empty log.</summary>
    public static readonly LeaderEpochs Empty = new([]);

    private LeaderEpochs(ImmutableArray<EpochStart> entries) => Entries = entries;

    public ImmutableArray<EpochStart> Entries { get; }

    /// <summary>The latest leader epoch in the log, or <see cref="LeaderEpoch.None"/> if there is none.</summary>
    public LeaderEpoch Last => Entries.IsEmpty ? LeaderEpoch.None : Entries[^1].Epoch;

    /// <summary>Creates the list of a log's leader epochs from the entries of its checkpoint file.</summary>
    /// <exception cref="ArgumentException">The epochs or the offsets don't strictly increase.</exception>
    public static LeaderEpochs Of(params ReadOnlySpan<EpochStart> entries)
    {
        for (var i = 1; i < entries.Length; i++)
        {
            if (entries[i].Epoch <= entries[i - 1].Epoch || entries[i].StartOffset <= entries[i - 1].StartOffset)
            {
                throw new ArgumentException(
                    $"{entries[i]} can't follow {entries[i - 1]}: leader epochs and their offsets must increase.",
                    nameof(entries));
            }
        }
        return entries.IsEmpty ? Empty : new([.. entries]);
    }

    /// <summary>Returns the list of leader epochs after a new epoch has started. Earlier epochs that have no records
    /// are removed.</summary>
    [Rule("REPL-EPOCH-1")]
    public LeaderEpochs Enter(LeaderEpoch epoch, long startOffset) =>
        epoch <= Last ? this : new(TruncateTo(startOffset).Entries.Add(new(epoch, startOffset)));

    /// <summary>Returns the offset at which a leader epoch ends in the log. If the log doesn't contain this epoch, the
    /// method uses the closest epoch before it. The result is <see cref="EpochEnd.Undefined"/> for an epoch later than
    /// all epochs in the log.</summary>
    [Rule("REPL-EPOCH-2")]
    public EpochEnd EndOffsetFor(LeaderEpoch epoch, long logEnd)
    {
        if (epoch == LeaderEpoch.None || epoch > Last) return EpochEnd.Undefined;
        if (epoch == Last) return new(epoch, logEnd);

        var later = 0;
        while (Entries[later].Epoch <= epoch) later++;
        return new(later == 0 ? epoch : Entries[later - 1].Epoch, Entries[later].StartOffset);
    }

    /// <summary>Finds the given leader epoch in the log, or else the latest epoch before it. Returns the found epoch
    /// and the offset at which this epoch ends.</summary>
    /// <remarks>If every epoch in the history is later, the result is <see cref="LeaderEpoch.None"/> and the start of
    /// the history.</remarks>
    public EpochEnd Floor(LeaderEpoch epoch, long logEnd)
    {
        var later = Entries.Length;
        while (later > 0 && Entries[later - 1].Epoch > epoch) later--;
        return new(
            later == 0 ? LeaderEpoch.None : Entries[later - 1].Epoch,
            later == Entries.Length ? logEnd : Entries[later].StartOffset);
    }

    /// <summary>Returns the list of leader epochs after the log was truncated to the given offset. Epochs that start at
    /// this offset or later are removed.</summary>
    [Rule("REPL-EPOCH-3")]
    public LeaderEpochs TruncateTo(long end)
    {
        var count = Entries.Length;
        while (count > 0 && Entries[count - 1].StartOffset >= end) count--;
        return count == Entries.Length ? this : count == 0 ? Empty : new(Entries[..count]);
    }

    /// <summary>Returns the leader epochs that remain when all records below the given offset are deleted. The first
    /// remaining epoch now starts at this offset.</summary>
    [Rule("REPL-EPOCH-3")]
    public LeaderEpochs StartAt(long start)
    {
        var first = 0;
        while (first + 1 < Entries.Length && Entries[first + 1].StartOffset <= start) first++;
        if (Entries.IsEmpty || (first == 0 && Entries[0].StartOffset >= start)) return this;
        return new([new(Entries[first].Epoch, start), .. Entries[(first + 1)..]]);
    }

    /// <inheritdoc/>
    public bool Equals(LeaderEpochs? other) =>
        other is not null && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as LeaderEpochs);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Fingerprint.Of(this);

    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', Entries);
}
