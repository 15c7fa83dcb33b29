using System.Collections;
using System.Reflection;
using System.Text;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

public sealed class Codec
{
    public static TheoryData<ApiKey, short> AllVersions()
    {
        var all = new TheoryData<ApiKey, short>();
        foreach (var api in Apis.All)
            for (var version = api.Described.First; version <= api.Described.Last; version++) all.Add(api.Key, version);
        return all;
    }

    [Theory, MemberData(nameof(AllVersions))]
    public void A_message_is_the_same_after_writing_and_reading(ApiKey key, short version)
    {
        var (request, response) = MessagesOf(ApiOf(key));
        foreach (var type in new[] { request, response })
            RoundTripMethod.MakeGenericMethod(type).Invoke(null, [version, ApiOf(key).Flexible.Contains(version)]);
    }

    [Theory, MemberData(nameof(AllVersions)), Trait("Tier", "Full")]
    public void An_incomplete_message_is_refused(ApiKey key, short version)
    {
        var (request, response) = MessagesOf(ApiOf(key));
        foreach (var type in new[] { request, response })
            RefusePrefixesMethod.MakeGenericMethod(type)
                .Invoke(null, [version, ApiOf(key).Flexible.Contains(version)]);
    }

    [Fact]
    public void An_array_count_that_exceeds_the_message_causes_no_large_allocation()
    {
        // a Produce request of version 3 with 2³¹ − 1 topics
        byte[] frame = [0xff, 0xff, 0, 1, 0, 0, 0, 9, 0x7f, 0xff, 0xff, 0xff];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<MalformedRequestException>(() =>
        {
            var reader = new WireReader(frame);
            Apis.Produce.ReadRequest(ref reader, 3);
        });
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Fact]
    public void Metadata_4_has_the_expected_bytes() => AssertBytes(Apis.Metadata, 4,
        new MetadataRequest { Topics = [new() { Name = "ab" }], AllowAutoTopicCreation = false },
        "00000001 0002 6162 00");

    [Fact]
    public void Metadata_0_asks_for_all_topics_with_an_empty_list() =>
        AssertBytes(Apis.Metadata, 0, new MetadataRequest { Topics = [] }, "00000000");

    [Fact]
    public void Metadata_1_asks_for_all_topics_with_null() =>
        AssertBytes(Apis.Metadata, 1, new MetadataRequest { Topics = null }, "ffffffff");

    [Fact]
    public void Metadata_12_asks_for_a_topic_by_its_id() => AssertBytes(Apis.Metadata, 12,
        new MetadataRequest { Topics = [new() { Name = null!, TopicId = new("000102030405060708090a0b0c0d0e0f") }] },
        "02 000102030405060708090a0b0c0d0e0f 00 00 01 00 00");

    [Fact]
    public void The_padded_Metadata_12_of_librdkafka_asks_for_all_topics()
    {
        var reader = new WireReader(Convert.FromHexString("00000000" + "00" + "00" + "00"));
        Assert.Null(Apis.Metadata.ReadRequest(ref reader, 12).Topics);
    }

    [Fact]
    public void A_compact_string_is_no_longer_than_a_classic_one() => Assert.Throws<MalformedRequestException>(() =>
        new WireReader((byte[])[0x81, 0x80, 0x02, .. new byte[short.MaxValue + 1]]).String(compact: true));

    [Fact]
    public void Fetch_15_names_the_follower_in_a_tagged_structure() => AssertBytes(Apis.Fetch, 15,
        new FetchRequest { Replica = new() { ReplicaId = 2, BrokerEpoch = 3 } },
        "00000000 00000000 7fffffff 00 00000000 ffffffff 01 01 01 01 01 0d 00000002 0000000000000003 00");

    [Fact]
    public void A_byte_says_whether_DescribeTopicPartitions_has_a_cursor()
    {
        AssertBytes(Apis.DescribeTopicPartitions, 0, new DescribeTopicPartitionsRequest(), "01 000007d0 ff 00");
        AssertBytes(Apis.DescribeTopicPartitions, 0,
            new DescribeTopicPartitionsRequest { Cursor = new() { Topic = "t", Index = 3 } },
            "01 000007d0 01 0274 00000003 00 00");
    }

