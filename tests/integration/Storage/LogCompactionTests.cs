using System.Buffers.Binary;
using System.Text;
using CsCheck;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

/// <summary>Tests the compaction of partition logs on a real disk.</summary>
public class LogCompactionTests : LogOnDisk
{
    private static readonly LogSettings Compacting =
        new() { SegmentBytes = 600, IndexIntervalBytes = 100, Compacts = true, Compaction = new(0.1, 0, 100) };

    /// <summary>Builds a batch of records with keys. A record with the value null marks its key as deleted.</summary>
    internal static byte[] Keyed(long baseOffset, Compression codec, params (string Key, string? Value)[] records)
    {
        using var builder = new BatchBuilder(1000);
        foreach (var (key, value) in records)
            builder.Add(true, Encoding.UTF8.GetBytes(key), value is not null, Encoding.UTF8.GetBytes(value ?? ""),
                1000 + baseOffset);
        var batch = builder.Seal(codec).ToArray();
        RecordBatch.SetOffsetAndEpoch(batch, baseOffset, 3);
        return batch;
    }

    private static void Fill(PartitionLog log, IEnumerable<(string Key, string? Value)> records,
        Compression codec = Compression.None)
    {
        foreach (var pair in records.Chunk(2)) log.Append(Keyed(log.EndOffset, codec, pair));
        log.Flush();
    }

    /// <summary>Returns false if the log needed no compaction.</summary>
    private static async Task<bool> Compact(PartitionLog log, long nowMs = 0, long bufferBytes = OffsetMap.DefaultBytes)
    {
        if (log.BeginCompaction(log.EndOffset, nowMs, null, bufferBytes) is not { } compaction) return false;
        log.Replace((await compaction)!, nowMs);
        return true;
    }

    private static List<(long Offset, string Key, string? Value)> Records(PartitionLog log)
    {
        var found = new List<(long, string, string?)>();
        ReadOnlySpan<byte> bytes = ReadAll(log, log.StartOffset);
        for (var rest = bytes; rest.Length > 0; rest = rest[new RecordBatch(rest).Size..])
        {
            Assert.Equal(BatchFault.None, BatchFraming.Check(rest));
            var batch = new RecordBatch(rest);
            var record = new RecordReader(batch, batch.Count == 0 ? [] : Decompression.All(batch, 100_000));
            while (record.MoveNext())
            {
                var key = Encoding.UTF8.GetString(record.Key);
                found.Add((record.Offset, key, record.HasValue ? Encoding.UTF8.GetString(record.Value) : null));
            }
        }
        return found;
    }

    private static IEnumerable<(string, string?)> Rounds(int rounds, int keys) =>
        Enumerable.Range(0, rounds)
            .SelectMany(round => Enumerable.Range(0, keys).Select(key => ($"key {key}", (string?)$"value {round}")));

    [Fact, Trait("Rule", "LOG-READ-8"), Trait("Rule", "LOG-COMPACT-4")]
    public async Task A_consumer_of_a_compacted_log_gets_records_with_each_read()
    {
        using var log = Open(Compacting);
        Fill(log, Rounds(30, 10));

        Assert.True(await Compact(log));

        Assert.Equal(Records(log)[0].Offset, new RecordBatch(ReadAll(log, 0)).BaseOffset);
        // A producer's last batch stays although it is empty.
        var numbered = TransactionLogTests.Records(7, 0, "key 0", inTransaction: false);
        RecordBatch.SetOffsetAndEpoch(numbered, log.EndOffset, 3);
        log.Append(numbered);
        Fill(log, Rounds(30, 10));
        Assert.True(await Compact(log));
        for (var offset = 0L; offset < log.EndOffset;)
        {
            var read = log.ReadRecords(offset, 1000, minOneBatch: true, log.EndOffset, int.MaxValue);
            read.Release();
            Assert.NotEqual(0, read.Records);
            offset = read.NextOffset;
        }
    }

