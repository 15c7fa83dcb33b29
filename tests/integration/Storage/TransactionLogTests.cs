using System.Buffers.Binary;
using System.Text;
using CsCheck;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

/// <summary>Tests what a log on a real disk knows about transactions.</summary>
public class TransactionLogTests : LogOnDisk
{
    private static readonly LogSettings Tiny =
        new() { SegmentBytes = 400, IndexIntervalBytes = 100, Compacts = true, Compaction = new(0, 0, 100) };

    private static readonly LogSettings Roomy = Tiny with { SegmentBytes = 100_000 };

    private static readonly Replica Rules = new(new(1), 1000);

    internal static byte[] Records(long producer, int sequence, string key, short epoch = 0, bool inTransaction = true)
    {
        using var builder = new BatchBuilder(100);
        builder.Add(hasKey: true, Encoding.UTF8.GetBytes(key), hasValue: true, "v"u8, 1000);
        BatchSequence numbers = new(producer, epoch, sequence);
        return (inTransaction ? builder.SealTransactional(default, numbers) : builder.Seal(default, numbers)).ToArray();
    }

    private static byte[] Marker(long producer, bool commits) =>
        ControlBatch.Of(ProducerBatch.Marker(producer, 0, commits, coordinatorEpoch: 5), 1000);

    private static void Append(PartitionLog log, params byte[][] batches)
    {
        foreach (var batch in batches)
        {
            RecordBatch.SetOffsetAndEpoch(batch, log.EndOffset, 0);
            log.Append(batch);
        }
    }

    private PartitionLog Reopen(PartitionLog log, bool cleanly, long highWatermark = long.MaxValue)
    {
        if (cleanly) log.Seal();
        log.Dispose();
        var settings = log.Settings == Roomy ? Roomy : Tiny;
        return PartitionLog.Open(Disk, Clock, log.Folder, settings, cleanly, 0, 0, Logged, false, null, highWatermark);
    }

    private static async Task Compact(PartitionLog log, long nowMs)
    {
        for (var i = 0; i < 7; i++) Append(log, LogCompactionTests.Keyed(0, default, ("filler", "x")));
        log.Flush();
        var upTo = Math.Min(log.EndOffset, log.Transactions.FirstUnstable(log.EndOffset));
        if (log.BeginCompaction(upTo, nowMs, Rules) is { } compaction) log.Replace((await compaction)!, nowMs);
    }

    private static AbortedTransaction[] AbortedIn(PartitionLog log, long from, long upTo) =>
        [.. log.Aborted.Covering(from, upTo).AbortedIn(from, upTo)];

    /// <summary>Appends transactions of one record each. Every tenth commits.</summary>
    private static void AppendMostlyAborted(PartitionLog log, int count)
    {
        for (var n = 0; n < count; n++) Append(log, Records(7, n, $"k{n}"), Marker(7, commits: n % 10 == 0));
    }

    /// <summary>Reads as a read_committed consumer does, and returns each record as <c>key@offset</c>.</summary>
    private static List<string> ReadCommitted(PartitionLog log)
    {
        var upTo = Math.Min(log.EndOffset, log.Transactions.FirstUnstable(log.EndOffset));
        var announced = new Queue<AbortedTransaction>(AbortedIn(log, 0, upTo).OrderBy(a => a.FirstOffset));
        var (dropped, found) = (new HashSet<long>(), new List<string>());
        for (var rest = ReadAll(log, 0, upTo).AsSpan(); !rest.IsEmpty; rest = rest[new RecordBatch(rest).Size..])
        {
            var batch = new RecordBatch(rest);
            while (announced.TryPeek(out var next) && next.FirstOffset <= batch.LastOffset)
                dropped.Add(announced.Dequeue().ProducerId);
            if (ControlBatch.MarkerOf(batch) is { Kind: BatchKind.Abort }) dropped.Remove(batch.ProducerId);
            if (batch.IsControl || dropped.Contains(batch.ProducerId)) continue;
            for (var record = new RecordReader(batch, batch.Records); record.MoveNext();)
                if (!record.Key.SequenceEqual("filler"u8))
                    found.Add($"{Encoding.UTF8.GetString(record.Key)}@{record.Offset}");
        }
        return found;
    }

