using System.Buffers.Binary;
using CsCheck;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

public class PartitionLogTests : LogOnDisk
{
    private static byte[] Batch(long baseOffset, int count, int epoch = 0) =>
        Batches.Of(baseOffset, epoch, 1000 + baseOffset * 10,
            [.. Enumerable.Range(0, count).Select(i => $"value {baseOffset + i}")]);

    private static List<byte[]> Fill(PartitionLog log, int batches, int count = 3)
    {
        var written = new List<byte[]>();
        if (log.Epochs.Last < 0) log.Epochs.Assign(0, log.EndOffset);
        for (var i = 0; i < batches; i++)
        {
            written.Add(Batch(log.EndOffset, count));
            log.Append(written[^1]);
        }
        return written;
    }

    [Fact, Trait("Rule", "REPL-EPOCH-4")]
    public void The_current_epoch_outlasts_truncations_and_records_of_earlier_epochs()
    {
        using (var log = Open(new()))
        {
            Fill(log, 1);
            log.StoreEpoch(5, 3);
            log.Append(Batch(3, 3, epoch: 5));
            log.TruncateTo(3);
            Assert.Equal($"0\n2\n0 0\n5 {long.MaxValue}\n", File.ReadAllText(FullPath("t-0/leader-epoch-checkpoint")));
            log.Epochs.HoldCurrent(9);
            log.StoreEpoch(7, 3);
            log.Append(Batch(3, 3, epoch: 7));
            log.Seal();
        }

        using var reopened = Open(new());
        Assert.Equal([(0, 0), (7, 3)], reopened.Epochs.Entries);
        Assert.Equal(9, reopened.Epochs.Current);
        reopened.StoreEpoch(9, 6);
        Assert.Equal("0\n3\n0 0\n7 3\n9 6\n", File.ReadAllText(FullPath("t-0/leader-epoch-checkpoint")));
    }

    [Fact]
    public void The_files_of_a_log_have_Kafkas_format()
    {
        using (var log = Open(new() { SegmentBytes = 250, IndexIntervalBytes = 0 }))
        {
            for (var i = 0; i < 4; i++) log.Append(Batches.Of(i * 2, 5, 1000 + i, "a", "b"));
            log.Epochs.Assign(5, 0);
            log.Seal();
        }
        var batch = Batches.Of(0, 5, 1000, "a", "b").Length;
        Assert.Equal(
            [
                "00000000000000000000.index",
                "00000000000000000000.log",
                "00000000000000000000.timeindex",
                "leader-epoch-checkpoint",
            ],
            Disk.List("t-0").Where(name =>
                name.StartsWith("00000000000000000000", StringComparison.Ordinal) || !char.IsDigit(name[0])));
        var perSegment = 250 / batch;
        var all = Enumerable.Range(0, 4).SelectMany(i => Batches.Of(i * 2, 5, 1000 + i, "a", "b")).ToArray();
        Assert.Equal(all[..(perSegment * batch)], File.ReadAllBytes(FullPath("t-0/00000000000000000000.log")));
        Assert.Equal("0\n1\n5 0\n", File.ReadAllText(FullPath("t-0/leader-epoch-checkpoint")));

        // Both indexes have an entry for each batch except the first. An offset entry has the last offset and the
        // position of the batch. A time entry has the largest timestamp so far and the last offset of its batch. All
        // offsets are relative to the segment.
        var index = new byte[8 * (perSegment - 1)];
        var times = new byte[12 * (perSegment - 1)];
        for (var i = 1; i < perSegment; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(index.AsSpan(8 * (i - 1)), i * 2 + 1);
            BinaryPrimitives.WriteInt32BigEndian(index.AsSpan(8 * (i - 1) + 4), i * batch);
            BinaryPrimitives.WriteInt64BigEndian(times.AsSpan(12 * (i - 1)), 1000 + i + 1);
            BinaryPrimitives.WriteInt32BigEndian(times.AsSpan(12 * (i - 1) + 8), i * 2 + 1);
        }
        Assert.Equal(index, File.ReadAllBytes(FullPath("t-0/00000000000000000000.index")));
        Assert.Equal(times, File.ReadAllBytes(FullPath("t-0/00000000000000000000.timeindex")));
        Assert.True(File.Exists(FullPath($"t-0/{perSegment * 2:D20}.log")));
    }

