using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Protocol;
using static Reference.Integration.Partitions.BrokersOnLoopback;

namespace Reference.Integration.Partitions;

/// <summary>Tests retention where a broker's clock or a producer's timestamps are wrong.</summary>
public sealed class WrongDates : IAsyncDisposable
{
    private const long DayMs = 86_400_000;

    private static readonly PartitionId T0 = new("t", 0);
    private static readonly int[] Replicas = [1, 2, 3];

    private readonly BrokersOnLoopback _all = new() { TopicOverrides = { ["segment.bytes"] = "100" } };
    private readonly Dictionary<int, ShiftedClock> _clocks = Replicas.ToDictionary(id => id, _ => new ShiftedClock());

    private static long NowMs => SystemClock.Instance.WallMs;

    public ValueTask DisposeAsync() => _all.DisposeAsync();

    [Fact, Trait("Rule", "LOG-RETAIN-5")]
    public async Task Retention_deletes_nothing_until_a_second_broker_has_reached_the_date()
    {
        await Start(Replicas);
        await Write(NowMs);
        _clocks[1].AheadMs = 30 * DayMs;
        Assert.Equal(0, await StartAfterRetention(1));

        _clocks[2].AheadMs = 30 * DayMs;
        await Write(NowMs);
        await Write(NowMs);

        Assert.Equal(1, await StartAfterRetention(1));
    }

    [Fact, Trait("Rule", "LOG-RETAIN-5")]
    public async Task A_leader_that_has_heard_no_other_clock_deletes_nothing_by_age()
    {
        _all.TopicOverrides["min.insync.replicas"] = "1";
        await Start(1);
        await Write(NowMs);

        _clocks[1].AheadMs = 30 * DayMs;

        Assert.Equal(0, await StartAfterRetention(1));
    }

    [Theory, InlineData(0.001), InlineData(1000.0), Trait("Rule", "LOG-RETAIN-4")]
    public async Task A_record_stays_for_the_retention_time_after_its_append_whatever_its_timestamp(double unit)
    {
        _all.TopicOverrides["message.timestamp.after.max.ms"] = $"{long.MaxValue}";
        _all.OwnClocks[1] = _clocks[1];
        _all.Start(1);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        await Write((long)(NowMs * unit));

        _clocks[1].AheadMs = 6 * DayMs;
        Assert.Equal(0, await StartAfterRetention(1));
        _clocks[1].AheadMs = 8 * DayMs;
        Assert.Equal(1, await StartAfterRetention(1));
    }

    [Fact, Trait("Rule", "LOG-RETAIN-4")]
    public async Task A_file_from_the_future_ages_from_the_first_check()
    {
        _all.Start(1);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        await Write(NowMs);
        await _all.StopAsync(1, cleanly: true);
        File.SetLastWriteTimeUtc($"{_all.FolderOf(1)}/t-0/{0:D20}.log", DateTime.UtcNow.AddYears(1));
        _all.OwnClocks[1] = _clocks[1];
        _all.Start(1);
        await _all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: [1]);
        await Until(() => _all.Brokers[1].ReplicaOf(T0).HighWatermark == 1);
        Assert.Equal(0, await StartAfterRetention(1));

        _clocks[1].PassedMs = 8 * DayMs;

