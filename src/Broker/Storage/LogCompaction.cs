using System.Buffers;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Describes a segment file that compaction has written. The file will replace one or more old segments of the
/// log.</summary>
/// <param name="Sources">The segments to replace, in order. The new segment gets the name of the first one.</param>
/// <param name="Path">The path of the new file, which is on disk completely.</param>
/// <param name="Batches">The batches of the new file, each with its last offset, largest timestamp, position and
/// size. Only <see cref="LogCompaction.Run"/> lists them here.</param>
public sealed record CompactedSegment(ImmutableArray<Segment> Sources, string Path,
    ImmutableArray<(long LastOffset, long MaxTimestamp, int Position, int Size)> Batches);

/// <summary>Compacts old segments of a log into new files. The old files stay unchanged, so the broker can still use
/// the log.</summary>
/// <param name="disk">The disk that contains the log.</param>
/// <param name="folder">The folder of the log.</param>
/// <param name="settings">The settings of the topic.</param>
/// <param name="report">Called for each unreadable batch, with its segment, its position, its base offset and the
/// reason.</param>
public sealed class LogCompaction(
    IDisk disk, string folder, LogSettings settings, Action<Segment, int, long, string> report)
{
    /// <summary>This suffix marks files of compacted segments that aren't part of the log yet. A starting broker
    /// deletes such files, except for that of <see cref="CompactionProgress"/>.</summary>
    public const string Suffix = ".cleaned";

    private readonly Dictionary<long, Queue<long>> _lastOfProducers = [];
    private readonly Dictionary<long, long> _lastMarkers = [];
    private byte[]? _emptyEnd;      // the emptied last batch of a segment, while no batch has followed it

    /// <summary>Whether the last batches of expired producers may go.</summary>
    internal bool ForgetsProducers { get; init; } = true;

    /// <summary>The offsets at which the log's leader epochs start.</summary>
    internal HashSet<long> EpochStarts { get; init; } = [];

    /// <summary>The offset after the last tombstone, marker or batch of an expired producer that is gone, or 0.
    /// </summary>
    internal long ForgottenBelow { get; private set; }

    /// <summary>The offset of the first tombstone that <see cref="Run"/> has kept, or the largest number.</summary>
    internal long FirstTombstone { get; private set; } = long.MaxValue;

    /// <summary>The first offset whose key found no room in <see cref="Latest"/>, or null if all did.</summary>
    internal long? FullAt { get; private set; }

    internal OffsetMap Latest { get; init; } = new(long.MaxValue);

    /// <summary>Decides about the batches of transactions, and knows the producers that haven't expired.</summary>
    internal TransactionCleaning Transactions { get; init; } = TransactionCleaning.None;

    /// <summary>Compacts segments and writes the remaining records to new files, with all keys in memory.</summary>
    /// <param name="segments">The segments to compact, starting with the first segment of the log.</param>
    /// <param name="dirtyFrom">The first offset that hasn't been compacted yet.</param>
    /// <param name="tombstonesBelow">Compaction removes all tombstones below this offset.</param>
    /// <returns>The new files. A segment gets no new file if it is unchanged and isn't merged with another
    /// segment.</returns>
    /// <exception cref="IOException">A file can't be read or written, perhaps because the log was deleted in the
    /// meantime. There are no new files then.</exception>
    /// <exception cref="ObjectDisposedException">A segment was deleted in the meantime.</exception>
    /// <exception cref="InvalidOperationException">The dirty records span more than 2³² offsets.</exception>
    public ImmutableArray<CompactedSegment> Run(ImmutableArray<Segment> segments, long dirtyFrom, long tombstonesBelow)
    {
        MapKeys(segments, dirtyFrom);
        if (FullAt is { } offset) throw new InvalidOperationException($"Compact the records below {offset} first.");
        return [.. RewriteAll(segments, tombstonesBelow)
            .Select(one => one with { Batches = CompactionOutput.TakeBatchesOf(disk, one.Path) })];
    }

    /// <summary>Reads the dirty records' keys until they fill <see cref="Latest"/>. Returns the segments that it has
    /// begun to read, which are those to rewrite.</summary>
    [Rule("LOG-COMPACT-8")]
    internal ImmutableArray<Segment> MapKeys(ImmutableArray<Segment> segments, long dirtyFrom)
    {
        var count = 0;
        while (count < segments.Length && FullAt is null) BuildOffsetMap(segments[count++], dirtyFrom);
        return segments[..count];
    }

    /// <summary>Returns the new files. Their lists of batches stay on disk, in a <see cref="CompactionOutput"/>.
    /// </summary>
    internal ImmutableArray<CompactedSegment> RewriteAll(ImmutableArray<Segment> segments, long tombstonesBelow)
    {
        var done = ImmutableArray.CreateBuilder<CompactedSegment>();
        try
        {
            for (var at = 0; at < segments.Length;) RewriteGroup(segments, ref at, tombstonesBelow, done);
        }
        catch
        {
            foreach (var compacted in done) CompactionOutput.Delete(disk, compacted.Path);
            throw;
        }
        return done.ToImmutable();
    }

    /// <summary>Compacts one or more consecutive segments into one new file. After the first segment, this method adds
    /// more only while the file stays within the size limit for a segment.</summary>
    private void RewriteGroup(ImmutableArray<Segment> segments, ref int at, long tombstonesBelow,
        ImmutableArray<CompactedSegment>.Builder done)
    {
        using var output =
            new CompactionOutput(disk, Segment.PathOf(folder, segments[at].BaseOffset, Segment.LogSuffix + Suffix));
        var (first, changed) = (at, false);
        do changed |= Rewrite(segments[at++], output, tombstonesBelow);
        while (at < segments.Length && output.Length + segments[at].Size <= settings.SegmentBytes
            && segments[at].NextOffset - segments[first].BaseOffset < int.MaxValue);
        if (_emptyEnd is { } end) output.Add(new(end));
        _emptyEnd = null;
        var sources = segments[first..at];
        if (changed || sources.Length > 1) done.Add(new(sources, output.Keep(sources.Max(one => one.WrittenMs)), []));
    }

    /// <summary>Reads a segment to find the latest offset of each key. Also finds the last batches of each
    /// producer that hasn't expired.</summary>
    private void BuildOffsetMap(Segment segment, long dirtyFrom)
    {
        using var scanner = new BatchScanner(segment, 0);
        while (scanner.MoveToIntact())
        {
            var isKnown = scanner.Producer.ProducerId >= 0 && Transactions.Knows(scanner.Producer.ProducerId);
            if (scanner.IsControl)
            {
                if (isKnown) _lastMarkers[scanner.Producer.ProducerId] = scanner.BaseOffset;
                continue;
            }
            if (isKnown)
            {
                if (!_lastOfProducers.TryGetValue(scanner.Producer.ProducerId, out var last))
                    _lastOfProducers[scanner.Producer.ProducerId] = last = [];
                if (last.Count == ProducerState.BatchesKept) last.Dequeue();
                last.Enqueue(scanner.BaseOffset);
            }
            if (scanner.LastOffset < dirtyFrom || FullAt is not null) continue;
            if (Transactions.IsAborted(scanner.Producer)) continue;
            using var bytes = new Bytes(segment, scanner.Position, scanner.Size);
            var batch = new RecordBatch(bytes.Span);
            if (TryDecompress(bytes.Memory, out var why) is not { } records)
            {
                report(segment, scanner.Position, scanner.BaseOffset, why!);
                continue;
            }
            var record = new RecordReader(batch, records);
            while (FullAt is null && record.MoveNext())
                if (record.HasKey && record.Offset >= dirtyFrom && !Latest.TryPut(record.Key, record.Offset))
                    FullAt = record.Offset;
        }
    }

    /// <summary>Compacts one segment by copying the records that must be kept to <c>output</c>. Returns whether any
    /// record or empty batch was dropped.</summary>
    /// <remarks>The new file's last batch stays even without records, because it shows where the file ends. Each
    /// producer's last batches and last marker stay too, so that a new replica learns its numbers and epochs. So does
    /// the last batch of each leader epoch, from which that replica learns where the epoch ends.</remarks>
    [Rule("LOG-COMPACT-4")]
    private bool Rewrite(Segment segment, CompactionOutput output, long tombstonesBelow)
    {
        var changed = false;
        using var scanner = new BatchScanner(segment, 0);
        while (scanner.MoveToIntact())
        {
            using var bytes = new Bytes(segment, scanner.Position, scanner.Size);
            var batch = new RecordBatch(bytes.Span);
            var isLast = scanner.LastOffset == segment.NextOffset - 1;
            var mustStay = IsLastOfProducer(batch) || EpochStarts.Contains(batch.NextOffset);
            _emptyEnd = null;
            if (batch.IsControl)
            {
                var marker = Transactions.Clean(batch, mustStay || isLast);
                if (marker.IsEmpty) ForgottenBelow = batch.NextOffset;
                else output.Add(new(marker));
                changed |= marker != batch.Bytes;
                continue;
            }
            Transactions.Note(batch);
            var kept = KeptRecords(bytes.Memory, tombstonesBelow, out var count);
            changed |= kept is not null || (count == 0 && !mustStay && !isLast);
            if (count > 0 || mustStay) output.Add(Rebuilt(batch, kept, count));
            else if (isLast) _emptyEnd = Rebuilt(batch, kept, count).Bytes.ToArray();
            if (count == 0 && !mustStay && HasExpired(batch)) ForgottenBelow = batch.NextOffset;
        }
        return changed;
    }

    private bool HasExpired(RecordBatch batch) => batch.ProducerId >= 0 && !Transactions.Knows(batch.ProducerId);

    /// <summary>Which batches of an expired producer are its last isn't known, so that memory has a bound.</summary>
    private bool IsLastOfProducer(RecordBatch batch) => HasExpired(batch) ? !ForgetsProducers
        : batch.ProducerId >= 0 && (batch.IsControl
            ? _lastMarkers[batch.ProducerId] == batch.BaseOffset
            : _lastOfProducers[batch.ProducerId].Contains(batch.BaseOffset));

    /// <summary>Returns the records that remain in a batch after compaction, or null if no record is removed.</summary>
    private ArrayBufferWriter<byte>? KeptRecords(ReadOnlyMemory<byte> bytes, long tombstonesBelow, out int count)
    {
        var batch = new RecordBatch(bytes.Span);
        var isAborted = Transactions.IsAborted(batch.Producer);
        count = isAborted ? 0 : batch.Count;
        if (isAborted) return batch.Count == 0 ? null : new();
        if (TryDecompress(bytes, out _) is not { } records) return null;
        count = 0;
        var kept = new ArrayBufferWriter<byte>(Math.Max(records.Length, 1));
        var record = new RecordReader(batch, records);
        while (record.MoveNext())
        {
            var latest = record.HasKey ? Latest.LatestOf(record.Key) : -1;
            var isTombstone = record.HasKey && !record.HasValue;
            if (!Compaction.Keeps(record.Offset, latest, isTombstone, tombstonesBelow))
            {
                if (record.Offset >= latest) ForgottenBelow = record.Offset + 1;
                continue;
            }
            if (isTombstone) FirstTombstone = Math.Min(FirstTombstone, record.Offset);
            kept.Write(record.Bytes);
            count++;
        }
        return count == batch.Count ? null : kept;
    }

    /// <summary>Returns a batch with the records that compaction has kept, where null stands for all. The batch keeps
    /// its offsets, timestamps, leader epoch, producer and sequence numbers.</summary>
    [Rule("LOG-COMPACT-4")]
    private static RecordBatch Rebuilt(RecordBatch batch, ArrayBufferWriter<byte>? records, int count) =>
        records is null ? batch : new(BatchCompression.Build(batch, count, batch.Compression, records.WrittenSpan));

    /// <summary>Decompresses the records of a batch, or returns null if they are unreadable. Compaction keeps an
    /// unreadable batch unchanged.</summary>
    [Rule("LOG-READ-3")]
    private byte[]? TryDecompress(ReadOnlyMemory<byte> bytes, out string? why)
    {
        why = null;
        var batch = new RecordBatch(bytes.Span);
        if (batch.Count == 0) return [];
        try
        {
            var limit = BatchCheck.DecompressionLimit(settings);
            using var record = new RecordScanner(bytes, limit);
            while (record.MoveNext()) { }
            return Decompression.All(batch, limit);
        }
        catch (UnreadableRecordsException e)
        {
            why = e.Message;
            return null;
        }
    }

    /// <summary>Contains the bytes of one batch, in a buffer that is reused later.</summary>
    private readonly struct Bytes : IDisposable
    {
        private readonly byte[] _buffer;
        private readonly int _length;

        public Bytes(Segment segment, int position, int size)
        {
            _buffer = ArrayPool<byte>.Shared.Rent(size);
            _length = segment.Log.Read(position, _buffer.AsSpan(0, size));
        }

        public Memory<byte> Memory => _buffer.AsMemory(0, _length);

        public Span<byte> Span => Memory.Span;

        public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
    }
}
