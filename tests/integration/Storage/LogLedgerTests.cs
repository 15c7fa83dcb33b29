using Reference.Broker.Storage;
using Reference.Replication;

namespace Reference.Integration.Storage;

public class LogLedgerTests : LogOnDisk
{
    private static readonly PartitionId T = new("t", 0), U = new("u", 0);

    private LogFolder OpenFolder(string bootId = "one", IReadOnlyCollection<PartitionId>? assigned = null) =>
        LogFolder.Open(Disk, Clock, _ => Small, bootId, Logged, assigned);

    /// <summary>Creates two logs. One has five segments, and the other is empty.</summary>
    private async Task WriteAsync(bool stopCleanly)
    {
        var folder = OpenFolder();
        folder.Create(U, Small);
        var log = folder.Create(T, Small);
        log.Epochs.Assign(0, 0);
        for (var i = 0; i < 5; i++) AppendSegment(log, i * 2);
        Assert.Equal(5, log.SegmentCount);
        if (stopCleanly) await folder.CloseAsync();
        else folder.Abandon();
    }

    /// <summary>Appends one batch of two records. The batch takes more than half a segment, so each call fills a
    /// separate segment.</summary>
    private static void AppendSegment(PartitionLog log, long offset)
    {
        log.Append(Batches.Of(offset, 0, 1, new string('x', Small.SegmentBytes / 2), "y"));
        log.UpdateLedger();
    }

    private string[] Segments => [.. Directory.GetFiles(FullPath("t-0"), "*.log").Order(StringComparer.Ordinal)];

    private static void SetFileLength(string file, long length)
    {
        using var stream = File.OpenWrite(file);
        stream.SetLength(length);
    }

    /// <summary>Returns a disk, and an action that simulates a power failure. The action resets the file
    /// <c>log-ledger</c> to the contents that it had at its last flush.</summary>
    private (FaultyDisk Disk, Action LosePower) DiskThatCanLosePower()
    {
        var ledger = FullPath(LogLedger.Name);
        byte[] flushed = [];
        var disk = new FaultyDisk(Disk)
        {
            AfterFileFlush = path =>
            {
                if (Path.GetFileName(path) == LogLedger.Name) flushed = File.ReadAllBytes(ledger);
            },
        };
        return (disk, () => File.WriteAllBytes(ledger, flushed));
    }

    /// <summary>Damages the test's five-segment log on disk. The argument says what to remove, for example "first
    /// segment" or "last batch".</summary>
    private void Lose(string loss)
    {
        switch (loss)
        {
            case "folder": Directory.Delete(FullPath("t-0"), recursive: true); break;
            case "first segment": File.Delete(Segments[0]); break;
            case "segment in the middle": File.Delete(Segments[2]); break;
            case "last segment": File.Delete(Segments[^1]); break;
            case "every segment": foreach (var segment in Segments) File.Delete(segment); break;
            case "last batch": SetFileLength(Segments[^1], 0); break;
            case "part of the last batch":
                SetFileLength(Segments[^1], new FileInfo(Segments[^1]).Length * 2 / 3);
                break;
            case "part of a batch in the middle":
                SetFileLength(Segments[2], new FileInfo(Segments[2]).Length * 2 / 3);
                break;
        }
    }

    [Theory, Trait("Rule", "LOG-LEDGER-2"), Trait("Rule", "LOG-LEDGER-1")]
    [InlineData("nothing", false)]
    [InlineData("folder", true)]
    [InlineData("first segment", true)]
    [InlineData("segment in the middle", true)]
    [InlineData("last segment", true)]
    [InlineData("every segment", true)]
    [InlineData("last batch", true)]
    [InlineData("part of the last batch", true)]
    [InlineData("part of a batch in the middle", true)]
    public async Task A_restarted_broker_notices_missing_files_and_records(string loss, bool isNoticed)
    {
        foreach (var stopCleanly in new[] { true, false })
        {
            await WriteAsync(stopCleanly);
            Lose(loss);
            // Each start reports the loss again until the replica has copied the log.
            for (var start = 0; start < 2; start++)
            {
                var again = OpenFolder();
                Assert.Equal(isNoticed ? [T] : [], again.Lost.Partitions.ToArray());
                Assert.True(again.TailKept);
                Assert.Equal(isNoticed && loss != "folder", again.Logs.TryGetValue(T, out var log) && log.IsIncomplete);
                again.Abandon();
            }
            Directory.Delete(Disk.Root, recursive: true);
            Directory.CreateDirectory(Disk.Root);
        }
    }

