namespace Reference.Replication.Replicas;

/// <summary>A transaction that has batches in a partition's log, but no marker yet.</summary>
public readonly partial record struct OpenTransaction(long ProducerId, long FirstOffset) : IFingerprinted;

/// <summary>A transaction whose marker is in a partition's log.</summary>
/// <param name="ProducerId">The producer that wrote it.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
/// <param name="LastOffset">The offset of its marker.</param>
public readonly partial record struct EndedTransaction(long ProducerId, long FirstOffset, long LastOffset)
    : IFingerprinted;

/// <summary>A transaction whose records a read_committed consumer must drop.</summary>
/// <param name="ProducerId">The producer that wrote it.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
/// <param name="LastOffset">The offset of its ABORT marker.</param>
/// <param name="LastStableOffset">No transaction that ends later begins below this offset.</param>
public readonly partial record struct AbortedTransaction(
    long ProducerId, long FirstOffset, long LastOffset, long LastStableOffset) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"producer {ProducerId} aborted {FirstOffset}..{LastOffset}";
}

/// <summary>Where the transactions of one log begin and end. It follows from the log's batches alone, so leaders and
/// followers keep it alike, and a replica that truncates its log computes it again.</summary>
/// <param name="Open">The transactions without a marker, by first offset.</param>
/// <param name="Ended">The transactions whose marker may not be committed yet, by last offset.</param>
/// <param name="Aborted">The aborted transactions, by last offset.</param>
public sealed partial record TransactionIndex(
    ImmutableArray<OpenTransaction> Open, Sequence<EndedTransaction> Ended, Sequence<AbortedTransaction> Aborted)
    : IFingerprinted
{
    /// <summary>The index of a log without transactions.</summary>
    public static readonly TransactionIndex Empty = new([], [], []);

    /// <param name="log">The batches of idempotent producers and the markers, in the order of the log.</param>
    public static TransactionIndex Of(IEnumerable<ProducerBatch> log) =>
        log.Aggregate(Empty, (index, batch) => index.With(batch));

    /// <summary>Adds the log's next batch. A producer's first transactional batch opens a transaction, and its next
    /// marker ends it. A marker that finds nothing open changes nothing.</summary>
    [Rule("REPL-TXN-1")]
    public TransactionIndex With(ProducerBatch batch)
    {
        if (batch.Kind == BatchKind.Idempotent) return this;
        var at = 0;
        while (at < Open.Length && Open[at].ProducerId != batch.ProducerId) at++;
        if (at < Open.Length) return batch.IsMarker ? End(at, batch) : this;
        return batch.IsMarker ? this : this with { Open = Open.Add(new(batch.ProducerId, batch.BaseOffset)) };
    }

    /// <summary>Returns the first offset of the earliest transaction that has no marker below the high watermark, or
    /// the largest number if there is none.</summary>
    public long FirstUnstable(long highWatermark)
    {
        var first = Open.IsEmpty ? long.MaxValue : Open[0].FirstOffset;
        for (var at = Ended.Count - 1; at >= 0 && Ended[at].LastOffset >= highWatermark; at--)
            first = Math.Min(first, Ended[at].FirstOffset);
        return first;
    }

    /// <summary>Returns the aborted transactions that overlap the offsets from <paramref name="from"/> up to, but not
    /// including, <paramref name="upTo"/>.</summary>
    public ImmutableArray<AbortedTransaction> AbortedIn(long from, long upTo)
    {
        var at = CountAbortedBelow(from);
        if (at == Aborted.Count || from >= upTo) return [];
        var found = ImmutableArray.CreateBuilder<AbortedTransaction>();
        for (; at < Aborted.Count; at++)
        {
            if (Aborted[at].FirstOffset < upTo) found.Add(Aborted[at]);
            if (Aborted[at].LastStableOffset >= upTo) break;
        }
        return found.DrainToImmutable();
    }

    /// <summary>Returns whether a batch holds records of an aborted transaction.</summary>
    public bool IsAborted(ProducerBatch batch) => batch.Kind == BatchKind.Transactional
        && AbortedIn(batch.BaseOffset, batch.BaseOffset + 1).Any(aborted => aborted.ProducerId == batch.ProducerId);

    /// <summary>Returns how many aborted transactions have their marker below an offset.</summary>
    public int CountAbortedBelow(long offset)
    {
        var (low, high) = (0, Aborted.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Aborted[middle].LastOffset < offset) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /// <summary>
    /// Drops the entries that no read needs any more: ended transactions below the high watermark, and aborted
    /// transactions below the log start offset.
    /// </summary>
    public TransactionIndex Trim(long logStart, long highWatermark)
    {
        var stable = 0;
        while (stable < Ended.Count && Ended[stable].LastOffset < highWatermark) stable++;
        var deleted = Aborted.IsEmpty || Aborted[0].LastOffset >= logStart ? 0 : CountAbortedBelow(logStart);
        return stable + deleted == 0 ? this : new(Open, Ended.RemoveFirst(stable), Aborted.RemoveFirst(deleted));
    }

    private TransactionIndex End(int at, ProducerBatch marker)
    {
        var (producer, first, last) = (marker.ProducerId, Open[at].FirstOffset, marker.BaseOffset);
        var open = Open.RemoveAt(at);
        return new(open, Ended.Add(new(producer, first, last)), marker.Kind == BatchKind.Abort
            ? Aborted.Add(new(producer, first, last, open.IsEmpty ? last + 1 : open[0].FirstOffset))
            : Aborted);
    }
}
