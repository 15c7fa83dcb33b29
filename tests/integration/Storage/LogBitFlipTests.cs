using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using LineLogger = Reference.Integration.Storage.LogOnDisk.LineLogger;

namespace Reference.Integration.Storage;

/// <summary>Damages each byte of a small log directory in turn, and reads the log in every way. Each answer must be
/// that of the undamaged log, unless an error names the file.</summary>
[Trait("Rule", "LOG-READ-2"), Trait("Rule", "LOG-READ-5"), Trait("Rule", "LOG-READ-6")]
public sealed class LogBitFlipTests
{
    private const int BatchCount = 11, Start = 1, End = 20;

    private static readonly PartitionId Id = new("t", 0), Empty = new("t", 1);

    private static readonly LogSettings Settings = new()
    {
        SegmentBytes = 330,
        IndexIntervalBytes = 0,
        Compacts = true,
        Compaction = new(MinDirtyRatio: 0, MinLagMs: 0, TombstonesKeptMs: 0),
    };

    private static readonly (string Name, bool Changes, Func<LogFolder, PartitionLog, string> Answer)[] ReadPaths =
    [
        ("start", false, (folder, log) => $"{log.StartOffset} {log.EndOffset} {Text(folder.Logs.Keys)}"),
        ("retention", false, (_, log) => Text(ShapesOf(log))),
        ("epochs", false, (_, log) => Text(Enumerable.Range(Start + 1, End - Start)
            .Select(offset => log.Epochs.LastBefore(offset)))),
        ("producers", false, (_, log) => ProducersOf(log)),
        ("load", false, (_, log) => RecordsOf(log)),
        ("fetch", false, (_, log) => Each(offset => Fetch(log, offset, maxBytes: 1))),
        ("long fetch", false, (_, log) => Convert.ToHexString(LogOnDisk.ReadAll(log, 5, below: 13))),
        ("batch start", false, (_, log) => Each(offset => log.BatchStartAt(offset))),
        ("search", false, (_, log) => Each(time => log.FindByTimestamp(1000 + 6 * time, End))),
        ("largest time", false, (_, log) => Each(offset => log.MaxTimestampBelow(offset))),
        ("scan", false, (_, log) => Text(log.IdempotentBatches())),
        ("move", false, Move),
        ("truncation", true, Truncate),
        ("compaction", true, Compact),
    ];

    public enum DamageTime
    {
        AfterCleanStop,
        AfterKill,
        WhileRunning,
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData(DamageTime.AfterCleanStop), InlineData(DamageTime.AfterKill), InlineData(DamageTime.WhileRunning)]
    public void Flipping_the_lowest_bit_of_any_byte_is_harmless_or_reported_with_the_file_name(DamageTime moment) =>
        Check(moment, 1);

    [Theory, Trait("Tier", "Nightly")]
    [InlineData(DamageTime.AfterCleanStop), InlineData(DamageTime.AfterKill), InlineData(DamageTime.WhileRunning)]
    public void Flipping_the_higher_bits_of_any_byte_is_harmless_or_reported_with_the_file_name(DamageTime moment) =>
        Check(moment, 2, 4, 8, 16, 32, 64, 128, 255);

