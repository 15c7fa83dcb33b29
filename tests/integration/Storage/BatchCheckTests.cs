using System.Buffers.Binary;
using System.Text;
using CsCheck;
using K4os.Compression.LZ4.Streams;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

public class BatchCheckTests
{
    private const long NowMs = 1_700_000_000_000;
    private static readonly byte[] Good = Batches.Of(0, -1, NowMs, "one", "two", "three");
    private static readonly LogSettings Topic = new() { MaxMessageBytes = 10_000 };

    private static BatchFault Check(byte[] batch, LogSettings? topic = null) =>
        BatchCheck.Validate(batch, topic ?? Topic, NowMs).Fault;

    [Fact]
    public void Crc32c_returns_the_published_checksums()
    {
        Assert.Equal(0xE3069283u, Crc32C.Of("123456789"u8));
        Assert.Equal(0x8A9136AAu, Crc32C.Of(new byte[32]));
        Assert.Equal(0u, Crc32C.Of([]));
    }

    [Fact]
    public void All_ways_to_compute_Crc32c_have_the_same_result() =>
        Gen.Select(Gen.Byte.Array[0, 5000], Gen.Double[0, 1]).Sample((bytes, share) =>
        {
            var cut = (int)(bytes.Length * share);
            var whole = Crc32C.Of(bytes);
            return whole == ~bytes.Aggregate(uint.MaxValue, System.Numerics.BitOperations.Crc32C)
                && whole == Crc32C.Of(Crc32C.Of(bytes.AsSpan(0, cut)), bytes.AsSpan(cut));
        });

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void A_good_batch_is_accepted() => Assert.Equal(BatchFault.None, Check(Good));

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void A_flipped_bit_anywhere_except_in_the_leader_epoch_is_refused()
    {
        for (var bit = 0; bit < Good.Length * 8; bit++)
        {
            if (bit / 8 is >= 12 and < 16) continue;
            var flipped = (byte[])Good.Clone();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(BatchFault.None, Check(flipped));
        }
    }

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void An_incomplete_batch_is_refused()
    {
        for (var length = 0; length < Good.Length; length++)
            Assert.Equal(BatchFault.CorruptMessage, Check(Good[..length]));
    }

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void Two_batches_for_one_partition_are_refused() =>
        Assert.Equal(BatchFault.InvalidRecord, Check([.. Good, .. Good]));

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void A_batch_larger_than_max_message_bytes_is_refused() =>
        Assert.Equal(BatchFault.MessageTooLarge, Check(Good, Topic with { MaxMessageBytes = Good.Length - 1 }));

    [Theory, Trait("Rule", "LOG-BATCH-1")]
    [InlineData(0, BatchFault.UnsupportedForMessageFormat)]
    [InlineData(1, BatchFault.UnsupportedForMessageFormat)]
    [InlineData(3, BatchFault.CorruptMessage)]
    public void Other_batch_formats_than_2_are_refused(byte magic, BatchFault fault) =>
        Assert.Equal(fault, Check(Batches.With(Good, b => b[16] = magic)));

    [Theory, Trait("Rule", "LOG-BATCH-1")]
    [InlineData(0x08, BatchFault.InvalidTimestamp)]
    [InlineData(0x10, BatchFault.InvalidRecord)]
    [InlineData(0x20, BatchFault.InvalidRecord)]
    public void Attributes_that_only_brokers_set_are_refused(byte attributes, BatchFault fault) =>
        Assert.Equal(fault, Check(Batches.With(Good, b => b[22] = attributes)));