        Assert.Equal(1, await StartAfterRetention(1));
    }

    [Fact, Trait("Rule", "LOG-RETAIN-4")]
    public async Task A_date_that_is_behind_for_a_while_ages_no_segment()
    {
        _all.OwnClocks[1] = _clocks[1];
        _all.Start(1);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        await Write(0);

        foreach (var days in (int[])[-30, -1, 0])
        {
            _clocks[1].AheadMs = days * DayMs;
            Assert.Equal(0, await StartAfterRetention(1));
        }
    }

    [Theory, InlineData(0, 0), InlineData(30, 1), Trait("Rule", "LOG-RETAIN-5")]
    public async Task A_follower_with_a_full_disk_deletes_only_what_is_old_by_its_leader_s_date(int days, long start)
    {
        await Start(1, 2);
        await Write(NowMs);
        await Until(() => _all.Brokers[2].ReplicaOf(T0).HighWatermark == 1);
        await _all.StopAsync(2, cleanly: true);
        (_clocks[1].AheadMs, _clocks[2].AheadMs) = (days * DayMs, 30 * DayMs);
        _all.FullDisks.Add(2);
        var full = _all.Start(2);
        await _all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], Replicas);

        Assert.InRange(await StartAfterRetention(2), 0, start);
        await Until(() => full.Partitions.Clocks.AheadMs is not null);

        Assert.Equal(start, await StartAfterRetention(2));
    }

    [Fact, Trait("Rule", "LOG-RETAIN-5")]
    public async Task A_restarted_leader_learns_the_date_from_a_follower_with_a_full_disk()
    {
        _all.FullDisks.UnionWith([1, 2]);
        _all.Start(1);
        _all.Start(2);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], Replicas);
        await Until(() => KnowsDate(2));
        await _all.StopAsync(1, cleanly: true);

        _all.Start(1);
        await _all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], Replicas);

        await Until(() => KnowsDate(1));

        bool KnowsDate(int broker)
        {
            _ = _all.Brokers[2].Partitions.ApplyRetentionAsync();
            return _all.Brokers[broker].Partitions.Clocks.AheadMs is not null;
        }
    }

    [Fact]
    public async Task A_timestamp_over_an_hour_ahead_is_refused_by_default()
    {
        await Start(Replicas);

        await Write(NowMs + 1_800_000);
        await Write(NowMs + DayMs, ErrorCode.InvalidTimestamp);
    }

    [Fact, Trait("Rule", "LOG-RETAIN-4")]
    public async Task A_new_replica_gets_the_age_of_the_segments_that_it_copies()
    {
        var appended = DateTimeOffset.FromUnixTimeMilliseconds(NowMs - 6 * DayMs);
        await Start(1, 2);
        await Write(0);
        await Write(0);
        await _all.StopAsync(1, cleanly: true);
        File.SetLastWriteTimeUtc($"{_all.FolderOf(1)}/t-0/{0:D20}.log", appended.UtcDateTime);

        _all.Start(1);
        _all.Start(3);
        await _all.SetLeader(T0, leader: 1, epoch: 1, isr: [1, 2], Replicas);

        await Until(() => _all.Brokers[3].LogOf(T0).EndOffset == 2);
        Assert.Equal(appended.ToUnixTimeMilliseconds(), _all.Brokers[3].LogOf(T0).Shapes[0].AppendedMs);
    }

    private async Task Start(params int[] running)
    {
        foreach (var id in running)
        {
            _all.OwnClocks[id] = _clocks[id];
            _all.Start(id);
        }
        await _all.SetLeader(T0, leader: 1, epoch: 0, running, Replicas);
    }

    private async Task Write(long timestamp, ErrorCode expected = ErrorCode.None)
    {
        var request = ReplicationTests.Request(T0, -1, Batches.Of(0, -1, timestamp, "value"));
        var response = await _all.Brokers[1].Partitions.Produce(request, default);
        Assert.Equal(expected, response.Topics[0].Partitions[0].Error);
    }

    private async Task<long> StartAfterRetention(int broker)
    {
        await _all.Brokers[broker].Partitions.ApplyRetentionAsync();
        return _all.Brokers[broker].LogOf(T0).StartOffset;
    }

    private sealed class ShiftedClock : IClock
    {
        public long AheadMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public long PassedMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public long NowMs => SystemClock.Instance.NowMs + PassedMs;

        public long NowUs => SystemClock.Instance.NowUs + PassedMs * 1000;

        public long WallMs => SystemClock.Instance.WallMs + AheadMs + PassedMs;

        public Task Delay(long ms, CancellationToken cancellation) => SystemClock.Instance.Delay(ms, cancellation);
    }
}
