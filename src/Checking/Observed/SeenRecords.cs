namespace Reference.Checking.Observed;

/// <summary>Identifies a record. Each producer numbers its records from 0, in the order in which it sends
/// them.</summary>
internal readonly partial record struct RecordId(int Producer, int Number) : IFingerprinted
{
    public override string ToString() => $"record {Number} of producer {Producer}";
}

/// <summary>The record that clients know to be at an offset, and how they know it.</summary>
internal readonly partial record struct SeenRecord(RecordId Id, bool IsAcknowledged, bool IsConsumed) : IFingerprinted
{
    public bool IsKnown => IsAcknowledged || IsConsumed;
}

/// <summary>What producers and consumers have been told about the offsets of some logs. An offset keeps its record
/// for good. <see cref="Rereading"/> compares this history with a whole log.</summary>
internal sealed class SeenRecords : IFingerprinted
{
    // Offsets share the nodes of the tree, so that millions of records fit into memory.
    private const int PerChunk = 16;

    public static readonly SeenRecords None =
        new(ImmutableSortedDictionary.Create<(string, long), ImmutableArray<SeenRecord>>(Ordinal<long>.Pairs));

    private static readonly ImmutableArray<SeenRecord> EmptyChunk = [.. new SeenRecord[PerChunk]];

    private SeenRecords(ImmutableSortedDictionary<(string, long), ImmutableArray<SeenRecord>> chunks) =>
        Chunks = chunks;

    private ImmutableSortedDictionary<(string Log, long First), ImmutableArray<SeenRecord>> Chunks { get; }

    /// <summary>All known records, by log and offset.</summary>
    public IEnumerable<(string Log, long Offset, SeenRecord Record)> All =>
        Chunks.SelectMany(chunk => chunk.Value.Select((record, i) => (chunk.Key.Log, chunk.Key.First + i, record)))
            .Where(entry => entry.record.IsKnown);

    public SeenRecord At(string log, long offset) => ChunkOf(log, offset)[(int)(offset % PerChunk)];

    /// <summary>A producer was told, with acks=all, that its record is at this offset.</summary>
    public SeenRecords Acknowledge(string log, long offset, RecordId id, out Violation? violation) =>
        See(log, offset, new(id, IsAcknowledged: true, IsConsumed: false), out violation);

    /// <summary>A consumer was given a record, which must stay even if its producer never hears of it.</summary>
    public SeenRecords Consume(string log, long offset, RecordId id, out Violation? violation) =>
        See(log, offset, new(id, IsAcknowledged: false, IsConsumed: true), out violation);

    public void AddTo(ref Fingerprint f)
    {
        foreach (var (log, offset, record) in All)
        {
            f.Add(log);
            f.Add(offset);
            f.Add(record);
        }
        f.Add(Chunks.Count);
    }

    private SeenRecords See(string log, long offset, SeenRecord now, out Violation? violation)
    {
        var (chunk, index) = (ChunkOf(log, offset), (int)(offset % PerChunk));
        var was = chunk[index];
        violation = !was.IsKnown || was.Id == now.Id ? null
            : was.IsAcknowledged ? Property.AcknowledgedRecordsStay.Broken(Harm.Lost,
                $"{log} at offset {offset}: {was.Id} was acknowledged, and later {now.Id} was there")
            : Property.ReadersSeeOneLog.Broken(Harm.Altered,
                $"{log} at offset {offset}: consumers read {was.Id}, and later {now.Id} was there");
        if (violation is null)
            now = new(now.Id, now.IsAcknowledged || was.IsAcknowledged, now.IsConsumed || was.IsConsumed);
        return now == was ? this : new(Chunks.SetItem((log, offset - index), chunk.SetItem(index, now)));
    }

    private ImmutableArray<SeenRecord> ChunkOf(string log, long offset) =>
        Chunks.GetValueOrDefault((log, offset - offset % PerChunk), EmptyChunk);
}
