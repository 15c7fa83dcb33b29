using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Partitions.ReplicationTests;

namespace Reference.Integration.Partitions;

/// <summary>Tests that what a broker confirms is on its disk, unless an operator has asked for less.</summary>
public sealed class FlushedAnswers : IAsyncDisposable
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly int[] All = [1, 2, 3];

    private readonly StoppableClock _clock = new();
    private readonly BrokersOnLoopback _all;
    private KafkaConnection? _leader;

    public FlushedAnswers() => _all = new() { Clock = _clock };

    public async ValueTask DisposeAsync()
    {
        _leader?.Dispose();
        await _all.DisposeAsync();
    }

    [Theory, Trait("Rule", "REPL-ACK-4"), Trait("Rule", "LOG-FLUSH-1")]
    [InlineData(null, null, 100), InlineData("flush.messages", "1", 100)]
    [InlineData("flush.messages", "1000", 0), InlineData("flush.ms", "3600000", 0)]
    public async Task Acknowledged_records_are_on_every_disk_unless_flush_messages_or_flush_ms_is_set(
        string? key, string? value, int flushed)
    {
        if (key is not null) _all.TopicOverrides[key] = value!;
        await StartAsync();

        await WriteAsync(100);

        Assert.All(_all.Brokers.Values, broker => Assert.Equal(flushed, broker.LogOf(T0).RecoveryPoint));
    }

    [Fact, Trait("Rule", "REPL-ACK-4")]
    public async Task The_high_watermark_waits_for_the_disks()
    {
        var slowDisks = new TaskCompletionSource();
        _all.BackgroundFlushesWaitFor = slowDisks.Task;
        await StartAsync();

        var writing = WriteAsync(1);
        await BrokersOnLoopback.Until(() => _all.Brokers.Values.All(broker => broker.LogOf(T0).EndOffset == 1));
        var (highWatermark, wasAnswered) = (_all.Brokers[1].ReplicaOf(T0).HighWatermark, writing.IsCompleted);
        slowDisks.SetResult();
        await writing;

        Assert.Equal((0, false), (highWatermark, wasAnswered));
    }

    [Fact, Trait("Rule", "REPL-ACK-5")]
    public async Task With_acks_1_a_timeout_of_0_leaves_time_for_the_flush()
    {
        await StartAsync();
        for (var i = 0; i < 20; i++)
        {
            var request = Batch(T0, acks: 1, "v");
            request.TimeoutMs = 0;
            Assert.Equal(ErrorCode.None, (await Produce(_leader!, request)).Error);
        }
    }

    [Fact, Trait("Rule", "REPL-READ-4")]
    public async Task DeleteRecords_is_answered_once_the_new_start_is_on_every_disk()
    {
        await StartAsync();
        await WriteAsync(20);
        for (var start = 1; start <= 20; start++)
        {
            var response = await _leader!.Send(Apis.DeleteRecords, new DeleteRecordsRequest
            {
                TimeoutMs = 60_000,
                Topics = [new() { Name = T0.Topic, Partitions = [new() { Offset = start }] }],
            });

            Assert.Equal(start, response.Topics[0].Partitions[0].LowWatermark);
            foreach (var disk in All.Select(id => FileDisk.At(_all.FolderOf(id))))
                foreach (var file in (string[])[OffsetCheckpoint.LogStart, OffsetCheckpoint.LogStartCopy])
                    Assert.Equal(start, OffsetCheckpoint.Read(disk, file).GetValueOrDefault(T0));
        }
    }

    [Fact, Trait("Rule", "REPL-FETCH-8")]
    public async Task Beside_an_idle_partition_a_follower_acknowledges_its_flush_without_any_timer()
    {
        var idle = new PartitionId("t", 1);
        await StartAsync();
        await _all.SetLeader(idle, leader: 1, epoch: 0, isr: All, replicas: All);
        await Produce(_leader!, Batch(idle, acks: -1, "v"));
        await WriteAsync(1);

        _clock.Stop();
        await WriteAsync(50).WaitAsync(TimeSpan.FromSeconds(60));

        Assert.All(_all.Brokers.Values, broker => Assert.Equal(51, broker.LogOf(T0).RecoveryPoint));
    }

    private async Task StartAsync()
    {
        foreach (var id in All) _all.Start(id);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: All, replicas: All);
        _leader = await _all.Connect(1);
    }

    private async Task WriteAsync(int records)
    {
        for (var i = 0; i < records; i++)
            Assert.Equal(ErrorCode.None, (await Produce(_leader!, Batch(T0, acks: -1, $"{i}"))).Error);
    }

    private sealed class StoppableClock : IClock
    {
        private long _stoppedUs = long.MaxValue;

        public long NowUs => Math.Min(SystemClock.Instance.NowUs, Volatile.Read(ref _stoppedUs));

        public long NowMs => NowUs / 1000;

        public long WallMs => SystemClock.Instance.WallMs;

        public void Stop() => Volatile.Write(ref _stoppedUs, NowUs);

        public async Task Delay(long ms, CancellationToken cancellation)
        {
            await SystemClock.Instance.Delay(ms, cancellation);
            if (Volatile.Read(ref _stoppedUs) != long.MaxValue) await Task.Delay(Timeout.Infinite, cancellation);
        }
    }
}
