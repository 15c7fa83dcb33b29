using System.Text;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Specifications.Groups.Assignments;

/// <summary>Specifies how Kafka's consumers encode subscriptions and assignments.</summary>
internal static class WireFormat
{
    private const int CurrentVersion = 1, NoUserData = -1;

    public static Opaque Encode(Subscription subscription, int version = CurrentVersion, byte[]? userData = null) =>
        new([
            .. Int16(version), .. List(subscription.Topics, Text), .. UserData(userData),
            .. version == 0 ? [] : Partitions(subscription.Owned),
        ]);

    public static Opaque Encode(IEnumerable<TopicPartition> assignment, int version = CurrentVersion) =>
        new([.. Int16(version), .. Partitions(assignment), .. UserData(null)]);

    /// <summary>Decodes a subscription, or returns null if the bytes are invalid. Additional bytes at the end are
    /// allowed, because later versions add fields there.</summary>
    public static Subscription? DecodeSubscription(Opaque bytes)
    {
        var reader = new Reader(bytes);
        var version = reader.NonNegative(sizeof(short));
        var topics = reader.List(reader.Text);
        reader.SkipUserData();
        var owned = version == 0 ? [] : reader.Partitions();
        return reader.IsValid ? new([.. topics], owned) : null;
    }

    /// <summary>Decodes an assignment, or returns null if the bytes are invalid. An empty message is a valid assignment
    /// without partitions.</summary>
    public static ImmutableSortedSet<TopicPartition>? DecodeAssignment(Opaque bytes)
    {
        var reader = new Reader(bytes);
        reader.NonNegative(sizeof(short));
        var partitions = reader.Partitions();
        return reader.IsValid || bytes.Bytes.IsEmpty ? partitions : null;
    }

    private static byte[] Int32(int value) => [(byte)(value >> 24), (byte)(value >> 16), .. Int16(value)];

    private static byte[] Int16(int value) => [(byte)(value >> 8), (byte)value];

    private static byte[] Text(string text) =>
        [.. Int16(Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];

    private static byte[] UserData(byte[]? data) => data is null ? Int32(NoUserData) : List(data, one => [one]);

    private static byte[] List<T>(IEnumerable<T> items, Func<T, byte[]> encode) =>
        [.. Int32(items.Count()), .. items.SelectMany(encode)];

    private static byte[] Partitions(IEnumerable<TopicPartition> partitions) =>
        List(partitions.ToLookup(p => p.Topic, p => p.Partition), topic => [.. Text(topic.Key), .. List(topic, Int32)]);

    /// <summary>Decodes the fields of a consumer's subscription or assignment. <c>IsValid</c> becomes false if the
    /// bytes end too soon. It also becomes false if a version number, a list length or a string length is
    /// negative.</summary>
    private sealed class Reader(Opaque bytes)
    {
        private readonly Queue<byte> _rest = new(bytes.Bytes);

        public bool IsValid { get; private set; } = true;

        public int NonNegative(int size)
        {
            var number = Number(size);
            IsValid &= number >= 0;
            return number;
        }

        public List<T> List<T>(Func<T> read) => Repeat(NonNegative(sizeof(int)), read);

        public string Text() => Encoding.UTF8.GetString(Repeat(NonNegative(sizeof(short)), Byte).ToArray());

        public void SkipUserData() => Repeat(Number(sizeof(int)), Byte);

        public ImmutableSortedSet<TopicPartition> Partitions() => [.. List(Topic).SelectMany(topic => topic)];

        private List<TopicPartition> Topic()
        {
            var topic = Text();
            return List(() => new TopicPartition(topic, Number(sizeof(int))));
        }

        private int Number(int size)
        {
            int number = (sbyte)Byte();
            for (var read = 1; read < size; read++) number = (number << 8) | Byte();
            return number;
        }

        private byte Byte()
        {
            IsValid &= _rest.TryDequeue(out var next);
            return next;
        }

        private List<T> Repeat<T>(int count, Func<T> read)
        {
            List<T> items = [];
            while (IsValid && items.Count < count) items.Add(read());
            return items;
        }
    }
}