    [Fact, Trait("Rule", "LOG-COMPACT-4")]
    public async Task A_compacted_log_has_the_same_leader_epochs_after_their_checkpoint_is_deleted()
    {
        (int, long)[] epochs = [(1, 0), (2, 3), (3, 10)];
        using (var written = Open(Compacting))
        {
            foreach (var (epoch, start) in epochs) written.Epochs.Assign(epoch, start);
            for (var offset = 0; offset < 30; offset++)
            {
                var batch = Keyed(offset, Compression.None, ("key", "value"));
                RecordBatch.SetOffsetAndEpoch(batch, offset, written.Epochs.LastBefore(offset + 1));
                written.Append(batch);
            }
            written.Flush();
            Assert.True(await Compact(written));
            written.Seal();
        }
        File.Delete(FullPath($"t-0/{LeaderEpochFile.Name}"));

        using var log = Open(Compacting);

        Assert.Equal(epochs, log.Epochs.Entries);
    }

    [Fact, Trait("Rule", "LOG-RETAIN-4")]
    public async Task Compaction_does_not_make_a_segment_younger()
    {
        using (var written = Open(Compacting)) Fill(written, Rounds(30, 5));
        foreach (var file in Directory.GetFiles(FullPath("t-0")))
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddSeconds(5));
        using var log = Open(Compacting);

        Assert.True(await Compact(log));

