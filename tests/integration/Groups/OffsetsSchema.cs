using Reference.Broker.Cluster;
using Reference.Replication.Groups;
using Reference.Wire.Batches;
using Reference.Wire.Offsets;

namespace Reference.Integration.Groups;

/// <summary>Tests that the records in <c>__consumer_offsets</c> have the same bytes as in Kafka 2.4.</summary>
public sealed class OffsetsSchema
{
    private static readonly StoredGeneration Generation = new("consumer", 7, "range", "m", 5,
        [new("m", "i", "c", "/h", 6000, 9000, OffsetsRecords.Wrap([1, 2]), OffsetsRecords.Wrap([3]))]);

    public static TheoryData<string, string?, string> Golden() => new()
    {
        { "0001 0001 67 0001 74 00000002", "0003 0000000000000009 00000004 0002 6d64 0000000000000005", "offset" },
        { "0001 0001 67 0001 74 00000002", null, "offset ended" },
        {
            "0002 0001 67",
            "0003 0008 636f6e73756d6572 00000007 0005 72616e6765 0001 6d 0000000000000005 00000001"
                + "0001 6d 0001 69 0001 63 0002 2f68 00002328 00001770 00000002 0102 00000001 03",
            "generation"
        },
        { "0002 0001 67", "0003 0000 00000003 ffff ffff 0000000000000005 00000000", "empty" },
        { "0002 0001 67", null, "group ended" },
    };

    [Theory, MemberData(nameof(Golden))]
    public void Group_records_have_the_same_bytes_as_in_Kafka(string key, string? value, string what)
    {
        GroupRecord record = what switch
        {
            "offset" => new OffsetRecord("g", new("t", 2), new(9, 4, "md", 5)),
            "offset ended" => new OffsetRecord("g", new("t", 2), null),
            "generation" => new GenerationRecord("g", Generation),
            "empty" => new GenerationRecord("g", new(null, 3, null, null, 5, [])),
            _ => new GenerationRecord("g", null),
        };
        Assert.Equal(Bytes(key), OffsetsRecords.KeyOf(record));
        Assert.Equal(value is null ? null : Bytes(value), OffsetsRecords.ValueOf(record));
        var read = OffsetsRecords.Of(Bytes(key), value is null ? null : Bytes(value));
        Assert.Equal(Bytes(key), OffsetsRecords.KeyOf(read));
        Assert.Equal(OffsetsRecords.ValueOf(record), OffsetsRecords.ValueOf(read));
    }

    [Theory]
    [InlineData("0000 0000000000000009 0001 6d 0000000000000005")]
    [InlineData("0001 0000000000000009 0001 6d 0000000000000005 0000000000000006", 6L)]
    [InlineData("0002 0000000000000009 0001 6d 0000000000000005")]
    public void Committed_offsets_of_earlier_Kafka_releases_can_be_read(string value, long? expiresMs = null) =>
        Assert.Equal(new OffsetRecord("g", new("t", 2), new(9, -1, "m", 5) { ExpiresMs = expiresMs }),
            OffsetsRecords.Of(Bytes("0000 0001 67 0001 74 00000002"), Bytes(value)));

    [Fact]
    public void A_generation_of_version_0_uses_its_session_timeout_for_both_timeouts()
    {
        var read = (GenerationRecord)OffsetsRecords.Of(
            Bytes("0002 0001 67"),
            Bytes("0000 0008 636f6e73756d6572 00000007 0005 72616e6765 0001 6d 00000001 0001 6d 0001 63 0002 2f68 "
                + "00001770 00000000 00000000"));
        var member = read.Value!.Members[0];
        Assert.Equal(("m", 6000, 6000), (member.Id, member.SessionTimeoutMs, member.RebalanceTimeoutMs));
    }

    [Theory, Trait("Rule", "GROUP-LOAD-5")]
    [InlineData("000b 0001 67", "0001 02", "a key of version 11")]
    [InlineData("7265636f7264", "0001 02", "a key of version 29285")]
    [InlineData("09", "0001 02", "a key without a version")]
    [InlineData(null, "0001 02", "a record without a key")]
    [InlineData("0001 0001 67 0001 74 00000002", "0004 0000000000000009 00", "a value of version 4")]
    public void A_record_of_an_unknown_type_is_skipped(string? key, string value, string why)
    {
        using var batch = new BatchBuilder(100);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 2), new(9, 4, "md", 5)), 5);
        batch.Add(key is not null, Bytes(key ?? ""), true, Bytes(value), 5);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 3), new(9, 4, "md", 5)), 5);
        var bytes = batch.Seal(Compression.Zstd).ToArray();
        RecordBatch.SetOffsetAndEpoch(bytes, 40, 0);
        var skipped = new List<(long Offset, string Why)>();
        var read = OffsetsRecords.Read(bytes, (at, type) => skipped.Add((at, type)));
        Assert.Equal([2, 3], read.Select(r => ((OffsetRecord)r).Partition.Partition));
        Assert.Equal(41, Assert.Single(skipped).Offset);
        Assert.StartsWith(why, skipped[0].Why, StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "TXN-OFFSETS-1")]
    public void A_transactions_offsets_and_marker_are_read_with_their_producer()
    {
        using var batch = new BatchBuilder(100);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 2), new(9, 4, "md", 5)), 5);
        byte[] log =
        [
            .. batch.SealTransactional(Compression.None, new(7, 0, 0)).Span,
            .. ControlBatch.Of(Replication.Replicas.ProducerBatch.Marker(7, 0, commits: true, 1), 5),
        ];
        Assert.Equal<GroupRecord>(
            [new PendingOffsetRecord("g", new("t", 2), new(9, 4, "md", 5), 7), new MarkerRecord(7, Commit: true)],
            OffsetsRecords.Read(log, (_, why) => Assert.Fail(why)).ToList());
    }

    [Fact, Trait("Rule", "GROUP-LOAD-5")]
    public void A_damaged_record_of_a_known_type_is_an_error_that_names_its_offset()
    {
        using var batch = new BatchBuilder(100);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 2), new(9, 4, "md", 5)), 5);
        batch.Add(true, Bytes("0001 0001 67 0001"), false, default, 5);
        var bytes = batch.Seal(Compression.Zstd).ToArray();
        RecordBatch.SetOffsetAndEpoch(bytes, 40, 0);
        Assert.Equal(41, Assert.Throws<DamagedRecordException>(() => OffsetsRecords.Read(bytes, (_, _) => { })).Offset);
    }

    [Theory]
    [InlineData("", 50, 0)]
    [InlineData("g", 50, 3)]
    [InlineData("consumer-group", 50, 38)]
    [InlineData("ä group", 7, 0)]
    public void A_group_belongs_to_the_partition_that_its_hash_code_in_Java_selects(
        string group, int partitions, int partition) =>
        Assert.Equal(partition, OffsetsTopic.PartitionOf(group, partitions));

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
}