    [Fact, Trait("Rule", "LOG-LEDGER-1")]
    public async Task Records_deleted_on_purpose_are_not_reported_as_lost()
    {
        await WriteAsync(stopCleanly: true);
        var folder = OpenFolder();
        folder.Logs[T].TruncateTo(8);
        folder.Logs[T].RaiseStart(4);
        folder.Delete(U);
        folder.Abandon();
        folder = OpenFolder();
        Assert.Empty(folder.Lost.Partitions);
        folder.Logs[T].RestartAt(2);
        folder.Abandon();
        folder = OpenFolder("two");
        Assert.Empty(folder.Lost.Partitions);
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-LEDGER-1")]
    [InlineData(3, "one")]
    [InlineData(0, "one")]
    [InlineData(3, "two")]
    public async Task A_crash_while_a_log_is_being_emptied_is_not_reported_as_a_loss(int segmentsLeft, string bootId)
    {
        await WriteAsync(stopCleanly: true);
        var isEmptying = false;
        var disk = new FaultyDisk(Disk)
        {
            BeforeUse = (_, _) =>
            {
                if (isEmptying && Segments.Length == segmentsLeft) throw new IOException("the broker crashes");
            },
        };
        var folder = LogFolder.Open(disk, Clock, _ => Small, "one", Logged);
        isEmptying = true;

        Assert.Throws<IOException>(() => folder.Logs[T].RestartAt(50));
        isEmptying = false;
        folder.Abandon();

        folder = OpenFolder(bootId);
        Assert.Empty(folder.Lost.Partitions);
        folder.Abandon();
    }

    [Fact, Trait("Rule", "LOG-LEDGER-2")]
    public async Task After_a_power_failure_only_flushed_records_are_expected()
    {
        await WriteAsync(stopCleanly: true);
        var folder = OpenFolder();
        folder.Logs[T].Append(Batches.Of(10, 0, 1, "not on disk"));
        folder.Logs[T].UpdateLedger();
        folder.Abandon();
        SetFileLength(Segments[^1], new FileInfo(Segments[^1]).Length - Batches.Of(10, 0, 1, "not on disk").Length);
        folder = OpenFolder("two");
        Assert.Equal((false, 0), (folder.TailKept, folder.Lost.Partitions.Length));
        folder.Abandon();

        File.Delete(Segments[^1]);
        folder = OpenFolder("two");
        Assert.Equal([T], folder.Lost.Partitions.ToArray());
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-LEDGER-2")]
    [InlineData("first segment")]
    [InlineData("segment in the middle")]
    [InlineData("part of a batch in the middle")]
    public async Task After_a_power_failure_each_start_notices_a_hole_in_the_flushed_records(string loss)
    {
        await WriteAsync(stopCleanly: true);
        OpenFolder().Abandon();
        Lose(loss);

        for (var start = 0; start < 2; start++)
        {
            var folder = OpenFolder("two");
            Assert.False(folder.TailKept);
            Assert.Equal([T], folder.Lost.Partitions.ToArray());
            folder.Abandon();
        }
    }

    [Fact, Trait("Rule", "LOG-LEDGER-1")]
    public async Task A_power_failure_after_retention_is_not_reported_as_a_loss()
    {
        await WriteAsync(stopCleanly: true);
        var (disk, losePower) = DiskThatCanLosePower();
        var folder = LogFolder.Open(disk, Clock, _ => Small, "one", Logged);
        folder.Logs[T].RaiseStart(4);
        folder.Logs[T].UpdateLedger();
        folder.Abandon();
        Assert.Equal(3, Segments.Length);
        losePower();

        folder = OpenFolder("two");
        Assert.Empty(folder.Lost.Partitions);
        folder.Abandon();
    }

    [Fact, Trait("Rule", "LOG-LEDGER-1")]
    public void A_power_failure_after_a_lost_log_was_copied_again_is_not_reported_as_a_loss()
    {
        var (disk, losePower) = DiskThatCanLosePower();
        var folder = LogFolder.Open(disk, Clock, _ => Small, "one", Logged, assigned: [T]);
        var log = folder.Create(T, Small, isNew: false);
        Assert.True(log.IsIncomplete);
        log.IsIncomplete = false;
        log.UpdateLedger();
        folder.Abandon();
        losePower();

        folder = OpenFolder("two");
        Assert.Equal((false, 0), (folder.TailKept, folder.Lost.Partitions.Length));
        folder.Abandon();
    }

    [Theory, Trait("Rule", "LOG-LEDGER-2"), InlineData(false), InlineData(true)]
    public async Task Unflushed_segments_that_a_power_failure_has_emptied_are_not_reported_as_a_loss(bool startCrashes)
    {
        await WriteAsync(stopCleanly: true);
        var folder = OpenFolder();
        for (var offset = 10; offset < 14; offset += 2) AppendSegment(folder.Logs[T], offset);
        folder.Abandon();
        foreach (var segment in Segments[5..]) SetFileLength(segment, 0);
        if (startCrashes)
        {
            // The broker opens the log "t-0" first, and then fails at the log "u-0".
            Assert.Throws<IOException>(() => LogFolder.Open(Disk, Clock,
                topic => topic == "u" ? throw new IOException("the broker crashes") : Small, "two", Logged));
            Assert.Equal(6, Segments.Length);
        }

        folder = OpenFolder("two");
        Assert.Equal((10, 6), (folder.Logs[T].EndOffset, folder.Logs[T].SegmentCount));
        Assert.Empty(folder.Lost.Partitions);
        folder.Abandon();
    }

    [Fact, Trait("Rule", "REPL-ACK-4")]
    public void Records_of_a_killed_process_count_as_on_disk_only_after_a_flush()
    {
        var first = OpenFolder();
        var log = first.Create(T, Small);
        log.Append(Batches.Of(0, 0, 1, "flushed"));
        log.Flush();
        log.Append(Batches.Of(1, 0, 1, "in the page cache"));
        log.UpdateLedger();
        first.Abandon();
        var second = OpenFolder();
        log = second.Logs[T];
        Assert.Equal((2, true, false), (log.EndOffset, log.RecoveryPoint < log.EndOffset, log.IsIncomplete));
        log.Flush();
        Assert.Equal(2, log.RecoveryPoint);
        second.Abandon();
    }

    [Fact, Trait("Rule", "LOG-LEDGER-2")]
    public void Zeros_at_the_end_of_the_ledger_do_not_count_as_damage()
    {
        var first = OpenFolder();
        first.Create(T, Small);
        first.Abandon();
        SetFileLength(FullPath("log-ledger"), 1024);
        Assert.True(LogFolder.HasLedger(Disk));
        var second = OpenFolder();
        second.Create(U, Small);
        second.Abandon();
        Assert.Equal(1024, new FileInfo(FullPath("log-ledger")).Length);
        SetFileLength(FullPath("log-ledger"), 1000);
        Assert.False(LogFolder.HasLedger(Disk));
    }

    [Fact, Trait("Rule", "LOG-LEDGER-2")]
    public async Task Without_a_ledger_the_assignment_shows_which_logs_are_missing()
    {
        Assert.False(LogFolder.HasLedger(Disk));
        await WriteAsync(stopCleanly: true);
        Assert.True(LogFolder.HasLedger(Disk));
        File.Delete(FullPath("log-ledger"));        // like a folder from an earlier version
        Assert.False(LogFolder.HasLedger(Disk));
        var folder = OpenFolder(assigned: [T, U, new("v", 3)]);
        Assert.Equal([new PartitionId("v", 3)], folder.Lost.Partitions.ToArray());
        Assert.Equal(10, folder.Logs[T].EndOffset);
        folder.Abandon();
        folder = OpenFolder();
        Assert.Equal([new PartitionId("v", 3)], folder.Lost.Partitions.ToArray());
        Assert.False(folder.Create(new("v", 3), Small, isNew: true).IsIncomplete);
        folder.Abandon();
        folder = OpenFolder();
        Assert.Empty(folder.Lost.Partitions);
        folder.Abandon();
    }

    [Fact, Trait("Rule", "LOG-LEDGER-2")]
    public async Task A_missing_leader_epoch_checkpoint_is_rebuilt_from_the_log()
    {
        await WriteAsync(stopCleanly: true);
        var before = OpenFolder();
        var epochs = before.Logs[T].Epochs.Entries;
        Assert.NotEmpty(epochs);
        await before.CloseAsync();
        File.Delete(FullPath("t-0/leader-epoch-checkpoint"));
        var after = OpenFolder();
        Assert.Equal(epochs.ToArray(), after.Logs[T].Epochs.Entries.ToArray());
        await after.CloseAsync();
    }
}