    [Fact]
    public void DescribeQuorum_asks_for_partitions_as_structures() => AssertBytes(Apis.DescribeQuorum, 2,
        new DescribeQuorumRequest { Topics = [new() { Name = "t", Partitions = [new() { Index = 1 }] }] },
        "02 0274 02 00000001 00 00 00");

    [Fact]
    public void Brokers_serve_only_versions_that_are_described() => Assert.All(Apis.All,
        api => Assert.True(api.Described.Contains(api.First) && api.Described.Contains(api.Last)));

    [Fact]
    public void ApiVersions_3_has_the_expected_bytes() => AssertBytes(Apis.ApiVersions, 3,
        new ApiVersionsRequest { ClientSoftwareName = "kc", ClientSoftwareVersion = "1" },
        "03 6b63 02 31 00");

    [Fact]
    public void StopReplica_3_uses_the_flexible_encoding() => AssertBytes(Apis.StopReplica, 3,
        new StopReplicaRequest
        {
            ControllerId = 1,
            ControllerEpoch = 2,
            BrokerEpoch = 3,
            Topics = [new() { Name = "t", Partitions = [new() { Index = 4, LeaderEpoch = 5, Delete = true }] }],
        },
        "00000001 00000002 0000000000000003 02 0274 02 00000004 00000005 01 00 00 00");

