using System.Buffers;
using Reference.Clients.Kafka;
using Reference.Integration.Clients;
using Reference.Integration.Configuration;
using Reference.Integration.Storage;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Tests a broker with the message formats 0 and 1.</summary>
public sealed class OldFormats : ConfiguredCluster
{
    private static byte[] Message(byte magic, byte[] value, byte attributes = 0)
    {
        var to = new ArrayBufferWriter<byte>();
        new OldMessage { Magic = magic, Attributes = attributes, HasValue = true, Value = value }.Write(to);
        return to.WrittenSpan.ToArray();
    }

    private static byte[] Wrapper(byte magic, byte[] messages) =>
        Message(magic, Batches.Compress(Compression.Gzip, messages), (byte)Compression.Gzip);

    private static List<long> OffsetsIn(ReadOnlySpan<byte> messages)
    {
        List<long> offsets = [];
        while (!messages.IsEmpty) offsets.Add(OldMessage.Read(ref messages, 0).Offset);
        return offsets;
    }

    private static async Task<ErrorCode> Write(KafkaConnection leader, byte[] records, short version) =>
        (await leader.Send(Apis.Produce, ReplicationTests.Request(new("t", 0), -1, records), version))
        .Topics[0].Partitions[0].Error;

    private async Task<KafkaConnection> StartWith(string topic, params string[] settings)
    {
        var broker = await Start(1);
        await Create(broker, topic, [1], settings);
        await Until(async () => (await Fetch(broker, topic)).Error == ErrorCode.None);
        return broker;
    }

    [Fact, Trait("Rule", "LOG-OLD-1")]
    public async Task Bad_messages_get_Kafkas_errors()
    {
        var broker = await StartWith("t");
        byte[] zero = Message(0, [1]), one = Message(1, [1]);
        (byte[] Records, ErrorCode Error)[] cases =
        [
            ([.. one[..^1], 9], ErrorCode.CorruptMessage), ([.. one, .. one[..^1]], ErrorCode.CorruptMessage),
            ([.. zero, .. one], ErrorCode.InvalidRecord), (Wrapper(1, zero), ErrorCode.InvalidRecord),
            (Wrapper(1, Wrapper(1, one)), ErrorCode.InvalidRecord), (Wrapper(1, []), ErrorCode.InvalidRecord),
            ([.. Wrapper(1, one), .. Wrapper(1, one)], ErrorCode.InvalidRecord),
            ([.. one, .. Wrapper(1, one)], ErrorCode.InvalidRecord),
            (Message(1, [1], (byte)Compression.Gzip), ErrorCode.InvalidRecord),
            (Message(1, [1], (byte)Compression.Zstd), ErrorCode.UnsupportedCompressionType),
            (Message(1, [1], (byte)RecordBatch.LogAppendTimeBit), ErrorCode.InvalidTimestamp),
            (Message(1, new byte[1_100_000]), ErrorCode.MessageTooLarge),
        ];
        foreach (var (at, (records, error)) in cases.Index())
            Assert.Equal((at, error), (at, await Write(broker, records, 2)));
        Assert.Equal(ErrorCode.InvalidRecord, await Write(broker, one, 3));
        Assert.Empty((await Fetch(broker, "t")).Batches);
    }

    [Fact, Trait("Rule", "LOG-OLD-2")]
    [Trait("Setting", "message.downconversion.enable"), Trait("Setting", "log.message.downconversion.enable")]
    public async Task An_old_consumer_gets_what_fits_from_its_offset_on()
    {
        var broker = await Start(1, "log.message.downconversion.enable=false");
        await Create(broker, "t", [1], "message.downconversion.enable=true");
        await Create(broker, "off", [1]);
        await Until(async () => await Write(broker, Batches.Of(0, -1, 1000, "a", "b", "c"), 7) == ErrorCode.None);
        var zstd = Batches.Compress(Compression.Zstd, Batches.Record(0, 0, null, [1]));
        Assert.Equal(ErrorCode.None, await Write(broker, Batches.Of(0, -1, 1000, 1000, 1, Compression.Zstd, zstd), 7));

        Assert.Equal([1, 2], OffsetsIn((await Read(3, 1, 1000)).Messages));
        Assert.Equal([0, 1], OffsetsIn((await Read(0, 0, 60)).Messages));
        Assert.Equal([0], OffsetsIn((await Read(3, 0, 20)).Messages));
        Assert.Equal(20, (await Read(2, 0, 20)).Messages.Length);
        Assert.Equal(ErrorCode.UnsupportedCompressionType, (await Read(3, 3, 1000)).Error);
        await Until(async () => (await Read(3, 0, 1000, "off")).Error == ErrorCode.UnsupportedVersion);

        async Task<(ErrorCode Error, byte[] Messages)> Read(short version, long offset, int max, string topic = "t")
        {
            var request = FetchOf(topic, offset);
            request.Topics[0].Partitions[0].MaxBytes = max;
            using var response = await broker.Send(Apis.Fetch, request, version);
            return (response.Topics[0].Partitions[0].Error, response.Topics[0].Partitions[0].Records.Memory.ToArray());
        }
    }

