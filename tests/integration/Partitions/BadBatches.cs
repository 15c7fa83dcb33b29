using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Tests that a leader refuses invalid batches of records. An invalid batch that is already in the log must
/// not stop the broker.</summary>
public class BadBatches
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    public static TheoryData<Compression> Codecs => [.. Enum.GetValues<Compression>()];

    public static TheoryData<Compression> RealCodecs => [.. Enum.GetValues<Compression>()[1..]];

    private static async Task<(BrokersOnLoopback All, KafkaConnection Leader)> StartLeader(
        params (string, string)[] topic)
    {
        var all = new BrokersOnLoopback
        {
            Adjust = s => s with { MinInsyncReplicas = 1, LogCleanerBackoffMs = 20, LogRetentionCheckIntervalMs = 20 },
        };
        foreach (var (name, value) in topic) all.TopicOverrides[name] = value;
        all.Start(1);
        await all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        return (all, await all.Connect(1));
    }

    private static Task<ProducePartitionResult> Produce(KafkaConnection leader, byte[] batch) =>
        ReplicationTests.Produce(leader, ReplicationTests.Request(T0, -1, batch)).WaitAsync(Limit);

    private static async Task<(long Offset, long Timestamp)> OffsetAt(KafkaConnection leader, long timestamp)
    {
        var asked = new ListOffsetsTopic { Name = "t", Partitions = [new() { Timestamp = timestamp }] };
        using var response =
            await leader.Send(Apis.ListOffsets, new ListOffsetsRequest { Topics = [asked] }).WaitAsync(Limit);
        var found = response.Topics[0].Partitions[0];
        return (found.Offset, found.Timestamp);
    }

    [Theory, MemberData(nameof(RealCodecs)), Trait("Rule", "LOG-BATCH-2")]
    public async Task A_batch_that_cannot_be_decompressed_is_refused(Compression codec)
    {
        var (all, leader) = await StartLeader();
        await using var _ = all;
        using var __ = leader;
        var good =
            Batches.Compress(codec, Batches.Record(0, 0, "k", new byte[500]), Batches.Record(1, 0, "k", new byte[500]));
        foreach (var bytes in (byte[][])[[], [1, 2, 3, 4, 5], good[..(good.Length / 2)]])
        {
            var refused = await Produce(leader, Batches.Of(0, -1, 1000, 1000, 2, codec, bytes));
            Assert.Equal(ErrorCode.InvalidRecord, refused.Error);
            Assert.NotNull(refused.ErrorMessage);
        }
        Assert.Equal(0, (await Produce(leader, Batches.Of(0, -1, 1000, 1000, 2, codec, good))).BaseOffset);
    }

    [Theory, MemberData(nameof(Codecs)), Trait("Rule", "LOG-BATCH-2")]
    public async Task The_leader_checks_each_record_even_in_a_compressed_batch(Compression codec)
    {
        var (all, leader) = await StartLeader(("cleanup.policy", "compact"));
        await using var _ = all;
        using var __ = leader;
        var value = new byte[200_000];
        var (first, second) = (Batches.Record(0, 0, "a", value), Batches.Record(1, 0, "b", value));
        await AssertRefused("fewer records than the batch says", first);
        await AssertRefused("more records than the batch says", first, second, Batches.Record(2, 0, "c", value));
        await AssertRefused("a gap between offsets", first, Batches.Record(2, 0, "b", value));
        await AssertRefused("the same offset twice", first, Batches.Record(0, 0, "b", value));
        await AssertRefused("a length that is too large", first, Batches.Record(1, 0, "b", value, lengthError: 1));
        await AssertRefused("a length that is too small", Batches.Record(0, 0, "a", value, lengthError: -1), second);
        await AssertRefused("bytes behind the last record", first, second, [0]);
        await AssertRefused("no key, on a compacted topic", first, Batches.Record(1, 0, null, value));
        Assert.Equal(0, (await Produce(leader, Batch(first, second))).BaseOffset);

        byte[] Batch(params byte[][] records) =>
            Batches.Of(0, -1, 1000, 1000, 2, codec, Batches.Compress(codec, records));

        async Task AssertRefused(string text, params byte[][] records)
        {
            var refused = await Produce(leader, Batch(records));
            Assert.True(refused.Error == ErrorCode.InvalidRecord, $"{text}: {refused.Error}");
            Assert.NotNull(refused.ErrorMessage);
        }
    }

    [Theory, Trait("Rule", "LOG-BATCH-3")]
    [InlineData(Compression.Gzip)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    [Trait("Tier", "Full")]
    public async Task A_small_batch_that_expands_to_more_than_64_MiB_is_refused(Compression codec)
    {
        var (all, leader) = await StartLeader();
        await using var _ = all;
        using var __ = leader;
        var records = Batches.Compress(codec, Batches.Record(0, 0, "k", new byte[64 * 1024 * 1024]));
        Assert.InRange(records.Length, 1, 1_000_000);
        Assert.Equal(ErrorCode.MessageTooLarge,
            (await Produce(leader, Batches.Of(0, -1, 1000, 1000, 1, codec, records))).Error);
    }

    [Fact, Trait("Rule", "LOG-BATCH-3")]
    public async Task A_snappy_block_that_claims_2_GiB_causes_no_large_allocation()
    {
        var (all, leader) = await StartLeader();
        await using var _ = all;
        using var __ = leader;
        var claims = Batches.Of(0, -1, 1000, 1000, 1, Compression.Snappy, [0xFF, 0xFF, 0xFF, 0xFF, 0x07, 0, 1]);
        var before = GC.GetTotalAllocatedBytes();
        Assert.Equal(ErrorCode.InvalidRecord, (await Produce(leader, claims)).Error);
        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, 500_000_000);
    }

    /// <summary>The leader must compute a batch's maximum timestamp, because some producers, such as the Go client
    /// Sarama, set this field to −1.</summary>
    [Theory, MemberData(nameof(Codecs)), Trait("Rule", "LOG-BATCH-4")]
    public async Task The_leader_computes_a_missing_greatest_timestamp(Compression codec)
    {
        var (all, leader) = await StartLeader(("retention.ms", "-1"));
        await using var _ = all;
        using var __ = leader;
        var old = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        byte[][] records =
            [Batches.Record(0, 0, null, [1]), Batches.Record(1, 20, null, [2]), Batches.Record(2, 10, null, [3])];
        var batch = Batches.Of(0, -1, old, -1, records.Length, codec, Batches.Compress(codec, records));
        Assert.Equal(ErrorCode.None, (await Produce(leader, batch)).Error);
        Assert.Equal((0, old), await OffsetAt(leader, old - 5));
        Assert.Equal((1, old + 20), await OffsetAt(leader, old + 15));
        Assert.Equal((-1, -1), await OffsetAt(leader, old + 21));
    }

    [Fact, Trait("Rule", "LOG-RETAIN-1")]
    public async Task Records_without_timestamps_are_as_old_as_their_file()
    {
        var (all, leader) = await StartLeader(("retention.ms", "60000"));
        await using var _ = all;
        using var __ = leader;
        var batch = Batches.Of(0, -1, -1, -1, 1, Compression.None, Batches.Record(0, 0, null, [1]));
        for (var i = 0; i < 3; i++) Assert.Equal(i, (await Produce(leader, batch)).BaseOffset);
        await all.StopAsync(1, cleanly: true);      // A running broker remembers the time.
        File.SetLastWriteTimeUtc(Path.Combine(all.FolderOf(1), FirstSegment), DateTime.UtcNow.AddHours(-1));
        all.Start(1);
        await all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: [1]);
        await BrokersOnLoopback.Until(() => all.Brokers[1].LogOf(T0).StartOffset == 3);
    }

    [Theory, MemberData(nameof(RealCodecs)), Trait("Rule", "LOG-READ-3")]
    public async Task A_bad_batch_in_the_log_does_not_stop_the_broker(Compression codec)
    {
        var (all, leader) = await StartLeader(
            ("cleanup.policy", "compact"), ("segment.bytes", "400"), ("min.cleanable.dirty.ratio", "0.01"));
        await using var _ = all;
        leader.Dispose();
        await all.StopAsync(1, cleanly: true);
        WriteLogWith(all.FolderOf(1), Batches.Of(1, 0, 2000, 2000, 1, codec, [1, 2, 3, 4, 5, 6, 7, 8, 9]));

        var broker = all.Start(1);
        await all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: [1]);
        using var again = await all.Connect(1);
        Assert.Equal((2, 3002), await OffsetAt(again, 1500));
        await BrokersOnLoopback.Until(() => LinesWith("compacted up to").Any());
        Assert.False(broker.Partitions.Completion.IsCompleted);
        Assert.Equal(60, (await Produce(again, Keyed(0, "a", 4000))).BaseOffset);
        Assert.Contains(FirstSegment, Assert.Single(LinesWith("at offset 1 ")), StringComparison.Ordinal);

        IEnumerable<string> LinesWith(string text) =>
            broker.Logged.ToArray().Where(line => line.Contains(text, StringComparison.Ordinal));
    }

    private const string FirstSegment = "t-0/00000000000000000000.log";

    /// <summary>Writes a partition log with 60 records, and puts the given invalid batch at offset 1.</summary>
    private static void WriteLogWith(string folder, byte[] bad)
    {
        using var disk = new FileDisk(folder);
        var settings = new LogSettings { SegmentBytes = 400 };
        using var log =
            PartitionLog.Open(disk, SystemClock.Instance, "t-0", settings, true, 0, 0, new LogOnDisk.LineLogger());
        log.Append(Keyed(0, "a", 1000));
        log.Append(bad);
        log.Append(Keyed(2, "b", 3002));
        for (var offset = 3; offset < 60; offset++) log.Append(Keyed(offset, "a", 3000 + offset));
        log.Flush();
        log.Seal();
    }

    private static byte[] Keyed(long offset, string key, long timestamp) =>
        Batches.Of(offset, 0, timestamp, timestamp, 1, Compression.None, Batches.Record(0, 0, key, [1, 2, 3]));
}
