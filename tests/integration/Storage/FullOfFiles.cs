using Reference.Broker.Storage;

namespace Reference.Integration.Storage;

/// <summary>Tests how a partition log behaves when its process has almost no file descriptors left.</summary>
public sealed class FullOfFiles : LogOnDisk
{
    [Fact, Trait("Rule", "LIMIT-ACCEPT-3")]
    public void A_log_stays_in_its_last_segment_when_few_descriptors_are_left()
    {
        var disk = new FaultyDisk(Disk) { HasRoomForFiles = false };
        using var log = PartitionLog.Open(disk, Clock, "t-0", Small, stoppedCleanly: true, 0, 0, Logged);
        for (var i = 0; i < 100; i++) log.Append(Batches.Of(i, 0, 1000, "a value"));
        Assert.Equal(1, log.SegmentCount);
        disk.HasRoomForFiles = true;
        log.Append(Batches.Of(100, 0, 1000, "a value"));
        Assert.Equal(2, log.SegmentCount);
        Assert.Equal(Enumerable.Range(0, 101).SelectMany(i => Batches.Of(i, 0, 1000, "a value")), ReadAll(log, 0));
    }
}