    [Fact, Trait("Rule", "LOG-OLD-2")]
    public void Down_conversion_drops_transaction_markers()
    {
        var marker = ControlBatch.Of(ProducerBatch.Marker(7, 0, commits: true, 0), 1000);
        var conversion = new DownConversion(1, 0, 1000);
        Assert.False(conversion.YieldsAny(marker));
        Assert.Equal([1], OffsetsIn(conversion.Convert([.. marker, .. Batches.Of(1, 0, 1000, "a")], 1000).Span));
    }

    [InstalledFact(Installed.KafkaPythonCodecs), Trait("Tier", "Full")]
    public async Task Kafka_python_reads_in_every_format_what_it_writes_in_every_format()
    {
        await StartWith("t");
        var printed = await Installed.RunPython("""
            import sys, lz4.frame, kafka.codec
            from types import SimpleNamespace
            from kafka import KafkaConsumer, KafkaProducer, TopicPartition

            # LZ4 in format 0 needs the module xxhash. An LZ4 frame ends with the same hash.
            kafka.codec.xxhash = kafka.codec.xxhash or SimpleNamespace(xxh32=lambda data: SimpleNamespace(
                digest=lambda: lz4.frame.compress(data, content_checksum=True)[:-5:-1]))
            releases, sent, t0 = [(0, 8, 2), (0, 9), (0, 10, 0), (0, 10, 1), (2, 1)], [], TopicPartition("t", 0)
            for release in releases:
                for codec in [None, "gzip", "snappy", "lz4"]:
                    producer = KafkaProducer(
                        bootstrap_servers=sys.argv[1], api_version=release, compression_type=codec, linger_ms=20)
                    records = [(None if i == 1 else b"k", None if i == 2 else b"%d" % (len(sent) + i) * 200)
                        for i in range(5)]
                    futures = [producer.send("t", key=k, value=v, timestamp_ms=2**40 + 7) for k, v in records]
                    assert [f.get(60).offset for f in futures] == list(range(len(sent), len(sent) + 5))
                    sent += [(k, v, 2**40 + 7 if release >= (0, 10) else -1) for k, v in records]
                    producer.close()
            for release in releases:
                consumer = KafkaConsumer(bootstrap_servers=sys.argv[1], api_version=release, consumer_timeout_ms=60000)
                consumer.assign([t0])
                assert (consumer.beginning_offsets([t0])[t0], consumer.end_offsets([t0])[t0]) == (0, len(sent))
                consumer.seek(t0, 7)
                for offset, record in zip(range(7, len(sent)), consumer):
                    key, value, time = sent[offset]
                    assert (record.offset, record.key, record.value) == (offset, key, value), (release, record)
                    assert record.timestamp == (time if release >= (0, 10) else None), (release, record)
                print(consumer.position(t0))
            """, $"127.0.0.1:{PortOf(1)}");
        Assert.Equal("100 100 100 100 100", printed.ReplaceLineEndings(" ").Trim());
    }

    [InstalledTheory(Installed.Kcat), Trait("Tier", "Full")]
    [InlineData("0.8.2.0"), InlineData("0.9.0.1")]
    public async Task Kcat_works_with_an_old_broker_version_fallback(string release)
    {
        await StartWith("t");
        string[] modern = ["-b", $"127.0.0.1:{PortOf(1)}", "-t", "t", "-p", "0"];
        string[] old = [.. modern, "-X", "api.version.request=false", "-X", $"broker.version.fallback={release}"];
        var expected = "";
        string[] codecs = ["none", "gzip", "snappy", "lz4"];
        foreach (var (codec, arguments) in codecs.SelectMany(codec => new[] { (codec, old), (codec, modern) }))
        {
            var lines = string.Concat(Enumerable.Range(0, 50).Select(i => $"{expected.Length + i} by {codec}\n"));
            Assert.Equal(0, (await Installed.Run(Installed.Kcat, lines, [.. arguments, "-P", "-z", codec])).ExitCode);
            expected += lines;
        }
        foreach (var arguments in new[] { old, modern })
        {
            var read = await Installed.Run(Installed.Kcat, "", [.. arguments, "-C", "-o", "beginning", "-e"]);
            Assert.Equal(expected, read.StandardOutput);
        }
    }
}
