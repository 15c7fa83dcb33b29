using System.Buffers.Binary;
using Reference.Broker.Storage;
using Reference.Replication.Groups;
using Reference.Wire.Batches;
using Reference.Wire.Offsets;

namespace Reference.Integration.Storage;

/// <summary>Tests that the command <c>dump-log</c> prints the same lines as the tool DumpLogSegments of Kafka
/// 2.4.</summary>
public sealed class LogDumps : IDisposable
{
    // A batch with offsets 5 and 6 and leader epoch 3. The first record has the key "k" and a header "h1", and the
    // second one has no key.
    private const string TwoRecords =
        "0000000000000005 00000049 00000003 02 cb216a82 0000 00000001 00000000000003e8 00000000000003ea "
        + "ffffffffffffffff ffff ffffffff 00000002"
        + "1c 00 00 00 02 6b 04 7631 02 04 6831 02 78" + "10 00 04 02 01 04 7632 00";

    // A tombstone with offset 7, leader epoch 4 and LogAppendTime. Its producer has the id 77 and the epoch 2, and this
    // is the largest possible sequence number.
    private const string Tombstone =
        "0000000000000007 00000039 00000004 02 16ef8e58 0008 00000000 00000000000007d0 00000000000009c4 "
        + "000000000000004d 0002 7fffffff 00000001"
        + "0e 00 00 00 02 6b 01 00";

    // A batch with offset 8 whose checksum doesn't match its contents.
    private const string Flipped =
        "0000000000000008 0000003a 00000004 02 dc7d4a47 0000 00000000 00000000000007d0 00000000000007d0 "
        + "ffffffffffffffff ffff ffffffff 00000001"
        + "0e 00 00 00 01 04 7633 00";

    private readonly string _folder = Directory.CreateTempSubdirectory("dump-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Batches_and_records_are_printed_as_in_Kafka()
    {
        var path = Write("00000000000000000005.log", TwoRecords + Tombstone);
        const string firstBatch =
            "baseOffset: 5 lastOffset: 6 count: 2 baseSequence: -1 lastSequence: -1 "
            + "producerId: -1 producerEpoch: -1 partitionLeaderEpoch: 3 isTransactional: false isControl: false "
            + "position: 0 CreateTime: 1002 size: 85 magic: 2 compresscodec: NONE crc: 3407964802 isvalid: true";
        const string secondBatch =
            "baseOffset: 7 lastOffset: 7 count: 1 baseSequence: 2147483647 lastSequence: 2147483647 "
            + "producerId: 77 producerEpoch: 2 partitionLeaderEpoch: 4 isTransactional: false isControl: false "
            + "position: 85 LogAppendTime: 2500 size: 69 magic: 2 compresscodec: NONE crc: 384798296 isvalid: true";
        Assert.Equal((true, $"""
            Dumping {path}
            Starting offset: 5
            {firstBatch}
            | offset: 5 CreateTime: 1000 keysize: 1 valuesize: 2 sequence: -1 headerKeys: [h1] key: k payload: v1
            | offset: 6 CreateTime: 1002 keysize: -1 valuesize: 2 sequence: -1 headerKeys: [] payload: v2
            {secondBatch}
            | offset: 7 LogAppendTime: 2500 keysize: 1 valuesize: -1 sequence: 2147483647 headerKeys: [] key: k

            """), Dump(new(Records: true, Contents: true, Offsets: false), path));
        Assert.Equal(4,
            Dump(new(false, false, false), path).Lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public void A_flipped_bit_and_trailing_garbage_are_reported()
    {
        var path = Write("00000000000000000008.log", Flipped + "0102030405");
        var (isValid, lines) = Dump(new(false, false, false), path);
        Assert.False(isValid);
        Assert.Contains(
            "position: 0 CreateTime: 2000 size: 70 magic: 2 compresscodec: NONE crc: 3699198535 isvalid: false",
            lines, StringComparison.Ordinal);
        Assert.EndsWith(
            "Found 5 invalid bytes at the end of 00000000000000000008.log\n", lines, StringComparison.Ordinal);
    }

    [Fact]
    public void Index_entries_that_contradict_the_log_are_reported()
    {
        Write("00000000000000000005.log", TwoRecords + Tombstone);
        var index = Write("00000000000000000005.index", "00000002 00000055" + "00000003 00000001");
        var times = Write("00000000000000000005.timeindex", "00000000000003ea 00000001" + "00000000000003e9 00000002");
        Assert.Equal((false, $"""
            Dumping {index}
            offset: 7 position: 85
            offset: 8 position: 1
            Mismatches in :{index}
              Index offset: 8, log offset: {LastOffsetAt(1)}
            Dumping {times}
            timestamp: 1002 offset: 6
            timestamp: 1001 offset: 7
            Found timestamp mismatch in :{times}
              Index timestamp: 1001, log timestamp: 2500
            Found out of order timestamp in :{times}
              Index timestamp: 1001, Previously indexed timestamp: 1002
            Ignoring unknown file {_folder}/leader-epoch-checkpoint

            """), Dump(new(false, false, false), index, times, $"{_folder}/leader-epoch-checkpoint"));
    }

    [Fact]
    public void Compressed_records_of_the_offsets_topic_are_decoded()
    {
        using var batch = new BatchBuilder(100);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 2), new(9, 4, "", 5)), 1);
        OffsetsRecords.Add(batch, new OffsetRecord("g", new("t", 2), null), 1);
        var generation = new StoredGeneration(
            "consumer", 7, "range", "m", 5, [new("m", null, "c", "/h", 1, 2, default, OffsetsRecords.Wrap([10, 255]))]);
        OffsetsRecords.Add(batch, new GenerationRecord("g", generation), 1);
        var bytes = batch.Seal(Compression.Zstd);
        var path = Path.Combine(_folder, "00000000000000000000.log");
        File.WriteAllBytes(path, bytes.Span);
        var (isValid, lines) = Dump(new(true, true, Offsets: true), path);
        Assert.True(isValid);
        Assert.Contains("compresscodec: ZSTD", lines, StringComparison.Ordinal);
        Assert.Contains(
            " key: offset_commit::group=g,partition=t-2 payload: offset=9\n", lines, StringComparison.Ordinal);
        Assert.Contains(
            " key: offset_commit::group=g,partition=t-2 payload: <DELETE>\n", lines, StringComparison.Ordinal);
        Assert.Contains(
            """ key: group_metadata::group=g payload: {"protocolType":"consumer","protocol":"range","generationId":7"""
                + ""","assignment":"{m=0aff}"}""",
            lines, StringComparison.Ordinal);
    }

    private static long LastOffsetAt(int position)
    {
        var bytes = Convert.FromHexString((TwoRecords + Tombstone).Replace(" ", "", StringComparison.Ordinal))
            .AsSpan(position);
        return BinaryPrimitives.ReadInt64BigEndian(bytes) + BinaryPrimitives.ReadInt32BigEndian(bytes[23..]);
    }

    private (bool IsValid, string Lines) Dump(LogDumpOptions options, params string[] files)
    {
        using var to = new StringWriter { NewLine = "\n" };
        var dump = new LogDump(to, options);
        foreach (var file in files) dump.Dump(file);
        return (dump.IsIntact, to.ToString());
    }

    private string Write(string name, string hex)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllBytes(path, Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal)));
        return path;
    }
}
