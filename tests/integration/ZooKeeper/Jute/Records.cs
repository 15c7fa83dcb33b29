using System.Buffers;
using CsCheck;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Integration.ZooKeeper.Jute;

/// <summary>Tests the code that reads and writes the messages of ZooKeeper's protocol. The tests use random messages
/// and invalid bytes.</summary>
public sealed class Records
{
    private delegate void Check(int seed);

    public static TheoryData<string> Names()
    {
        var names = new TheoryData<string>();
        foreach (var type in Types) names.Add(type.Name);
        return names;
    }

    [Theory, MemberData(nameof(Names))]
    public void A_record_is_the_same_after_writing_and_reading(string name) =>
        CheckRandomRecords(name, nameof(RoundTrip));

    [Theory, MemberData(nameof(Names))]
    public void A_truncated_frame_is_rejected_with_a_reason(string name) => CheckRandomRecords(name, nameof(Truncated));

    [Theory, MemberData(nameof(Names))]
    public void Reading_random_bytes_allocates_memory_in_proportion_to_their_length(string name) =>
        CheckRandomRecords(name, nameof(Garbage));

    private static IEnumerable<Type> Types =>
        typeof(IRecord).Assembly.GetTypes().Where(t => t.IsValueType && t.IsAssignableTo(typeof(IRecord)))
            .OrderBy(t => t.Name, StringComparer.Ordinal);

    private static void CheckRandomRecords(string name, string check)
    {
        var type = Types.Single(t => t.Name == name);
        var method = typeof(Records)
            .GetMethod(check, System.Reflection.BindingFlags.NonPublic | System.Reflection.BindingFlags.Static)!;
        var call = method.MakeGenericMethod(type).CreateDelegate<Check>();
        Gen.Int.Sample(seed => call(seed), iter: 300, threads: 1);
    }

    private static T RandomRecord<T>(int seed) where T : struct, IRecord
    {
        var randomizer = new JuteRandomizer(new Random(seed));
        var value = default(T);
        randomizer.Record(ref value);
        return value;
    }

    private static byte[] Bytes<T>(T value) where T : struct, IRecord
    {
        var buffer = new ArrayBufferWriter<byte>();
        new JuteWriter(buffer).Write(value);
        return buffer.WrittenSpan.ToArray();
    }

    private static void RoundTrip<T>(int seed) where T : struct, IRecord
    {
        var value = RandomRecord<T>(seed);
        var bytes = Bytes(value);
        if (value is not IMultiItem) Assert.True(bytes.Length >= JuteSize.MinBytes<T>());
        var reader = new JuteReader(bytes);
        var read = reader.Read<T>();
        Assert.Equal(0, reader.Remaining);
        Assert.Equal(JuteText.Of(value), JuteText.Of(read));
    }

    private static void Truncated<T>(int seed) where T : struct, IRecord
    {
        var bytes = Bytes(RandomRecord<T>(seed));
        if (bytes.Length == 0) return;
        var cut = bytes.AsSpan(0, new Random(seed).Next(bytes.Length)).ToArray();
        // The last field may be missing, so this frame is valid.
        if (cut.Length == bytes.Length - 1 && typeof(T).GetFields().Any(f => f.FieldType == typeof(bool?))) return;
        Assert.NotEmpty(Assert.Throws<MalformedFrameException>(() => { new JuteReader(cut).Read<T>(); }).Message);
    }

    private static void Garbage<T>(int seed) where T : struct, IRecord
    {
        var random = new Random(seed);
        var bytes = Bytes(RandomRecord<T>(seed));
        if (random.Next(2) == 0) random.NextBytes(bytes);
        for (var i = random.Next(4); i > 0 && bytes.Length > 0; i--)
            bytes[random.Next(bytes.Length)] = (byte)(random.Next(2) == 0 ? 0x7f : random.Next(256));
        TryRead<T>(bytes);      // The first call compiles the code, which also allocates memory.
        var before = GC.GetAllocatedBytesForCurrentThread();
        TryRead<T>(bytes);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(allocated <= 64L * bytes.Length + 8192,
            $"{allocated} bytes allocated for a frame of {bytes.Length}");
    }

    private static void TryRead<T>(byte[] bytes) where T : struct, IRecord
    {
        try
        {
            new JuteReader(bytes).Read<T>();
        }
        catch (MalformedFrameException e)
        {
            Assert.NotEmpty(e.Message);
        }
    }
}