    [Fact, Trait("Rule", "REPL-IDEM-6")]
    public void A_reopened_log_knows_its_producers()
    {
        using (var log = Open(new() { SegmentBytes = 400 }))
        {
            for (var i = 0; i < 8; i++)
            {
                log.Append(IdempotentBatch(log.EndOffset, sequence: 2 * i));
                log.Append(Batch(log.EndOffset, 1));
                if (i == 3) Assert.Equal([0, 2, 4, 6], Sequences(log));
            }
            Assert.Equal([6, 8, 10, 12, 14], Sequences(log));
            Assert.True(log.SegmentCount > 1);
            log.Seal();
        }
        using var again = Open(new() { SegmentBytes = 400 });
        Assert.Equal([6, 8, 10, 12, 14], Sequences(again));
        Assert.Equal([9L, 12L, 15L, 18L, 21L], ProducersIn(again).States[7].Batches.Select(batch => batch.BaseOffset));
    }

    [Fact, Trait("Rule", "REPL-IDEM-6")]
    public void A_log_forgets_the_sequence_numbers_of_truncated_batches()
    {
        using var log = Open(new());
        for (var i = 0; i < 7; i++) log.Append(IdempotentBatch(log.EndOffset, sequence: 2 * i));
        Assert.Equal([4, 6, 8, 10, 12], Sequences(log));
        log.TruncateTo(10);
        Assert.Equal([0, 2, 4, 6, 8], Sequences(log));
        log.RestartAt(50);
        Assert.Empty(ProducersIn(log).States);
    }

    private static Producers ProducersIn(PartitionLog log) => ProducerRules.Standard.Of(log.IdempotentBatches());

    private static IEnumerable<int> Sequences(PartitionLog log) =>
        ProducersIn(log).States[7].Batches.Select(batch => batch.FirstSequence);

