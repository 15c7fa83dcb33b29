using Reference.Broker.Storage;

namespace Reference.Integration.Storage;

[Trait("Rule", "LOG-RECOVER-9")]
public sealed class SegmentRemovalTests : LogOnDisk
{
    private const int Segments = 50;

    [Theory, InlineData(true), InlineData(false)]
    public void Retention_and_truncation_of_many_segments_need_few_flushes(bool isRetention)
    {
        var disk = new FaultyDisk(Disk);
        using var log = Filled(disk);
        var flushes = 0;
        disk.BeforeFolderFlush = () => flushes++;

        Remove(log, isRetention);

        Assert.Equal(1, log.SegmentCount);
        Assert.InRange(flushes, 1, 4);
        Assert.DoesNotContain(Disk.List("t-0"), SegmentRemoval.IsIntent);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_start_finishes_a_removal_that_has_reached_the_disk_out_of_order(bool isRetention)
    {
        var middle = Segment.PathOf("t-0", Segments / 2, Segment.LogSuffix);
        var disk = new FaultyDisk(Disk)
        {
            BeforeUse = (verb, path) =>
            {
                if (verb == "delete" && path.EndsWith(Segment.LogSuffix)) throw new IOException("the power fails");
            },
        };
        using (var log = Filled(disk)) Assert.Throws<IOException>(() => Remove(log, isRetention));
        Disk.Delete(middle);

        using var opened = Open(stoppedCleanly: false);

        Assert.Equal((1, false), (opened.SegmentCount, opened.HasLostData));
        Assert.Equal(isRetention ? (Segments - 1, Segments) : (0, 1), (opened.StartOffset, opened.EndOffset));
    }

    private static void Remove(PartitionLog log, bool isRetention)
    {
        if (isRetention) log.RaiseStart(Segments - 1);
        else log.TruncateTo(1);
    }

    private PartitionLog Filled(FaultyDisk disk)
    {
        var log = PartitionLog.Open(disk, Clock, "t-0", new() { SegmentBytes = 100 }, true, 0, 0, Logged);
        for (var offset = 0; offset < Segments; offset++) log.Append(Batches.Of(offset, 0, 1000, "value"));
        log.Flush();
        return log;
    }
}
