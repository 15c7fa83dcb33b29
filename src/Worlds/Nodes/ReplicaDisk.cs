using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Nodes;

/// <summary>The simulated files of one replica. A restarted replica knows only what these files contain.</summary>
/// <param name="Start">The offset of the first record.</param>
/// <param name="End">The offset after the last record.</param>
/// <param name="Flushed">The records below this offset survive a power failure.</param>
/// <param name="Checkpoint">The stored high watermark.</param>
/// <param name="Epochs">The entries of the file <c>leader-epoch-checkpoint</c>.</param>
/// <param name="Idempotent">The batches of idempotent producers, in the order of the log.</param>
internal sealed partial record ReplicaDisk(long Start, long End, long Flushed, long Checkpoint,
    ImmutableArray<EpochStart> Epochs, ImmutableArray<ProducerBatch> Idempotent) : IFingerprinted
{
    /// <summary>The records from <see cref="Start"/> on, or null in a world that knows only offsets.</summary>
    public Sequence<HistoryRecord>? Records { get; init; }

    /// <summary>The latest epoch that the file has had, if its other entries lack it.</summary>
    public LeaderEpoch UnlistedEpoch { get; init; } = LeaderEpoch.None;

    public LeaderEpoch LastEpoch => EpochAt(long.MaxValue);

    public LeaderEpoch CurrentEpoch => UnlistedEpoch > LastEpoch ? UnlistedEpoch : LastEpoch;

    /// <summary>The end of the records that the files show to be committed.</summary>
    public long Committed => Math.Clamp(Checkpoint, Start, End);

    public static ReplicaDisk EmptyAt(long offset) => new(offset, offset, offset, 0, [], []);

    public static ReplicaDisk Of(ReplicaLog log, Sequence<HistoryRecord>? records) =>
        new(log.Start, log.End, log.Flushed, log.CheckpointedHighWatermark, log.Epochs.Entries, [])
        {
            Records = records,
            UnlistedEpoch = log.UnlistedEpoch,
        };

    /// <summary>Returns the log state that a starting broker would read from this simulated disk.</summary>
    public ReplicaLog Read() =>
        new(LeaderEpochs.Of([.. Epochs]), Start, End, Flushed, Checkpoint) { UnlistedEpoch = UnlistedEpoch };

    /// <summary>Returns a leader's response to a fetch, which has a batch for each leader epoch.</summary>
    public (FetchAnswered Answer, Sequence<HistoryRecord> Records) Read(AnswerFetch answer)
    {
        var records = Sequence<HistoryRecord>.Empty;
        var batches = ImmutableArray.CreateBuilder<Batch>();
        for (var offset = answer.From; offset < answer.UpTo && answer.Error == ReplicaError.None; offset++)
        {
            var record = Records![(int)(offset - Start)];
            records = records.Add(record);
            if (batches is [.., var last] && last.Epoch == record.Epoch)
                batches[^1] = last with { LastOffset = offset };
            else batches.Add(new(record.Epoch, offset, offset));
        }
        return (new(answer.LeaderEpoch, answer.From, answer.Error, answer.HighWatermark, answer.LogStart,
            batches.ToImmutable()), records);
    }

    /// <summary>Returns whether the given effect is valid for the replica's files in their current state. For example,
    /// an append must start at the log's end, and a truncation must remove something.</summary>
    public bool Allows(ReplicaEffect effect) => effect switch
    {
        Append e => e.Batch.BaseOffset == End && e.Batch.Epoch == EpochAt(End),
        AppendFetched e => e.From == End && e.End > End,
        WriteEpoch e => e.StartOffset >= End,
        Truncate e when e.End == End => Epochs.Any(entry => entry.StartOffset >= End),
        Truncate e => Checkpoint <= e.End && Start <= e.End && e.End < End,
        TruncateFully e => Checkpoint <= e.Start,
        MoveLogStart e => Start < e.Start && e.Start <= End,
        Flush e => e.End == End,
        Fetch e => e.From == End,
        AnswerProduce e => e.BaseOffset < End,
        _ => true,
    };

    public ReplicaDisk Add(HistoryRecord record, long end) => this with { End = end, Records = Records?.Add(record) };

    public ReplicaDisk AddAll(IEnumerable<HistoryRecord> records, long end) =>
        this with { End = end, Records = records.Aggregate(Records, (log, record) => log?.Add(record)) };

    public ReplicaDisk Enter(EpochStart epoch) =>
        (this with { Epochs = EpochsBelow(epoch.StartOffset).Add(epoch) }).Remember(CurrentEpoch);

    /// <summary>Stores the log's current epoch, which must be no earlier than before.</summary>
    public ReplicaDisk Remember(LeaderEpoch current) =>
        this with { UnlistedEpoch = current > LastEpoch ? current : LeaderEpoch.None };

    public ReplicaDisk RestartAt(long offset) =>
        EmptyAt(offset) with { Checkpoint = Checkpoint, Records = Records is null ? null : [] };

    /// <summary>Simulates a power failure that loses all records from the given offset on. The stored leader epochs and
    /// the stored high watermark don't change.</summary>
    public ReplicaDisk LoseFrom(long offset) => this with
    {
        End = offset,
        Records = Records?.RemoveLast(Records.Count - (int)(offset - Start)),
        Flushed = Math.Min(Flushed, offset),
        Idempotent = Idempotent.RemoveAll(batch => batch.BaseOffset + batch.Records > offset),
    };

    public ReplicaDisk DeleteBelow(long offset) => this with
    {
        Start = offset,
        Records = Records?.RemoveFirst((int)(offset - Start)),
        Epochs = [new(EpochAt(offset), offset), .. Epochs.Where(entry => entry.StartOffset > offset)],
        Idempotent = Idempotent.RemoveAll(batch => batch.BaseOffset + batch.Records <= offset),
    };

    public ImmutableArray<EpochStart> EpochsBelow(long offset) =>
        Epochs.RemoveAll(entry => entry.StartOffset >= offset);

    public override string ToString() => Start == End ? $"an empty log at offset {Start}"
        : $"the records {Start}..{End - 1} (epoch@offset: {string.Join(' ', Epochs)})";

    public LeaderEpoch EpochAt(long offset) =>
        Epochs.LastOrDefault(entry => entry.StartOffset <= offset, new(LeaderEpoch.None, 0)).Epoch;
}