    /// <summary>Builds a batch with two records from the producer whose id is 7.</summary>
    private static byte[] IdempotentBatch(long baseOffset, int sequence)
    {
        var batch = Batch(baseOffset, 2);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(RecordBatch.ProducerIdAt), 7);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(RecordBatch.ProducerEpochAt), 0);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatch.BaseSequenceAt), sequence);
        RecordBatch.UpdateCrc(batch);
        return batch;
    }

    [Fact, Trait("Rule", "LOG-READ-1")]
    public void A_read_returns_whole_batches_from_the_requested_offset_on()
    {
        using var log = Open(new());
        var written = Fill(log, 5);
        var slice = log.Read(4, written[1].Length + written[2].Length + 10, minOneBatch: false, below: 100);
        Assert.Equal([.. written[1], .. written[2]], slice.Memory.ToArray());
        Assert.Equal(0, log.Read(4, written[1].Length - 1, minOneBatch: false, below: 100).Length);
        Assert.Equal(written[1], log.Read(4, 1, minOneBatch: true, below: 100).Memory.ToArray());
        Assert.Equal(written[1], log.Read(3, 10_000, minOneBatch: true, below: 8).Memory.ToArray());
        Assert.Equal(0, log.Read(6, 10_000, minOneBatch: true, below: 8).Length);
        Assert.Equal(0, log.Read(15, 10_000, minOneBatch: true, below: 100).Length);
    }

    [Fact, Trait("Rule", "LOG-ROLL-1")]
    public void Segment_bytes_and_segment_ms_limit_a_segment()
    {
        using var log = Open(new() { SegmentBytes = 1000, SegmentMs = 500 });
        log.Append(Batches.Of(0, 0, 1000, "a"));
        log.Append(Batches.Of(1, 0, 1500, "a"));
        log.Append(Batches.Of(2, 0, 1501, "a"));
        log.Append(Batches.Of(3, 0, 1502, new string('x', 900)));
        log.Append(Batches.Of(4, 0, 1503, "a"));
        Assert.Equal([0, 2, 3, 4],
            Disk.List("t-0")
                .Where(name => name.EndsWith(".log", StringComparison.Ordinal))
                .Select(name => long.Parse(name[..20], null)));
    }

    [Fact, Trait("Tier", "Full")]
    public void After_random_operations_a_log_contains_the_same_batches_as_the_model()
    {
        var operation = Gen.Select(Gen.Int[0, 9], Gen.Int[1, 4], Gen.Double[0, 1]);
        var run = 0;
        operation.Array[1, 60].Sample(operations =>
        {
            var folder = $"model-{Interlocked.Increment(ref run)}";
            var log = Open(folder: folder);
            var model = new List<byte[]>();
            long start = 0, end = 0;
            try
            {
                foreach (var (kind, count, share) in operations)
                {
                    switch (kind)
                    {
                        case <= 4:
                            model.Add(Batch(end, count));
                            log.Append(model[^1]);
                            end += count;
                            break;
                        case 5:
                            var cut = start + (long)((end - start) * share);
                            log.TruncateTo(cut);
                            model.RemoveAll(b => new RecordBatch(b).NextOffset > cut);
                            end = model.Count == 0 ? cut : new RecordBatch(model[^1]).NextOffset;
                            Assert.InRange(log.EndOffset, 0, cut);
                            end = log.EndOffset;
                            break;
                        case 6 when share < 0.2:
                            (start, end) = (end + 100, end + 100);
                            log.RestartAt(end);
                            model.Clear();
                            break;
                        case 7:
                            log.Dispose();
                            log = PartitionLog.Open(Disk, Clock, folder, Small, share < 0.5, 0, start, Logged);
                            break;
                        default:
                            var from = start + (long)((end - start) * share);
                            Assert.Equal(
                                model.Where(b => new RecordBatch(b).NextOffset > from).SelectMany(b => b),
                                ReadAll(log, from));
                            break;
                    }
                    Assert.Equal(end, log.EndOffset);
                }
                Assert.Equal(model.SelectMany(b => b), ReadAll(log, start));
            }
            finally
            {
                log.Dispose();
            }
        }, iter: 200, threads: 1);
    }

    [Fact, Trait("Rule", "LOG-RECOVER-1")]
    public void A_gap_between_unflushed_segments_that_no_index_explains_counts_as_lost_records()
    {
        using (var log = Open()) Fill(log, 100);
        foreach (var file in Directory.GetFiles(FullPath("t-0"), "00000000000000000000.*"))
            File.WriteAllBytes(file, []);
        using var found = PartitionLog.Open(Disk, Clock, "t-0", Small, false, 0, 0, Logged, lostPower: true);
        Assert.True(found.HasLostData);
    }

    [Fact, Trait("Rule", "LOG-RECOVER-1")]
    public void A_log_with_a_torn_tail_keeps_all_whole_batches()
    {
        var settings = new LogSettings { IndexIntervalBytes = 100 };
        List<byte[]> written;
        using (var log = Open(settings)) written = Fill(log, 6);
        var whole = File.ReadAllBytes(FullPath("t-0/00000000000000000000.log"));
        for (var length = 0; length <= whole.Length; length++)
        {
            File.WriteAllBytes(FullPath("t-0/00000000000000000000.log"), whole[..length]);
            Logged.Clear();
            using var log = Open(settings, stoppedCleanly: false);
            var kept = Enumerable.Range(0, 7).Last(n => written.Take(n).Sum(b => b.Length) <= length);
            var size = written.Take(kept).Sum(b => b.Length);
            Assert.Equal(written.Take(kept).SelectMany(b => b), ReadAll(log, 0));
            Assert.Equal(kept * 3, log.EndOffset);
            if (size == length) Assert.Empty(Logged);
            else Assert.Contains($"torn tail at {size}", Assert.Single(Logged), StringComparison.Ordinal);
            Assert.Equal(size, new FileInfo(FullPath("t-0/00000000000000000000.log")).Length);
        }
    }

    [Fact, Trait("Rule", "LOG-RECOVER-2")]
    public void A_flipped_bit_before_a_whole_batch_is_no_torn_tail()
    {
        List<byte[]> written;
        using (var log = Open(new())) written = Fill(log, 4);
        var path = FullPath("t-0/00000000000000000000.log");
        var whole = File.ReadAllBytes(path);
        var size = written[0].Length;
        for (var at = size; at < 2 * size; at++)
        {
            // The checksum covers neither the base offset nor the leader epoch.
            if (at - size is < 8 or (>= 12 and < 16)) continue;
            var flipped = (byte[])whole.Clone();
            flipped[at] ^= 0x10;
            using (var file = Disk.Open("t-0/00000000000000000000.log", create: false)) file.Write(0, flipped);
            var error = Assert.Throws<CorruptFileException>(() => Open(new(), stoppedCleanly: false));
            Assert.Equal((path, size), (error.File, error.Offset));
        }
    }

    [Fact, Trait("Rule", "LOG-RECOVER-2")]
    public void A_fault_below_the_recovery_point_is_no_torn_tail()
    {
        using (var log = Open(new())) Fill(log, 2);
        var path = FullPath("t-0/00000000000000000000.log");
        using (var file = File.OpenWrite(path)) file.SetLength(file.Length - 1);
        using (var shortened = Open(new(), stoppedCleanly: false, recoveryPoint: 6))
            Assert.Equal((true, 3), (shortened.HasLostData, shortened.EndOffset));
        using (var torn = Open(new(), stoppedCleanly: false, recoveryPoint: 3))
            Assert.Equal((false, 3), (torn.HasLostData, torn.EndOffset));
    }

    [Fact, Trait("Rule", "LOG-READ-2")]
    public void The_error_for_a_flipped_bit_names_the_file()
    {
        List<byte[]> written;
        using (var log = Open(new())) written = Fill(log, 100);
        var path = FullPath("t-0/00000000000000000000.log");
        var bytes = File.ReadAllBytes(path);
        var at = written.Take(10).Sum(b => b.Length);
        bytes[at + 70] ^= 1;
        File.WriteAllBytes(path, bytes);
        using var opened = Open(new());
        var error =
            Assert.Throws<CorruptFileException>(() => opened.Read(27, 10_000, minOneBatch: true, below: 1000));
        Assert.Equal((path, at), (error.File, error.Offset));
        Assert.Equal(written[20], opened.Read(60, 1, minOneBatch: true, below: 1000).Memory.ToArray());
    }

    [Fact, Trait("Rule", "LOG-RECOVER-3")]
    public void After_a_clean_shutdown_only_the_log_end_is_read()
    {
        using (var log = Open(new() { IndexIntervalBytes = 100 })) Fill(log, 100);
        var path = FullPath("t-0/00000000000000000000.log");
        var bytes = File.ReadAllBytes(path);
        bytes[70] ^= 1;
        File.WriteAllBytes(path, bytes);
        using (var log = Open(new() { IndexIntervalBytes = 100 })) Assert.Equal(300, log.EndOffset);
        bytes[^1] ^= 1;
        File.WriteAllBytes(path, bytes);
        Assert.Throws<CorruptFileException>(() => Open(new() { IndexIntervalBytes = 100 }));
    }

    [Fact, Trait("Rule", "LOG-RECOVER-1")]
    public void Missing_or_damaged_indexes_are_rebuilt()
    {
        List<byte[]> written;
        using (var log = Open(Small))
        {
            written = Fill(log, 60);
            log.Seal();
        }
        var indexes = Disk.List("t-0").Where(name => name.EndsWith("index", StringComparison.Ordinal))
            .ToDictionary(name => name, name => File.ReadAllBytes(FullPath($"t-0/{name}")));
        foreach (var name in indexes.Keys) File.Delete(FullPath($"t-0/{name}"));
        File.WriteAllBytes(FullPath("t-0/00000000000000000000.index"), [1, 2, 3]);
        using (var log = Open(Small))
        {
            Assert.Equal(written.SelectMany(b => b), ReadAll(log, 0));
            log.Seal();
        }
        foreach (var (name, bytes) in indexes.Where(index => index.Key.EndsWith(".index", StringComparison.Ordinal)))
            Assert.Equal(bytes, File.ReadAllBytes(FullPath($"t-0/{name}")));
    }

    [Fact]
    public void The_first_record_at_or_after_a_given_time_is_found_in_any_segment()
    {
        using var log = Open(Small);
        Fill(log, 60);      // record timestamp: 1000 + 10 × base offset of the batch + position in the batch
        Assert.Equal((0, 1000), log.FindByTimestamp(0, 180));
        for (var at = 0; at < 60; at++)
        {
            Assert.Equal((at * 3, 1000 + at * 30), log.FindByTimestamp(1000 + at * 30, 180));
            Assert.Equal((at * 3 + 2, 1000 + at * 30 + 2), log.FindByTimestamp(1000 + at * 30 + 2, 180));
            if (at < 59) Assert.Equal((at * 3 + 3, 1000 + at * 30 + 30), log.FindByTimestamp(1000 + at * 30 + 3, 180));
        }
        Assert.Null(log.FindByTimestamp(1000 + 59 * 30 + 3, 180));
        Assert.Null(log.FindByTimestamp(1000 + 59 * 30, 177));
    }

    [Fact]
    public void Leader_epochs_are_restored_from_the_records()
    {
        using (var log = Open(Small))
        {
            log.Append(Batch(0, 2, epoch: 3));
            log.Append(Batch(2, 2, epoch: 3));
            log.Append(Batch(4, 2, epoch: 8));
        }
        using var opened = Open(Small, stoppedCleanly: false);
        Assert.Equal<(int, long)>([(3, 0), (8, 4)], opened.Epochs.Entries);
        opened.TruncateTo(4);
        Assert.Equal<(int, long)>([(3, 0)], opened.Epochs.Entries);
    }

    [Fact]
    public void Deleted_records_that_a_crash_brings_back_have_their_leader_epochs()
    {
        using (var log = Open(Small))
        {
            log.Epochs.Assign(3, 0);
            log.Append(Batch(0, 1, epoch: 3));
            log.Epochs.Assign(8, 1);
            log.Append(Batch(1, 2, epoch: 8));
            log.RaiseStart(2);
        }
        using var opened = Open(Small, stoppedCleanly: false);
        Assert.Equal(0, opened.StartOffset);
        Assert.Equal<(int, long)>([(3, 0), (8, 1)], opened.Epochs.Entries);
    }

    [Fact]
    public void A_leader_epoch_without_records_stays_in_its_checkpoint()
    {
        using (var log = Open(Small))
        {
            log.Epochs.Assign(3, 0);
            log.Append(Batch(0, 2, epoch: 3));
            log.Epochs.Assign(9, 2);
        }
        using var opened = Open(Small, stoppedCleanly: false);
        Assert.Equal<(int, long)>([(3, 0), (9, 2)], opened.Epochs.Entries);
        opened.Epochs.Assign(5, 2);
        Assert.Equal<(int, long)>([(3, 0), (5, 2)], opened.Epochs.Entries);
    }

    [Fact]
    public async Task A_flush_raises_the_recovery_point_unless_the_log_was_truncated()
    {
        using var log = Open(Small);
        Fill(log, 30);
        Assert.Equal(0, log.RecoveryPoint);
        var (done, point) = log.BeginFlush();
        await done;
        Assert.True(log.MarkFlushed(point));
        Assert.Equal(90, log.RecoveryPoint);
        (done, point) = log.BeginFlush();
        log.TruncateTo(50);
        await done;
        Assert.False(log.MarkFlushed(point));
        Assert.Equal(log.EndOffset, log.RecoveryPoint);
    }
}
