using Reference.Broker.Storage;
using Reference.Replication;

namespace Reference.Integration.Storage;

/// <summary>Tests a log of five segments, with two batches each, whose third has lost its end.</summary>
[Trait("Rule", "LOG-RECOVER-1")]
public sealed class TornSegments : LogOnDisk
{
    private const string Before = "one boot", After = "another boot";

    private static readonly PartitionId T = new("t", 0);
    private static readonly int BatchBytes = BatchAt(0).Length;

    /// <summary>How many bytes the segment keeps, and how many zeros follow them.</summary>
    public static TheoryData<int, int> Tears => new()
    {
        { 0, 0 }, { 30, 0 }, { BatchBytes, 0 }, { BatchBytes + 100, 0 }, { BatchBytes + 100, BatchBytes - 100 },
    };

    [Theory, MemberData(nameof(Tears))]
    public void After_a_power_failure_the_log_is_truncated_at_its_first_torn_unflushed_batch(int kept, int zeros)
    {
        Write(flushedBatches: 4);
        Tear(kept, zeros);
        var end = 4 + kept / BatchBytes;

        for (var start = 0; start < 2; start++)
        {
            var folder = OpenFolder(After);
            var log = folder.Logs[T];
            Assert.Equal((false, 0, end), (folder.TailKept, folder.Lost.Partitions.Length, log.EndOffset));
            log.Append(BatchAt(end++));
            log.UpdateLedger();
            Assert.Equal(Enumerable.Range(0, end).SelectMany(BatchAt), ReadAll(log, 0));
            folder.Abandon();
        }
        Assert.DoesNotContain(Logged, line => line.Contains("No interrupted write"));
    }

    [Theory, InlineData(Before, 4), InlineData(After, 10)]
    public void Recovery_reports_a_corrupt_flushed_segment_and_keeps_the_later_ones(string boot, int flushed)
    {
        Write(flushed);
        Tear(BatchBytes + 100, zeros: 0);

        var folder = OpenFolder(boot);

        Assert.Equal((T, 10), (Assert.Single(folder.Lost.Partitions), folder.Logs[T].EndOffset));
        folder.Abandon();
    }

    [Fact]
    public void Recovery_keeps_the_segments_after_an_offset_gap_that_was_always_there()
    {
        var folder = OpenFolder(Before);
        var log = folder.Create(T, Small);
        foreach (var offset in (int[])[0, 1, 7, 8]) log.Append(BatchAt(offset));
        folder.Abandon();

        folder = OpenFolder(After);

        Assert.Equal(9, folder.Logs[T].EndOffset);
        folder.Abandon();
    }

    [Fact]
    public void An_unflushed_segment_stays_deleted_so_that_it_cannot_come_back_torn()
    {
        var flushedWithout = false;
        var disk = new FaultyDisk(Disk) { BeforeFolderFlush = () => flushedWithout = !File.Exists(PathOf(0)) };
        using var log = PartitionLog.Open(disk, Clock, "t-0", Small, false, 0, 0, Logged);
        for (var offset = 0; offset < 4; offset++) log.Append(BatchAt(offset));

        log.RaiseStart(2);

        Assert.True(flushedWithout);
    }

    private static byte[] BatchAt(int offset) =>
        Batches.Of(offset, 0, 1000 + offset, new string('x', Small.SegmentBytes * 2 / 5));

    private LogFolder OpenFolder(string bootId) => LogFolder.Open(Disk, Clock, _ => Small, bootId, Logged);

    private string PathOf(long baseOffset) => FullPath($"t-0/{baseOffset:D20}.log");

    /// <summary>Only the ledger learns of the flush, and no checkpoint.</summary>
    private void Write(int flushedBatches)
    {
        var folder = OpenFolder(Before);
        var log = folder.Create(T, Small);
        log.Epochs.Assign(0, 0);
        for (var offset = 0; offset < 10; offset++)
        {
            log.Append(BatchAt(offset));
            if (offset + 1 == flushedBatches) log.Flush();
            log.UpdateLedger();
        }
        Assert.Equal(5, log.SegmentCount);
        folder.Abandon();
    }

    private void Tear(int kept, int zeros) =>
        File.WriteAllBytes(PathOf(4), [.. File.ReadAllBytes(PathOf(4))[..kept], .. new byte[zeros]]);
}