    [Fact]
    public void A_damaged_lastOffsetDelta_is_not_taken_for_the_end_of_the_log()
    {
        var (path, disk) = (Segment.PathOf("t-0", 0, ".log"), Stopped(DamageTime.AfterCleanStop));
        disk.Find(path).FlipBit(BatchAt(0, 0, 0).Length + RecordBatch.LastOffsetDeltaAt + 1, 0);

        var error = Assert.Throws<CorruptFileException>(() => RecordsOf(Open(disk, []).Logs[Id]));

        Assert.Contains(path, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_file_truncated_under_a_running_broker_is_reported_as_corrupt()
    {
        var (path, disk) = (Segment.PathOf("t-0", 0, ".log"), NewDisk());
        var log = Fill(disk).Logs[Id];

        disk.Find(path).SetLength(BatchAt(0, 0, 0).Length);

        Assert.Throws<CorruptFileException>(() => RecordsOf(log));
        Assert.Throws<CorruptFileException>(() => log.FindByTimestamp(1020, End));
        Assert.Throws<CorruptFileException>(() => log.IdempotentBatches().ToList());
    }

    [Fact]
    public void Deleting_the_log_start_checkpoint_brings_back_no_deleted_records()
    {
        var disk = Stopped(DamageTime.AfterCleanStop);

        disk.Delete(OffsetCheckpoint.LogStart);

        Assert.Equal(Start, Open(disk, []).Logs[Id].StartOffset);
    }

    /// <summary>The times of the files differ between runs, so this has the largest timestamps instead.</summary>
    private static IEnumerable<(long, int, long)> ShapesOf(PartitionLog log) =>
        log.Segments.Select(segment => (segment.NextOffset, segment.Size, segment.MaxTimestamp));

    private static void Check(DamageTime moment, params byte[] masks)
    {
        var stopped = Stopped(moment);
        var right = Answers(moment, stopped, _ => { }).Select(one => one.Answer).ToArray();
        Assert.All(right, Assert.NotNull);
        Assert.Empty(((string[])[".log", ".index", ".timeindex", ".txnindex", ".snapshot"])
            .Except(stopped.Files.Select(Path.GetExtension)));

        var wrong = from path in stopped.Files
                    where moment != DamageTime.WhileRunning || LogFiles.OfSegment(Path.GetFileName(path)) is not null
                    from at in Enumerable.Range(0, stopped.Find(path).Length)
                    from mask in masks
                    from one in Answers(moment, stopped, disk => Flip(disk.Find(path), at, mask)).Index()
                    where one.Item.Answer != right[one.Index] && !one.Item.Errors.Contains(Path.GetFileName(path))
                    group $"{at}^{mask}" by $"{path}, {ReadPaths[one.Index].Name}" into flips
                    select $"{flips.Key}: {flips.Count()} flips, such as {Text(flips.Take(6))}\n";
        if (string.Concat(wrong) is [_, ..] report) Assert.Fail(report);
    }

    /// <summary>Returns the result of each kind of read, or null if it throws. Stops early if the log can't be
    /// opened.</summary>
    private static List<(string? Answer, string Errors)> Answers(DamageTime moment, MemoryDisk stopped,
        Action<MemoryDisk> damage)
    {
        List<(string?, string)> answers = [];
        var (folder, logged) = ((LogFolder?)null, new LineLogger());
        foreach (var (_, changes, answer) in ReadPaths)
        {
            try
            {
                folder ??= Damaged();
                var log = folder.Logs[Id];
                // Logging an error about a segment is enough only if the replica is also marked as incomplete.
                var excuses = logged.Where(line => log.IsIncomplete || !line.Contains(Segment.LogSuffix));
                answers.Add(($"{answer(folder, log)} {Text(folder.Lost.Partitions)}", Text(excuses)));
            }
            catch (Exception e) when (e is CorruptFileException or UserError)
            {
                answers.Add((null, e.Message));
                if (folder is null) break;
            }
            if (changes) folder = null;
        }
        return answers;

        LogFolder Damaged()
        {
            var disk = moment == DamageTime.WhileRunning ? NewDisk() : CopyOf(stopped);
            var running = moment == DamageTime.WhileRunning ? Fill(disk) : null;
            damage(disk);
            return running ?? Open(disk, logged);
        }
    }

    private static void Flip(StoredFile file, int at, byte mask)
    {
        for (var bit = 0; bit < 8; bit++) if ((mask & (1 << bit)) != 0) file.FlipBit(at, bit);
    }

    private static MemoryDisk NewDisk() => new(SystemClock.Instance) { WritesThrough = true };

    private static MemoryDisk CopyOf(MemoryDisk original)
    {
        var disk = NewDisk();
        disk.CreateFolder($"{Id}");
        foreach (var path in original.Files)
        {
            var bytes = new byte[original.Find(path).Length];
            original.Find(path).Read(0, bytes);
            using var file = disk.Open(path, create: true);
            file.Write(0, bytes);
        }
        return disk;
    }

    private static LogFolder Open(IDisk disk, LineLogger logged) =>
        LogFolder.Open(disk, SystemClock.Instance, _ => Settings, "boot", logged, [Id, Empty]);

    private static MemoryDisk Stopped(DamageTime moment)
    {
        var disk = NewDisk();
        var folder = Fill(disk);
        if (moment == DamageTime.AfterCleanStop) folder.CloseAsync().GetAwaiter().GetResult();
        return disk;
    }

    /// <summary>Writes three segments in three leader epochs, with an aborted and a committed transaction. Only the
    /// first segment is flushed.</summary>
    private static LogFolder Fill(IDisk disk)
    {
        var folder = LogFolder.Open(disk, SystemClock.Instance, _ => Settings, "boot", new LineLogger());
        var log = folder.Create(Id, Settings);
        for (var number = 0; number < BatchCount; number++)
        {
            var epoch = number < 6 ? 2 : number < 9 ? 4 : 7;
            if (epoch != log.Epochs.Last) log.StoreEpoch(epoch, log.EndOffset);
            log.Append(BatchAt(number, log.EndOffset, epoch));
            if (number == 3) log.Flush();
        }
        log.RaiseStart(Start);
        log.NoteHighWatermark(End);
        log.UpdateLedger();
        folder.NoteHighWatermark(Id, End);
        folder.Limits = new() { LogsWithoutJournal = 0 };
        folder.Create(Empty, Settings);
        folder.FlushJournal();
        Task.WaitAll(folder.CheckpointHighWatermarksAsync(), folder.CheckpointLogsAsync());
        return folder;
    }

    private static byte[] BatchAt(int number, long offset, int epoch)
    {
        var time = 1000 + 10 * number - (number % 4 == 3 ? 15 : 0);
        using var builder = new BatchBuilder(0);
        for (byte key = 0; key < 2; key++)
            builder.Add(hasKey: true, [(byte)(key * number)], hasValue: true, [(byte)number], time + key);
        var bytes = number switch
        {
            1 or 2 or 5 => builder.SealTransactional(Compression.None, new(7, 0, 2 * number)).ToArray(),
            3 or 7 => ControlBatch.Of(ProducerBatch.Marker(7, 0, commits: number == 7, 0), time),
            _ => builder.Seal(Compression.None).ToArray(),
        };
        RecordBatch.SetOffsetAndEpoch(bytes, offset, epoch);
        return bytes;
    }

    private static string Move(LogFolder folder, PartitionLog log)
    {
        var future = folder.CreateFuture(Id, Settings);
        while (future.CopyFrom(log, 200, End) > 0) { }
        return RecordsOf(future.Log);
    }

    private static string Truncate(LogFolder folder, PartitionLog log)
    {
        folder.PrepareTruncation(Id, 13);
        log.TruncateTo(13);
        return $"{Text(ShapesOf(log))} {ProducersOf(log)}";
    }

    private static string Compact(LogFolder folder, PartitionLog log)
    {
        log.Flush();
        if (log.BeginCompaction(End, nowMs: 2000)?.GetAwaiter().GetResult() is { } result) log.Replace(result, 2000);
        return RecordsOf(log);
    }

    private static string Fetch(PartitionLog log, long offset, int maxBytes)
    {
        var slice = log.Read(offset, maxBytes, minOneBatch: true, End);
        var text = Convert.ToHexString(slice.Memory.Span);
        slice.Release();
        return text;
    }

    private static string RecordsOf(PartitionLog log) => Convert.ToHexString(LogOnDisk.ReadAll(log, log.StartOffset));

    private static string ProducersOf(PartitionLog log) =>
        $"{Text(log.Producers.Snapshot())} {Each(offset => Text(log.Transactions.AbortedIn(offset, offset + 1)))}";

    /// <summary>Queries each offset in descending order, so that no read can use the position cached by the previous
    /// read.</summary>
    private static string Each<T>(Func<int, T> ask) => Text(Enumerable.Range(Start, End - Start).Reverse().Select(ask));

    private static string Text<T>(IEnumerable<T> values) => string.Join(' ', values);
}