    [Fact, Trait("Rule", "REPL-TXN-1")]
    public void A_truncated_marker_reopens_its_transaction()
    {
        using var log = Open(Tiny);
        Append(log, [.. Enumerable.Range(0, 12).Select(n => Records(7, n, "k")), Marker(7, commits: false)]);
        log.NoteHighWatermark(13);
        Assert.Equal([new(7, 0, 12, 13)], log.Transactions.Aborted.ToArray());
        log.Seal();
        Assert.Single(Directory.GetFiles(FullPath("t-0"), "*.txnindex"));

        log.TruncateTo(12);
        Assert.Equal([new(7, 0)], log.Transactions.Open.ToArray());
        Assert.Empty(log.Transactions.Aborted);
        Assert.Empty(Directory.GetFiles(FullPath("t-0"), "*.txnindex"));
    }

    [Theory, InlineData(1, 0), InlineData(250, 1), Trait("Rule", "LOG-TXN-1")]
    public void Aborts_share_their_writes_to_the_txnindex_and_survive_a_kill(int aborts, int indexes)
    {
        var log = Open(new LogSettings());
        for (var n = 0; n < aborts; n++) Append(log, Records(7, n, "k"), Marker(7, commits: false));
        Assert.Equal(indexes, Directory.GetFiles(FullPath("t-0"), "*.txnindex").Length);

        using var again = Reopen(Reopen(log, cleanly: false), cleanly: true);

        Assert.Equal(aborts, again.Transactions.Aborted.Count);
        Assert.Empty(ReadCommitted(again));
    }

    [Fact, Trait("Rule", "LOG-TXN-1")]
    public void An_abort_in_a_segment_that_a_truncation_has_deleted_reaches_no_later_txnindex()
    {
        using var log = Open(new LogSettings());
        byte[] Plain() => LogCompactionTests.Keyed(0, default, ("k", "x"));
        Append(log, Records(7, 0, "k"), Marker(7, commits: false), Plain(), Plain());
        log.RaiseStart(3);
        log.TruncateTo(3);

        Append(log, Records(7, 1, "k"), Marker(7, commits: false));
        log.Seal();

        var index = File.ReadAllBytes(FullPath(Segment.PathOf("t-0", 3, AbortedIndex.Suffix)));
        Assert.Equal(4, Assert.Single(AbortedIndex.Parse(index, 3) ?? []).LastOffset);
    }

    [Fact, Trait("Rule", "LOG-TXN-3")]
    public void Older_aborted_transactions_leave_the_memory_and_are_read_from_the_txnindex()
    {
        var log = Open(Roomy);
        Append(log, Records(8, 0, "long"));
        AppendMostlyAborted(log, 1700);
        Append(log, Marker(8, commits: false));
        AppendMostlyAborted(log, 1700);
        Check();
        log = Reopen(log, cleanly: false);
        Check();
        log = Reopen(log, cleanly: true, highWatermark: 4000);
        Check();
        log = Reopen(Spoil(log, 1), cleanly: true);
        Check();
        Assert.Empty(log.Transactions.Ended);
        log.TruncateTo(3500);
        Check();
        AppendMostlyAborted(log, 1000);
        Check();
        log.Dispose();

        void Check()
        {
            Assert.InRange(log.Transactions.Aborted.Count, 1, 2 * LogProducers.AbortsKept);
            var replayed = TransactionIndex.Of(log.IdempotentBatches());
            Assert.Equal(replayed.Aborted, log.Aborted.EndedIn(0, log.EndOffset));
            for (long from = 0; from < log.EndOffset; from += 37)
                Assert.Equal(replayed.AbortedIn(from, from + 50).ToArray(), AbortedIn(log, from, from + 50));
        }
    }

