using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Keeps track of the producers and transactions in the log.</summary>
public sealed partial class PartitionLog
{
    private const int BytesPerSnapshot = 4 << 20, SnapshotsPerSegment = 4, LogBytesPerSnapshotByte = 16;

    private ProducerFiles _producerFiles = null!;
    private (long Offset, byte[] Bytes)? _heldSnapshot;     // waits for a checkpoint of the high watermark
    private long _bytesSinceSnapshot, _snapshotBytes;
    private long _highWatermark;        // the latest that this log was told

    internal LogProducers Producers { get; private set; } = new();

    /// <inheritdoc cref="LogProducers.Transactions"/>
    internal TransactionIndex Transactions => Producers.Transactions;

    internal AbortedTransactionList Aborted => _producerFiles.AbortedOf(Producers);

    private bool HasGrownSinceSnapshot => _bytesSinceSnapshot > Math.Max(
        Math.Min(BytesPerSnapshot, Settings.SegmentBytes / SnapshotsPerSegment),
        _snapshotBytes * LogBytesPerSnapshotByte);

    /// <summary>Returns whether <see cref="RenewSnapshot"/> has something to do.</summary>
    internal bool IsSnapshotDue(long checkpointed) =>
        _heldSnapshot is { } held ? held.Offset <= checkpointed : HasGrownSinceSnapshot;

    /// <summary>Snapshots the producers of a growing segment, so that a start needn't read all of it. A start can't use
    /// a snapshot above the checkpointed high watermark, so until then the earlier one stays.</summary>
    [Rule("LOG-TXN-1")]
    internal void RenewSnapshot(long checkpointed)
    {
        while (IsSnapshotDue(checkpointed))
        {
            if (_heldSnapshot is var (offset, bytes)) StoreSnapshot(offset, bytes);
            else _heldSnapshot = (EndOffset, TakeSnapshot());
        }
    }

    /// <summary>Lets the log forget the transactions whose markers are committed.</summary>
    internal void NoteHighWatermark(long offset)
    {
        _highWatermark = offset;
        Producers.Transactions = Transactions.Trim(_segments[0].BaseOffset, offset);
    }

    /// <summary>Shares the producers of a log with the same batches, which also knows those of deleted ones.</summary>
    internal void TakeProducersOf(PartitionLog original) =>
        (Producers, _highWatermark) = (original.Producers, original._highWatermark);

    /// <summary>Returns an offset below which all batches were written before the given time.</summary>
    internal long WrittenBefore(long ms) =>
        _segments.TakeWhile(segment => segment.WrittenMs < ms).LastOrDefault()?.NextOffset ?? 0;

    /// <summary>Reads all batches, and returns the batches of idempotent producers and the markers, in
    /// the order of the log.</summary>
    /// <exception cref="CorruptFileException">A batch in the log can't be read.</exception>
    [Rule("REPL-IDEM-6")]
    public IEnumerable<ProducerBatch> IdempotentBatches()
    {
        LoopBudget.AssertOutside("scan", Folder);
        foreach (var segment in _segments)
        {
            using var scanner = new BatchScanner(segment, 0);
            while (scanner.MoveToIntact())
                if (scanner.LastOffset >= StartOffset && scanner.ReadProducer() is { } batch) yield return batch;
        }
    }

    /// <summary>Takes note of batches that have just been appended.</summary>
    private void NoteProducers(ReadOnlySpan<byte> batches)
    {
        _bytesSinceSnapshot += batches.Length;
        for (RecordBatch batch; !batches.IsEmpty; batches = batches[batch.Size..])
        {
            batch = new(batches);
            if (batch.ProducerId < 0) continue;
            if (!batch.IsControl) Producers.Add(batch.Producer, batch.MaxTimestamp);
            else if (ControlBatch.MarkerOf(batch) is { } marker) NoteMarker(marker, batch.MaxTimestamp);
        }
    }

    private void NoteMarker(ProducerBatch marker, long timestampMs)
    {
        var before = Transactions.Aborted.Count;
        Producers.Add(marker, timestampMs);
        if (Transactions.Aborted.Count == before) return;
        _producerFiles.AppendAborted(Active.BaseOffset, Transactions.Aborted[^1]);
        Producers.ForgetAborts(_producerFiles.LastStoredAbort + 1);
    }

    private void StoreAborted(AbortedTransactionList aborted) =>
        _producerFiles.StoreAborted(_segments, segment => aborted.EndedIn(segment.BaseOffset, segment.NextOffset));

    /// <summary>Computes the producers and transactions from a snapshot and the batches after it.</summary>
    /// <param name="upTo">The latest offset that the snapshot may have. It must not be above the high watermark,
    /// because a snapshot doesn't list the transactions whose markers are still uncommitted.</param>
    [Rule("LOG-TXN-1")]
    private void LoadProducers(long upTo)
    {
        _producerFiles.DeleteSnapshots(offset => offset > EndOffset);
        (Producers, var from) = _producerFiles.Load(_segments[0].BaseOffset, Math.Min(upTo, EndOffset));
        _producerFiles.DropSpareSnapshots(_segments, loaded: from);
        _bytesSinceSnapshot = from < EndOffset ? Active.Size : 0;
        byte[]? snapshot = null;
        _producerFiles.StoreAborted(_segments, segment =>
        {
            if (segment == Active && segment.BaseOffset > from && !_producerFiles.HasSnapshot(segment.BaseOffset))
                snapshot = Producers.FormatSnapshot();
            Producers.ForgetAborts(segment.BaseOffset);
            if (segment.NextOffset > from) ReadProducers(segment, from);
            return Aborted.EndedIn(segment.BaseOffset, segment.NextOffset);
        });
        Producers.ForgetAborts(EndOffset);
        if (snapshot is not null) _producerFiles.WriteSnapshot(Active.BaseOffset, snapshot);
    }

    private void ReadProducers(Segment segment, long from)
    {
        LoopBudget.AssertOutside("scan", Folder);
        // Batches without a producer say so in three fields, so they can be skipped without their checksums.
        using (var headers = BatchScanner.Near(segment, from))
        {
            while (headers.MoveNext(verify: false) && headers is { Gap: 0, Producer: (-1, -1, -1, _, _) })
                from = Math.Max(from, headers.BaseOffset);
        }
        using var scanner = BatchScanner.Near(segment, from);
        while (scanner.MoveToIntact())
        {
            if (scanner.LastOffset < from || scanner.ReadProducer() is not { } batch) continue;
            Producers.Add(batch, scanner.MaxTimestamp);
            if (batch.IsMarker) Producers.Transactions = Transactions.Trim(logStart: 0, _highWatermark);
        }
    }

    /// <summary>Saves the producers as of the log's end. Of the earlier snapshots, those at the start of a segment
    /// stay, since a truncation goes back to them.</summary>
    [Rule("LOG-TXN-1")]
    private void SnapshotProducers(long offset)
    {
        if (offset > 0) StoreSnapshot(offset, TakeSnapshot());
    }

    private byte[] TakeSnapshot()
    {
        var bytes = Producers.FormatSnapshot();
        (_bytesSinceSnapshot, _snapshotBytes) = (0, bytes.Length);
        return bytes;
    }

    private void StoreSnapshot(long offset, byte[] bytes)
    {
        _heldSnapshot = null;
        _producerFiles.WriteSnapshot(offset, bytes);
        var needed = _segments.Select(segment => segment.BaseOffset).Append(offset).ToHashSet();
        _producerFiles.DropSnapshots(other => !needed.Contains(other));
    }
}