    [Fact]
    public void The_eligible_leader_replicas_are_a_tagged_field_of_LeaderAndIsr_4()
    {
        var request = new LeaderAndIsrRequest
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    Partitions = [new() { Index = 1, Leader = 2, Isr = [2], Replicas = [2, 3], Elr = [77] }],
                },
            ],
        };
        var bytes =
            Convert.ToHexString(Write(request, LeaderAndIsrRequest.Layout, 4, flexible: true)).ToLowerInvariant();
        Assert.Contains("01" + "64" + "05" + "020000004d", bytes, StringComparison.Ordinal);
        Assert.DoesNotContain("020000004D",
            Convert.ToHexString(Write(request, LeaderAndIsrRequest.Layout, 3, flexible: false)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_tagged_field_is_skipped()
    {
        var reader = new WireReader(Convert.FromHexString("03" + "6b63" + "0231" + "01" + "07" + "02" + "abcd"));
        Assert.Equal("kc", Apis.ApiVersions.ReadRequest(ref reader, 3).ClientSoftwareName);
    }

    [Fact]
    public void Long_records_are_not_copied_when_a_message_is_read_or_written()
    {
        var records = new byte[10_000];
        using var writer = new WireWriter();
        Apis.Produce.WriteRequest(writer,
            new() { Topics = [new() { Name = "t", Partitions = [new() { Records = new(records) }] }] }, 7);
        Assert.Contains(writer.Parts(), part => part.Memory.Equals(records.AsMemory()));
        var frame = writer.ToArray();
        var reader = new WireReader(frame);
        var read = Apis.Produce.ReadRequest(ref reader, 7).Topics[0].Partitions[0].Records.Memory;
        Assert.True(read.Span.Overlaps(frame));
    }

    private static void AssertBytes<TRequest, TResponse>(
        Api<TRequest, TResponse> api, short version, TRequest request, string hex)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var expected = hex.Replace(" ", "", StringComparison.Ordinal);
        using var writer = new WireWriter();
        api.WriteRequest(writer, request, version);
        Assert.Equal(expected, Convert.ToHexString(writer.ToArray()).ToLowerInvariant());
        var reader = new WireReader(Convert.FromHexString(expected));
        Assert.Equal(writer.ToArray(),
            Write(api.ReadRequest(ref reader, version), TRequest.Layout, version, api.Flexible.Contains(version)));
    }

    private static readonly MethodInfo RoundTripMethod =
        typeof(Codec).GetMethod(nameof(RoundTrip), BindingFlags.NonPublic | BindingFlags.Static)!;
    private static readonly MethodInfo RefusePrefixesMethod =
        typeof(Codec).GetMethod(nameof(RefusePrefixes), BindingFlags.NonPublic | BindingFlags.Static)!;

    private static Api ApiOf(ApiKey key) => Apis.All.Single(api => api.Key == key);

    private static (Type Request, Type Response) MessagesOf(Api api) =>
        (api.GetType().GetGenericArguments()[0], api.GetType().GetGenericArguments()[1]);

    private static void RoundTrip<T>(short version, bool flexible) where T : Message, IMessage<T>, new()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var message = (T)RandomMessage(typeof(T), T.Layout, version, new Random(seed));
            var bytes = Write(message, T.Layout, version, flexible);
            var reader = new WireReader(bytes);
            var read = T.Layout.For(version, flexible).Read(ref reader);
            reader.ExpectEnd();
            Assert.Equal(Render(message), Render(read));
            Assert.Equal(bytes, Write(read, T.Layout, version, flexible));
        }
    }

    private static void RefusePrefixes<T>(short version, bool flexible) where T : Message, IMessage<T>, new()
    {
        var bytes = Write((T)RandomMessage(typeof(T), T.Layout, version, new Random(7)), T.Layout, version, flexible);
        for (var length = 0; length < bytes.Length; length++)
        {
            var cut = bytes.AsMemory(0, length).ToArray();
            Assert.Throws<MalformedRequestException>(() =>
            {
                var reader = new WireReader(cut);
                T.Layout.For(version, flexible).Read(ref reader);
            });
        }
    }

    private static byte[] Write<T>(T message, Layout<T> layout, short version, bool flexible) where T : class, new()
    {
        using var writer = new WireWriter();
        layout.For(version, flexible).Write(writer, message);
        return writer.ToArray();
    }

    /// <summary>Creates a message with random values in all fields that exist in the given version of the
    /// message.</summary>
    private static object RandomMessage(Type type, IEnumerable layout, short version, Random random)
    {
        var message = Activator.CreateInstance(type)!;
        foreach (var field in layout)
        {
            var name = PropertyOf<string>(field, "Name");
            var versions = PropertyOf<Versions>(field, "Versions");
            var nullable = PropertyOf<Versions>(field, "NullableVersions");
            var member = type.GetField(name, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!;
            if (versions.Contains(version))
                member.SetValue(message, RandomValue(member.FieldType, nullable.Contains(version), version, random));
        }
        return message;
    }

    private static object? RandomValue(Type type, bool nullable, short version, Random random)
    {
        if (nullable && random.Next(4) == 0) return type.IsValueType ? Activator.CreateInstance(type) : null;
        if (type == typeof(bool)) return random.Next(2) == 1;
        if (type == typeof(sbyte)) return (sbyte)random.Next(-128, 128);
        if (type == typeof(short)) return (short)random.Next(short.MinValue, short.MaxValue + 1);
        if (type == typeof(ErrorCode)) return (ErrorCode)random.Next(-1, 90);
        if (type == typeof(int)) return random.Next();
        if (type == typeof(long)) return random.NextInt64() - random.NextInt64();
        if (type == typeof(double)) return random.NextDouble() * random.Next();
        if (type == typeof(string)) return new string('ö', random.Next(200));
        if (type == typeof(byte[])) return Encoding.ASCII.GetBytes(new string('b', random.Next(5) * random.Next(3000)));
        if (type == typeof(Records))
            return new Records(Encoding.ASCII.GetBytes(new string('r', random.Next(5) * random.Next(3000))));
        if (type == typeof(Guid)) return new Guid(random.Next(), 1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
        if (type.GetProperty("Layout")?.GetValue(null) is IEnumerable fields)
            return RandomMessage(type, fields, version, random);
        var elements = Array.CreateInstance(type.GetElementType()!, random.Next(3));
        var layout = type.GetElementType()!.GetProperty("Layout")?.GetValue(null) as IEnumerable;
        for (var i = 0; i < elements.Length; i++)
        {
            var element = layout is null
                ? RandomValue(type.GetElementType()!, false, version, random)
                : RandomMessage(type.GetElementType()!, layout, version, random);
            elements.SetValue(element, i);
        }
        return elements;
    }

    private static V PropertyOf<V>(object owner, string property) =>
        (V)owner.GetType().GetProperty(property)!.GetValue(owner)!;

    private static string Render(object? value) => value switch
    {
        null => "null",
        string text => text,
        Records records => records.IsNull ? "null" : Convert.ToHexString(records.Memory.Span),
        Array array => $"[{string.Join(',', array.Cast<object>().Select(Render))}]",
        _ when value.GetType().IsPrimitive || value is Enum or Guid => value.ToString()!,
        _ => "(" + string.Join(',', value.GetType().GetFields(BindingFlags.Public | BindingFlags.Instance)
            .Select(field => $"{field.Name}={Render(field.GetValue(value))}")) + ")",
    };
}
