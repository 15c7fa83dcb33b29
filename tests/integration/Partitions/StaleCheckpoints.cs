using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Integration.Partitions;

/// <summary>When a log gets shorter, new records reuse its offsets. These tests check that a restarted broker doesn't
/// apply an old checkpoint to the new records.</summary>
public sealed class StaleCheckpoints : IAsyncLifetime
{
    private static readonly PartitionId T0 = new("t", 0);

    private BrokersOnLoopback All { get; } = new() { TopicOverrides = { ["flush.messages"] = "1000" } };

    /// <summary>Broker 1 commits three records and deletes the first two. Then it shuts down.</summary>
    public async ValueTask InitializeAsync()
    {
        All.Start(1);
        await Lead(broker: 1, epoch: 0, isr: [1], "a", "b", "c");
        var partitions = All.Brokers[1].Partitions;
        await partitions.Do(() => partitions.Find(T0)!.MoveStart(2));
        await All.StopAsync(1, cleanly: true);
    }

    public async ValueTask DisposeAsync() => await All.DisposeAsync();

    [Theory, InlineData(1), InlineData(2), Trait("Rule", "LOG-RECOVER-5")]
    public async Task A_record_that_replaces_a_lost_record_is_not_committed_by_a_restart(int kept)
    {
        using (var segment = File.OpenWrite(Path.Combine(All.FolderOf(1), "t-0", "00000000000000000000.log")))
            segment.SetLength(kept * Batches.Of(0, 0, 1, "a").Length);
        File.Delete(Path.Combine(All.FolderOf(1), ".kafka_cleanshutdown"));
        All.Start(1);
        await Lead(broker: 1, epoch: 1, isr: [1]);

        await AssertNextRecordStaysUncommitted(offset: kept);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-3")]
    public async Task A_follower_lowers_its_checkpoints_before_it_copies_other_records()
    {
        All.Start(2);
        await Lead(broker: 2, epoch: 1, isr: [2], "x");
        var slowDisk = new TaskCompletionSource();
        All.BackgroundFlushesWaitFor = slowDisk.Task;
        All.Start(1);

        await All.SetLeader(T0, leader: 2, epoch: 2, isr: [2], replicas: [1, 2]);
        await BrokersOnLoopback.Until(() => All.Brokers[1].LogOf(T0).EndOffset == 1);
        var stored = (
            Stored(OffsetCheckpoint.HighWatermark),
            Stored(OffsetCheckpoint.LogStart),
            Stored(OffsetCheckpoint.RecoveryPoint));
        slowDisk.SetResult();

        Assert.Equal((0, 0, 0), stored);
    }

    [Fact, Trait("Rule", "LOG-RECOVER-5")]
    public async Task A_new_log_does_not_inherit_the_checkpoints_of_a_lost_log()
    {
        Directory.Delete(Path.Combine(All.FolderOf(1), "t-0"), recursive: true);
        All.Start(1);
        await Lead(broker: 1, epoch: 1, isr: [1]);

        await AssertNextRecordStaysUncommitted(offset: 0);
    }

    /// <summary>Broker 1 appends a record that its follower never fetches, and then crashes. After a restart, the
    /// broker must treat the record as neither committed nor flushed.</summary>
    private async Task AssertNextRecordStaysUncommitted(long offset)
    {
        await Lead(broker: 1, epoch: 2, isr: [1, 2], "x");
        await All.StopAsync(1, cleanly: false);

        var replica = All.Start(1).ReplicaOf(T0);
        Assert.Equal((offset, offset + 1), (replica.Log.Start, replica.Log.End));
        Assert.Equal((offset, offset), (replica.HighWatermark, replica.Log.Flushed));
        Assert.All(ReplicaInvariants.OfState, rule => Assert.True(rule.Holds(replica)));
    }

    private async Task Lead(int broker, int epoch, int[] isr, params string[] values)
    {
        await All.SetLeader(T0, broker, epoch, isr, replicas: isr);
        using var leader = await All.Connect(broker);
        foreach (var value in values) await ReplicationTests.Produce(leader, ReplicationTests.Batch(T0, 1, value));
    }

    private long Stored(string checkpoint)
    {
        using var disk = new FileDisk(All.FolderOf(1));
        return OffsetCheckpoint.Read(disk, checkpoint).GetValueOrDefault(T0);
    }
}