    [Fact, Trait("Rule", "LOG-TXN-3"), Trait("Rule", "LOG-TXN-2")]
    public async Task Compaction_removes_aborted_transactions_that_only_the_txnindex_has()
    {
        var log = Open(Roomy);
        AppendMostlyAborted(log, 3000);
        var committed = Enumerable.Range(0, 300).Select(n => $"k{10 * n}@{20 * n}").ToList();
        for (var nowMs = 0; nowMs < 600; nowMs += 200)
        {
            for (var full = log.SegmentCount; log.SegmentCount == full;)
                Append(log, LogCompactionTests.Keyed(0, default, ("filler", new('x', 30_000))));
            await Compact(log, nowMs);
            Assert.Equal(committed, ReadCommitted(log));
            log = Reopen(log, cleanly: false);
            Assert.Equal(committed, ReadCommitted(log));
        }
        // The last batches of the producer and of each segment stay, with their markers.
        Assert.InRange(log.Aborted.EndedIn(0, log.EndOffset).Count(), 1, 20);
        log.Dispose();
    }

    [Fact, Trait("Rule", "LOG-TXN-3")]
    public void A_start_reads_an_entry_once_that_an_interrupted_compaction_has_left_in_two_txnindex_files()
    {
        var log = Open(Roomy);
        AppendMostlyAborted(log, 3000);
        var aborted = AbortedIn(log, 0, log.EndOffset);
        var files = Directory.GetFiles(FullPath("t-0"), "*.txnindex").Order().ToList();
        File.AppendAllBytes(files[0], File.ReadAllBytes(files[1]));
        File.Delete(Path.ChangeExtension(files[0], AbortedIndex.ChecksumSuffix));

        using var again = Reopen(log, cleanly: true);

        Assert.Equal(aborted, AbortedIn(again, 0, again.EndOffset));
    }

    [Fact, Trait("Rule", "LOG-TXN-3"), Trait("Rule", "LOG-READ-6")]
    public void A_txnindex_that_changes_under_an_open_log_fails_the_read_and_a_start_mends_it()
    {
        var log = Open(Roomy);
        AppendMostlyAborted(log, 3000);
        var aborted = AbortedIn(log, 0, 10);
        var path = FullPath(Segment.PathOf("t-0", 0, AbortedIndex.Suffix));
        var bytes = File.ReadAllBytes(path);
        bytes[9]++;     // another producer
        File.WriteAllBytes(path, bytes);

        Assert.Throws<CorruptFileException>(() => AbortedIn(log, 0, 10));

        using var again = Reopen(log, cleanly: false);
        Assert.Equal(aborted, AbortedIn(again, 0, 10));
    }