    [Theory, Trait("Rule", "LOG-BATCH-1")]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(0)]
    [InlineData(-1)]
    public void A_wrong_record_count_is_refused(int count)
    {
        var both = Batches.With(Good, b =>
        {
            BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(57), count);
            BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(23), count - 1);
        });
        var one = Batches.With(Good, b => BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(57), count));
        Assert.Equal(BatchFault.InvalidRecord, Check(both));
        Assert.Equal(BatchFault.InvalidRecord, Check(one));
    }

    [Fact, Trait("Rule", "LOG-BATCH-1")]
    public void An_unknown_codec_is_refused() =>
        Assert.Equal(BatchFault.UnsupportedCompressionType,
            Check(Batches.Of(0, -1, 5, 9, 3, (Compression)5, [1, 2, 3])));

    [Theory, Trait("Rule", "LOG-BATCH-2")]
    [InlineData(0, BatchFault.None)]
    [InlineData(-1000, BatchFault.None)]
    [InlineData(1000, BatchFault.None)]
    [InlineData(-1001, BatchFault.InvalidTimestamp)]
    [InlineData(1001, BatchFault.InvalidTimestamp)]
    public void The_topic_limits_how_far_a_timestamp_may_differ_from_the_clock(long difference, BatchFault fault)
    {
        var topic = Topic with { TimestampDifferenceMaxMs = 1000 };
        var verdict = BatchCheck.Validate(Batches.Of(0, -1, NowMs + difference, "one"), topic, NowMs);
        Assert.Equal((fault, fault == BatchFault.None ? -1 : 0), (verdict.Fault, verdict.Record));
        Assert.Equal(BatchFault.None,
            Check(Batches.Of(0, -1, NowMs + difference, "one"), topic with { LogAppendTime = true }));
        Assert.Equal(BatchFault.None, Check(Batches.Of(0, -1, -1, "none"), topic));
    }

    [Theory, Trait("Rule", "LOG-BATCH-2")]
    [InlineData(Compression.Gzip)]
    [InlineData(Compression.Snappy)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    [Trait("Tier", "Full")]
    public void Random_damage_in_a_compressed_batch_throws_no_exception(Compression codec)
    {
        var plain = Enumerable.Range(0, 300)
            .Select(i => Batches.Record(i, i, $"key {i % 7}", BitConverter.GetBytes(i * i)));
        var records = Batches.Compress(codec, [.. plain]);
        Assert.Equal(BatchFault.None, Check(Batches.Of(0, -1, 5, 304, 300, codec, records)));
        Gen.Select(Gen.Int[0, records.Length - 1], Gen.Byte, Gen.Int[0, records.Length]).Sample((at, value, cut) =>
        {
            var bad = (byte[])records.Clone();
            bad[at] = value;
            _ = Check(Batches.Of(0, -1, 5, 304, 300, codec, bad));
            _ = Check(Batches.Of(0, -1, 5, 304, 300, codec, bad[..cut]));
        }, iter: 5000);
    }

    /// <summary>Kafka's Java clients can read LZ4 data only if no block refers to an earlier block.</summary>
    [Fact]
    public void Written_LZ4_blocks_are_independent() =>
        Assert.Equal(0x20, Batches.Compress(Compression.Lz4, new byte[200_000])[4] & 0x20);

    /// <summary>A log can hold such blocks, and compaction must read them.</summary>
    [Fact, Trait("Rule", "LOG-BATCH-2")]
    public void LZ4_blocks_that_depend_on_earlier_blocks_are_refused_but_can_be_read()
    {
        var value = new byte[300_000];
        new Random(1).NextBytes(value.AsSpan(0, 50_000));
        for (var at = 50_000; at < value.Length; at += 50_000) value.AsSpan(0, 50_000).CopyTo(value.AsSpan(at));
        using var frame = new MemoryStream();
        var chained = new LZ4EncoderSettings { ChainBlocks = true, BlockSize = 65536 };
        using (var encoder = LZ4Stream.Encode(frame, chained, leaveOpen: true))
            encoder.Write(Batches.Record(0, 0, null, value));
        Assert.InRange(frame.Length, 1, 150_000);       // independent blocks would take 250,000 bytes
        var batch = Batches.Of(0, -1, 5, 5, 1, Compression.Lz4, frame.ToArray());
        Assert.Equal(BatchFault.InvalidRecord, Check(batch, Topic with { MaxMessageBytes = 1_000_000 }));
        Assert.Equal(Batches.Record(0, 0, null, value), Decompression.All(new(batch), 1_000_000));
    }

    [Fact]
    public void A_new_offset_and_leader_epoch_keep_the_checksum_valid()
    {
        var placed = (byte[])Good.Clone();
        RecordBatch.SetOffsetAndEpoch(placed, 41, 7);
        var batch = new RecordBatch(placed);
        Assert.Equal((41, 43, 44, 7), (batch.BaseOffset, batch.LastOffset, batch.NextOffset, batch.LeaderEpoch));
        Assert.Equal(BatchFault.None, BatchFraming.Check(placed));
    }

    [Fact]
    public void Setting_the_append_time_changes_only_the_batch_header()
    {
        var stamped = (byte[])Good.Clone();
        RecordBatch.StampAppendTime(stamped, 42);
        var batch = new RecordBatch(stamped);
        Assert.True(batch.IsLogAppendTime);
        Assert.Equal(42, batch.MaxTimestamp);
        Assert.Equal(batch.ComputeCrc(), batch.Crc);
        Assert.Equal(Good[61..], stamped[61..]);
        var records = new RecordReader(batch, batch.Records);
        var seen = new List<(long, long, string)>();
        while (records.MoveNext())
            seen.Add((records.Offset, records.Timestamp, Encoding.UTF8.GetString(records.Value)));
        Assert.Equal([(0, 42, "one"), (1, 42, "two"), (2, 42, "three")], seen);
    }
}