        Assert.All(log.Shapes, shape => Assert.Equal(5000, shape.AppendedMs));
    }

    [Theory, Trait("Rule", "LOG-COMPACT-2")]
    [InlineData(Compression.None)]
    [InlineData(Compression.Gzip)]
    [InlineData(Compression.Snappy)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    public async Task The_latest_record_of_each_key_keeps_its_offset(Compression codec)
    {
        using var log = Open(Compacting);
        Fill(log, Rounds(30, 5), codec);
        var (before, size, end) = (Records(log), log.Size, log.EndOffset);
        await Compact(log);
        var after = Records(log);
        Assert.Equal(
            before.GroupBy(r => r.Key).Select(g => g.Last()).OrderBy(r => r.Offset),
            after.GroupBy(r => r.Key).Select(g => g.Last()).OrderBy(r => r.Offset));
        Assert.Subset(before.ToHashSet(), after.ToHashSet());
        Assert.True(log.Size < size / 2, $"after compaction, {log.Size} of {size} bytes are left");
        Assert.Equal(end, log.EndOffset);
        log.Append(Keyed(log.EndOffset, codec, ("key 0", "next")));
        Assert.Equal((end, "key 0", "next"), Records(log)[^1]);
    }

    [Fact, Trait("Rule", "LOG-COMPACT-2"), Trait("Tier", "Full")]
    public void Compaction_never_changes_the_latest_value_of_a_key() =>
        Gen.Select(Gen.Select(Gen.Int[0, 6], Gen.Int[-1, 9]).Array[0, 120], Gen.Int[1, 4]).Sample((written, passes) =>
        {
            var folder = $"t-{Guid.NewGuid():N}";
            using var log = PartitionLog.Open(Disk, Clock, folder, Compacting, stoppedCleanly: true, 0, 0, Logged);
            foreach (var part in written.Chunk(Math.Max(1, written.Length / passes)))
            {
                Fill(log, part.Select(w => ($"{w.Item1}", w.Item2 < 0 ? null : $"{w.Item2}")));
                Compact(log).GetAwaiter().GetResult();
            }
            var expected = written.GroupBy(w => w.Item1).Select(g => ($"{g.Key}", g.Last().Item2))
                .Where(w => w.Item2 >= 0).Select(w => (w.Item1, (string?)$"{w.Item2}")).Order();
            var found = Records(log).GroupBy(r => r.Key).Select(g => (g.Key, g.Last().Value))
                .Where(r => r.Value is not null).Order();
            return log.EndOffset == written.Length && expected.SequenceEqual(found);
        }, iter: 60, threads: 1);

    [Fact, Trait("Rule", "LOG-COMPACT-3")]
    public async Task A_tombstone_is_removed_after_delete_retention_ms()
    {
        using var log = Open(Compacting);
        Fill(log, [("gone", "value"), ("gone", null)]);
        Fill(log, Rounds(10, 5));
        await Compact(log, nowMs: 1000);
        Assert.Equal(["gone", null],
            Records(log).Where(r => r.Key == "gone").SelectMany(r => new[] { r.Key, r.Value }));
        Fill(log, Rounds(10, 5));
        await Compact(log, nowMs: 1099);
        Assert.Contains(Records(log), r => r.Key == "gone");
        Fill(log, Rounds(10, 5));
        await Compact(log, nowMs: 1100);
        Assert.DoesNotContain(Records(log), r => r.Key == "gone");
    }

    [Fact, Trait("Rule", "LOG-COMPACT-1")]
    public async Task Compaction_does_not_change_records_above_the_high_watermark()
    {
        using var log = Open(Compacting);
        Fill(log, Rounds(30, 5));
        var before = ReadAll(log, 0);
        Assert.Null(log.BeginCompaction(upTo: 3, nowMs: 0));
        var result = await log.BeginCompaction(upTo: 80, nowMs: 0)!;
        log.Replace(result!, 0);
        Assert.InRange(result!.UpTo, 20, 80);
        Assert.Equal(ReadAll(log, result.UpTo),
            before.AsSpan(before.Length - ReadAll(log, result.UpTo).Length).ToArray());
    }

    [Fact, Trait("Rule", "LOG-COMPACT-4")]
    public async Task A_producers_sequence_numbers_survive_the_compaction_of_its_records()
    {
        long expected;
        using (var log = Open(Compacting))
        {
            for (var i = 0; i < 7; i++)
            {
                log.Append(Batches.With(Keyed(log.EndOffset, Compression.Gzip, ("a", $"{i}"), ("b", $"{i}")), batch =>
                {
                    BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), 77);
                    BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), 1);
                    BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), 2 * i);
                }));
            }
            Fill(log, Rounds(20, 3).Concat([("a", "later"), ("b", "later")]).Concat(Rounds(20, 3)));
            await Compact(log);
            Assert.Equal(["later", "later"], Records(log).Where(r => r.Key is "a" or "b").Select(r => r.Value));
            expected = log.EndOffset;
            log.Seal();
        }
        using var again = Open(Compacting);
        Assert.Equal(expected, again.EndOffset);
        var known = ProducerRules.Standard.Of(again.IdempotentBatches()).States[77].Batches;
        Assert.Equal([4, 6, 8, 10, 12], known.Select(batch => batch.FirstSequence));
        Assert.All(known, batch => Assert.Equal(2, batch.Records));
    }

    [Theory, Trait("Rule", "LOG-COMPACT-8"), Trait("Rule", "LOG-COMPACT-9")]
    [InlineData(0), InlineData(100), InlineData(300)]
    public async Task Passes_with_a_small_buffer_and_a_restart_after_each_leave_one_record_of_each_key(int bufferBytes)
    {
        var lazy = Compacting with { Compaction = new(MinDirtyRatio: 1, 0, 100) };
        using (var log = Open(lazy)) Fill(log, Rounds(3, 20));
        for (var passes = 0; ; passes++)
        {
            using var log = Open(lazy);
            var dirtyFrom = log.DirtyFrom;
            if (await Compact(log, bufferBytes: bufferBytes))
            {
                Assert.True(log.DirtyFrom > dirtyFrom);
                continue;
            }
            Assert.InRange(passes, 2, 60);
            Assert.Equal(log.Shapes[^2].EndOffset, dirtyFrom);
            Assert.Equal(Enumerable.Range((int)dirtyFrom - 20, 80 - (int)dirtyFrom).Select(offset => (long)offset),
                Records(log).Select(record => record.Offset));
            return;
        }
    }

    [Fact, Trait("Rule", "LOG-COMPACT-9")]
    public async Task A_restart_does_not_make_a_tombstone_wait_anew()
    {
        using (var log = Open(Compacting))
        {
            Fill(log, [("gone", "value"), ("gone", null), .. Rounds(10, 5)]);
            await Compact(log, nowMs: 1000);
        }
        using var again = Open(Compacting);
        Assert.False(await Compact(again, nowMs: 1099));
        Assert.True(await Compact(again, nowMs: 1100));
        Assert.DoesNotContain(Records(again), record => record.Key == "gone");
    }

    [Fact, Trait("Rule", "LOG-COMPACT-9")]
    public async Task A_backup_whose_segments_are_older_than_its_progress_is_compacted_anew()
    {
        Dictionary<string, byte[]> backup;
        using (var log = Open(Compacting))
        {
            Fill(log, [("gone", "value"), ("gone", null), .. Rounds(10, 5)]);
            backup = Directory.GetFiles(FullPath("t-0")).ToDictionary(path => path, File.ReadAllBytes);
            await Compact(log, nowMs: 1000);
        }
        foreach (var (path, bytes) in backup) File.WriteAllBytes(path, bytes);

        using var restored = Open(Compacting);
        Assert.Equal(0, restored.DirtyFrom);
        await Compact(restored, nowMs: 2000);
        Assert.Equal([null], Records(restored).Where(record => record.Key == "gone").Select(record => record.Value));
    }

    [Theory, Trait("Rule", "LOG-COMPACT-9"), InlineData("truncation"), InlineData("damage")]
    public async Task The_progress_of_compaction_is_forgotten_after(string what)
    {
        using (var log = Open(Compacting))
        {
            Fill(log, Rounds(10, 5));
            await Compact(log);
            if (what == "truncation") log.TruncateTo(log.DirtyFrom);
            else File.AppendAllText(FullPath($"t-0/{CompactionProgress.Name}"), "x");
        }
        using var again = Open(Compacting);
        Assert.Equal(0, again.DirtyFrom);
    }

    [Fact, Trait("Rule", "LOG-COMPACT-9")]
    public async Task A_truncation_of_dirty_records_keeps_the_progress_of_compaction()
    {
        long dirtyFrom;
        using (var log = Open(Compacting))
        {
            Fill(log, Rounds(10, 5));
            await Compact(log);
            dirtyFrom = log.DirtyFrom;
            Fill(log, Rounds(1, 4));
            log.TruncateTo(log.EndOffset - 2);
        }
        using var again = Open(Compacting);
        Assert.Equal((true, dirtyFrom), (dirtyFrom > 0, again.DirtyFrom));
    }

    [Fact, Trait("Rule", "LOG-COMPACT-2")]
    public void The_public_LogCompaction_lists_the_batches_of_its_files_and_leaves_no_other_file()
    {
        Disk.CreateFolder("t-0");
        using var segment = Segment.Create(Disk, "t-0", baseOffset: 0);
        segment.Append([.. Keyed(0, Compression.None, ("k", "old")), .. Keyed(1, Compression.None, ("k", "new"))], 100);

        var compaction = new LogCompaction(Disk, "t-0", Compacting, (_, _, _, why) => Assert.Fail(why));
        var compacted = Assert.Single(compaction.Run([segment], dirtyFrom: 0, tombstonesBelow: 0));

        Assert.Equal((1, 1001, 0, segment.Size / 2), Assert.Single(compacted.Batches));
        Assert.Single(Disk.List("t-0"), name => name.EndsWith(LogCompaction.Suffix, StringComparison.Ordinal));
    }

    [Fact, Trait("Rule", "LOG-COMPACT-5")]
    public async Task A_log_is_complete_after_a_crash_during_compaction()
    {
        List<(long, string, string?)> whole;
        var old = new Dictionary<string, byte[]>();
        using (var log = Open(Compacting))
        {
            Fill(log, Rounds(30, 5));
            foreach (var name in Disk.List("t-0").Where(name => name.EndsWith(".log", StringComparison.Ordinal)))
                old[name] = File.ReadAllBytes(FullPath($"t-0/{name}"));
            await Compact(log);
            whole = Records(log);
            log.Seal();
        }
        var merged = old.Keys.Where(name => !File.Exists(FullPath($"t-0/{name}"))).ToArray();
        Assert.NotEmpty(merged);

        // The process was killed after the rename. The other old log files still exist, and the indexes are missing.
        // There is also half a file from another compaction.
        foreach (var name in merged) File.WriteAllBytes(FullPath($"t-0/{name}"), old[name]);
        foreach (var index in Disk.List("t-0").Where(name => name.EndsWith("index", StringComparison.Ordinal)))
            File.Delete(FullPath($"t-0/{index}"));
        File.WriteAllBytes(FullPath("t-0/00000000000000000000.log.cleaned"), [1, 2, 3]);
        using (var log = Open(Compacting, stoppedCleanly: false, recoveryPoint: 150))
        {
            Assert.Equal(whole, Records(log));
            Assert.All(merged, name => Assert.False(File.Exists(FullPath($"t-0/{name}"))));
            Assert.False(File.Exists(FullPath("t-0/00000000000000000000.log.cleaned")));
            Assert.Equal(150, log.EndOffset);
        }

        // The process was killed before the rename, when the old indexes were already deleted.
        foreach (var name in Disk.List("t-0").Where(name => char.IsDigit(name[0])).ToArray())
            File.Delete(FullPath($"t-0/{name}"));
        foreach (var (name, bytes) in old) File.WriteAllBytes(FullPath($"t-0/{name}"), bytes);
        using var again = Open(Compacting, stoppedCleanly: false, recoveryPoint: 150);
        Assert.Equal(150, Records(again).Count);
    }

    [Fact, Trait("Rule", "LIMIT-DISK-2")]
    public async Task A_compaction_that_fills_the_disk_deletes_its_files()
    {
        var copies = 0;
        var disk = new FaultyDisk(Disk)
        {
            HasNoRoom = path => path.EndsWith(".log.cleaned", StringComparison.Ordinal) && ++copies > 1,
        };
        using var log = PartitionLog.Open(disk, Clock, "t-0", Compacting, stoppedCleanly: true, 0, 0, Logged);
        Fill(log, Enumerable.Range(0, 200).SelectMany(i => new[] { ($"key {i}", (string?)"value"), ("same", "x") }));
        var (before, files) = (Records(log), Disk.List("t-0"));
        var result = await log.BeginCompaction(log.EndOffset, 0)!;
        Assert.True(copies > 1 && result!.IsDiskFull);
        Assert.Equal(files, Disk.List("t-0"));
        Assert.Equal(before, Records(log));
        Assert.Throws<DiskException>(() => log.Replace(result, 0));

        copies = int.MinValue;
        await Compact(log);
        Assert.True(Records(log).Count < before.Count);
    }

    [Fact, Trait("Rule", "LOG-COMPACT-5")]
    public async Task A_failed_compaction_does_not_count_if_the_log_was_truncated_in_the_meantime()
    {
        using var log = Open(Compacting);
        Fill(log, Rounds(30, 5));
        var result = await log.BeginCompaction(log.EndOffset, 0)!;
        var failed = result! with { Segments = [], Fault = new EndOfStreamException("the file became shorter") };
        Assert.Throws<EndOfStreamException>(() => log.Replace(failed, 0));
        log.TruncateTo(10);
        Assert.Equal(0, log.Replace(failed, 0));
    }

    [Fact, Trait("Rule", "LOG-COMPACT-5")]
    public async Task Compaction_does_not_restore_truncated_records()
    {
        using var log = Open(Compacting);
        Fill(log, Rounds(30, 5));
        var result = await log.BeginCompaction(log.EndOffset, 0)!;
        log.TruncateTo(10);
        log.Replace(result!, 0);
        Assert.Equal((10L, 10), (log.EndOffset, Records(log).Count));
        Assert.DoesNotContain(Disk.List("t-0"), name => name.EndsWith(".cleaned", StringComparison.Ordinal));
    }
}