    [Fact, Trait("Rule", "LOG-TXN-1")]
    public void A_snapshot_of_many_producers_is_restored_with_less_than_600_bytes_for_each()
    {
        const int Count = 20_000;
        var producers = new LogProducers();
        for (var n = 0; n < Count; n++) producers.Add(new(n, 0, 0, 1, n), timestampMs: n);
        var snapshot = producers.Snapshot().ToList();

        var before = GC.GetAllocatedBytesForCurrentThread();
        var restored = LogProducers.Of(snapshot, Count, []);

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Count, 0, 600);
        Assert.Equal(snapshot, restored.Snapshot());
        Assert.Equal(Enumerable.Range(0, Count), snapshot.Select(entry => (int)entry.TimestampMs));
    }

    [Fact, Trait("Rule", "LIMIT-LOOP-2")]
    public void A_roll_on_the_event_loop_flushes_no_index_of_an_older_segment()
    {
        using (var old = Open(Tiny))
        {
            Append(old, Records(7, 0, "k"), Marker(7, commits: false));
            for (var n = 0; old.SegmentCount < 3; n++) Append(old, Records(8, n, "k", inTransaction: false));
            old.Seal();
        }
        File.Delete(Directory.GetFiles(FullPath("t-0"), "*.snapshot").Min()!);      // as compaction does
        using var log = PartitionLog.Open(new WatchedDisk(Disk), Clock, "t-0", Tiny, true, 0, 0, Logged);
        Append(log, Records(7, 1, "k"), Marker(7, commits: false), Records(7, 2, "k"), Records(7, 3, "k"));
        Assert.Equal(3, log.SegmentCount);

        LoopBudget.Renew();
        using (new LoopScope("test").Enter()) Append(log, Marker(7, commits: false));

        Assert.Equal(4, log.SegmentCount);
    }

    [Fact, Trait("Rule", "LOG-TXN-1")]
    public void A_restarted_log_knows_which_markers_are_uncommitted()
    {
        var log = Open(Tiny);
        Append(log, [.. Enumerable.Range(0, 12).Select(n => Records(7, n, "k")), Marker(7, commits: true)]);
        using var again = Reopen(log, cleanly: true, highWatermark: 12);
        Assert.Equal(0, again.Transactions.FirstUnstable(12));
        Assert.Equal(long.MaxValue, again.Transactions.FirstUnstable(13));
    }

    [Fact, Trait("Rule", "LOG-TXN-1"), Trait("Tier", "Full")]
    public void A_logs_producer_and_transaction_state_equals_a_replay_of_its_batches()
    {
        var runs = 0;
        Gen.Select(Gen.Int[0, 19], Gen.Int[1, 3]).Array[60].Sample(steps =>
        {
            var log = Open(Tiny, folder: $"t-{runs++}");
            foreach (var (step, producer) in steps)
            {
                if (step < 9) Append(log, Records(producer, (int)log.EndOffset, "k"));
                else if (step < 12) Append(log, Records(10 + producer % 2, (int)log.EndOffset, "k", 0, false));
                else if (step < 17) Append(log, Marker(producer, commits: step == 12));
                else if (step == 17) log.TruncateTo(Math.Max(0, log.EndOffset - 2 * producer));
                else log = Reopen(Spoil(log, step == 18 ? producer : 0), cleanly: step == 19);
                log.NoteHighWatermark(log.EndOffset);
                var replayed = TransactionIndex.Of(log.IdempotentBatches());
                Assert.Equal(replayed.Open.ToArray(), log.Transactions.Open.ToArray());
                Assert.Equal(replayed.Aborted, log.Transactions.Aborted);
                Assert.Equal(Text(ProducerRules.Standard.Of(log.IdempotentBatches())), Text(log.Producers.Known));
            }
            log.Dispose();
        }, iter: 12, threads: 1);

        static IEnumerable<string> Text(Producers known) => known.States.Select(one =>
            $"{one.Key} {one.Value.TransactionStart} {one.Value.CoordinatorEpoch} "
            + string.Join(' ', one.Value.Batches.Select(batch => (batch.FirstSequence, batch.BaseOffset))));
    }

    /// <summary>Cuts a byte off the log's first <c>.txnindex</c> (1) or last <c>.snapshot</c> (2).</summary>
    private PartitionLog Spoil(PartitionLog log, int how)
    {
        var files = Directory.GetFiles(FullPath(log.Folder), how == 1 ? "*.txnindex" : "*.snapshot").Order().ToList();
        if (how is 1 or 2 && files.Count > 0 && files[how == 1 ? 0 : ^1] is var path)
            File.WriteAllBytes(path, File.ReadAllBytes(path)[..^1]);
        return log;
    }

    [Fact, Trait("Rule", "REPL-TXN-8")]
    public async Task Compaction_does_not_let_aborted_or_uncommitted_records_replace_committed_ones()
    {
        using var log = Open(Tiny);
        Append(log, Records(7, 0, "a"), Records(7, 1, "b"), Marker(7, true), Records(7, 2, "a"), Marker(7, false));
        await Compact(log, 0);
        Append(log, Records(7, 3, "b"));
        await Compact(log, 0);
        Assert.Equal(["a@0", "b@1"], ReadCommitted(log));
        Assert.Equal(0, new RecordBatch(ReadAll(log, 3)).Count);

        Append(log, Marker(7, true));
        await Compact(log, 0);
        Assert.Equal(["a@0", "b@12"], ReadCommitted(log));
    }

    [Fact, Trait("Rule", "REPL-TXN-8"), Trait("Rule", "LOG-TXN-2")]
    public async Task A_marker_outlives_its_batches()
    {
        var log = Open(Tiny);
        Append(log, [.. Enumerable.Range(0, 6).Select(n => Records(7, n, "gone")), Marker(7, commits: false)]);
        Append(log, [.. Enumerable.Range(6, 5).Select(n => Records(7, n, $"k{n}")), Marker(7, commits: true)]);
        string[] committed = ["k6@7", "k7@8", "k8@9", "k9@10", "k10@11"];
        var (withBatches, withMarker) = (0, 0);
        for (var nowMs = 0; nowMs < 400; nowMs += 40)
        {
            await Compact(log, nowMs);
            log = Reopen(log, cleanly: false, highWatermark: 5);
            Assert.Equal(committed, ReadCommitted(log));
            Assert.Empty(log.Transactions.Open);
            if (log.IdempotentBatches().Any(batch => batch.BaseOffset < 6)) withBatches = nowMs;
            if (log.IdempotentBatches().Any(batch => batch.Kind == BatchKind.Abort)) withMarker = nowMs;
        }
        Assert.InRange(withMarker, withBatches + 100, 320);
        Assert.Empty(Directory.GetFiles(FullPath("t-0"), "*.txnindex"));
        log.Dispose();
    }

    [Fact, Trait("Rule", "REPL-TXN-8")]
    public async Task The_last_marker_of_a_known_producer_stays_even_without_batches()
    {
        var log = Open(Tiny);
        Append(log, [Marker(7, commits: false), Marker(7, commits: false)]);
        Append(log, [.. Enumerable.Range(0, 5).Select(n => Records(8, n, $"k{n}")), Marker(8, commits: true)]);
        for (var nowMs = 0; nowMs < 400; nowMs += 40) await Compact(log, nowMs);

        Assert.Equal(1, Assert.Single(log.IdempotentBatches(), batch => batch.ProducerId == 7).BaseOffset);
        log.Dispose();
    }

    [Fact, Trait("Rule", "LOG-TXN-1")]
    public void A_folder_in_Kafkas_format_opens_with_its_transactions()
    {
        // Retention has deleted offsets 0 to 9. The snapshot has a transaction of producer 7 open since offset 4.
        var record = Hex("20 00 00 00 08 00000000 0c 000000000009 00");
        var abort = Batches.With(Batches.Of(10, 0, 1, 1, 1, default, record), batch =>
        {
            batch[22] = 0x30;
            Hex("0000000000000007 0000").CopyTo(batch, 43);
        });
        var entries = Hex("00000001 0000000000000007 0000 00000005 0000000000000009 00000005 0000000000000001 "
            + "ffffffff 0000000000000004");
        byte[] snapshot = [0, 1, 0, 0, 0, 0, .. entries];
        BinaryPrimitives.WriteUInt32BigEndian(snapshot.AsSpan(2), Crc32C.Of(entries));
        Directory.CreateDirectory(FullPath("t-0"));
        File.WriteAllBytes(FullPath(Segment.PathOf("t-0", 10, ".log")), abort);
        File.WriteAllBytes(FullPath(Segment.PathOf("t-0", 10, ".snapshot")), snapshot);

        using var log = Open();
        Assert.Equal(9, log.Producers.Known.States[7].CoordinatorEpoch);
        Assert.Equal([new ProducerBatch(7, 0, 0, 6, 4)], log.Producers.Known.States[7].Batches.ToArray());
        var index = FullPath(Segment.PathOf("t-0", 10, ".txnindex"));
        Assert.Equal(Hex("0000 0000000000000007 0000000000000004 000000000000000a 000000000000000b"),
            File.ReadAllBytes(index));
        Assert.Equal(abort[61..], ControlBatch.Of(ProducerBatch.Marker(7, 0, commits: false, 9), 1)[61..]);

        var to = new StringWriter();
        foreach (var path in Directory.GetFiles(FullPath("t-0"))) new LogDump(to, new(true, false, false)).Dump(path);
        Assert.Contains("endTxnMarker: ABORT coordinatorEpoch: 9", to.ToString(), StringComparison.Ordinal);
        Assert.Contains("firstOffset: 4 lastOffset: 10 lastStableOffset: 11", to.ToString(), StringComparison.Ordinal);
        Assert.Contains("currentTxnFirstOffset: OptionalLong[4]", to.ToString(), StringComparison.Ordinal);
    }

    private static byte[] Hex(string digits) =>
        Convert.FromHexString(digits.Replace(" ", "", StringComparison.Ordinal));
}
