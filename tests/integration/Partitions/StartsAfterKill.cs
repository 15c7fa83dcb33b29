using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Protocol;
using static Reference.Integration.Partitions.ReplicationTests;

namespace Reference.Integration.Partitions;

public sealed class StartsAfterKill
{
    private const int Records = 512, RecordBytes = 64 << 10, BytesPerRead = 256 << 10;
    private static readonly PartitionId T0 = new("t", 0);

    private int _reads;

    [Fact, Trait("Rule", "LOG-RECOVER-8"), Trait("Rule", "LOG-TXN-1")]
    public async Task A_start_after_a_kill_reads_only_the_end_of_a_flushed_log_and_keeps_its_indexes()
    {
        await using var all = new BrokersOnLoopback
        {
            Adjust = settings => settings with { HighWatermarkCheckpointIntervalMs = 20 },
            BeforeUseOfFirstFolder = (verb, path) =>
            {
                if (verb == "read" && path.EndsWith(".log", StringComparison.Ordinal))
                    Interlocked.Increment(ref _reads);
            },
        };
        all.Start(1);
        await all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        using var leader = await all.Connect(1);
        for (var i = 0; i < Records; i++)
        {
            var batch = Batches.Of(0, -1, 1000 + i, new string('x', RecordBytes));
            Assert.Equal(ErrorCode.None, (await Produce(leader, Request(T0, acks: -1, batch))).Error);
        }
        var disk = FileDisk.At(all.FolderOf(1));
        await BrokersOnLoopback.Until(() =>
            OffsetCheckpoint.Read(disk, OffsetCheckpoint.HighWatermark).GetValueOrDefault(T0) == Records);
        var before = all.Brokers[1].LogOf(T0);
        await all.StopAsync(1, cleanly: false);
        var indexes = Indexes();
        _reads = 0;

        var after = all.Start(1).LogOf(T0);

        Assert.InRange(_reads, 1, Records * RecordBytes / BytesPerRead / 4);
        Assert.Equal(before.Shapes.Select(s => (s.EndOffset, s.Bytes)),
            after.Shapes.Select(s => (s.EndOffset, s.Bytes)));
        Assert.Equal(indexes, Indexes());

        byte[][] Indexes() =>
            [.. Directory.GetFiles(Path.Combine(all.FolderOf(1), "t-0"), "*index").Order().Select(File.ReadAllBytes)];
    }
}
