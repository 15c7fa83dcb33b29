using System.Buffers.Binary;
using System.Text;

namespace Reference.Replication.Groups;

internal sealed record ClassicSubscription(ImmutableArray<string> Topics, ImmutableSortedSet<TopicPartition> Owned);

/// <summary>The codec behind <see cref="Membership.ConsumerProtocol"/>, which describes the bytes. A coordinator needs
/// it too, for the classic members of a consumer group.</summary>
internal static class ClassicPayloads
{
    public static Opaque Write(ImmutableArray<string> topics, ImmutableSortedSet<TopicPartition> owned)
    {
        var to = new Writer();
        to.Int16(1);
        to.Int32(topics.Length);
        foreach (var topic in topics) to.Text(topic);
        to.Int32(-1);
        to.Partitions(owned);
        return to.Done();
    }

    public static Opaque Write(ImmutableSortedSet<TopicPartition> assignment)
    {
        var to = new Writer();
        to.Int16(1);
        to.Partitions(assignment);
        to.Int32(-1);
        return to.Done();
    }

    public static ClassicSubscription? ReadSubscription(Opaque bytes)
    {
        var from = new Reader(bytes.Bytes.AsSpan());
        if (!from.TryInt16(out var version) || version < 0 || !from.TryCount(out var count)) return null;
        var topics = ImmutableArray.CreateBuilder<string>();
        for (var i = 0; i < count; i++)
        {
            if (!from.TryText(out var topic)) return null;
            topics.Add(topic);
        }
        if (!from.TrySkipBytes()) return null;
        var owned = ImmutableSortedSet<TopicPartition>.Empty;
        return version == 0 || from.TryPartitions(out owned) ? new(topics.ToImmutable(), owned) : null;
    }

    public static ImmutableSortedSet<TopicPartition>? ReadAssignment(Opaque bytes)
    {
        if (bytes.Bytes.IsEmpty) return [];
        var from = new Reader(bytes.Bytes.AsSpan());
        return from.TryInt16(out var version) && version >= 0 && from.TryPartitions(out var partitions)
            ? partitions
            : null;
    }

    /// <summary>Returns whether an assignment carries more than partitions, as those of Kafka Streams do.</summary>
    public static bool HasUserData(Opaque assignment)
    {
        var from = new Reader(assignment.Bytes.AsSpan());
        return from.TryInt16(out _) && from.TryPartitions(out _) && from.TryInt32(out var length) && length > 0;
    }

    private sealed class Writer
    {
        private readonly ImmutableArray<byte>.Builder _bytes = ImmutableArray.CreateBuilder<byte>();

        public void Int16(int value)
        {
            _bytes.Add((byte)(value >> 8));
            _bytes.Add((byte)value);
        }

        public void Int32(int value)
        {
            Int16(value >> 16);
            Int16(value);
        }

        public void Text(string text)
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            Int16(bytes.Length);
            _bytes.AddRange(bytes);
        }

        public void Partitions(ImmutableSortedSet<TopicPartition> partitions)
        {
            var topics = partitions.GroupBy(p => p.Topic).ToList();
            Int32(topics.Count);
            foreach (var topic in topics)
            {
                Text(topic.Key);
                Int32(topic.Count());
                foreach (var partition in topic) Int32(partition.Partition);
            }
        }

        public Opaque Done() => new(_bytes.ToImmutable());
    }

    private ref struct Reader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;

        public bool TryInt16(out short value)
        {
            if (!BinaryPrimitives.TryReadInt16BigEndian(_rest, out value)) return false;
            _rest = _rest[2..];
            return true;
        }

        public bool TryInt32(out int value)
        {
            if (!BinaryPrimitives.TryReadInt32BigEndian(_rest, out value)) return false;
            _rest = _rest[4..];
            return true;
        }

        /// <summary>Reads how many elements follow. Returns false if the count is negative, or greater than the
        /// number of remaining bytes.</summary>
        public bool TryCount(out int count) => TryInt32(out count) && count >= 0 && count <= _rest.Length;

        public bool TryText(out string text)
        {
            text = "";
            if (!TryInt16(out var length) || length < 0 || length > _rest.Length) return false;
            text = Encoding.UTF8.GetString(_rest[..length]);
            _rest = _rest[length..];
            return true;
        }

        public bool TrySkipBytes()
        {
            if (!TryInt32(out var length) || length > _rest.Length) return false;
            if (length > 0) _rest = _rest[length..];
            return true;
        }

        public bool TryPartitions(out ImmutableSortedSet<TopicPartition> partitions)
        {
            partitions = [];
            if (!TryCount(out var topics)) return false;
            var all = ImmutableSortedSet.CreateBuilder<TopicPartition>();
            for (var t = 0; t < topics; t++)
            {
                if (!TryText(out var topic) || !TryCount(out var count)) return false;
                for (var i = 0; i < count; i++)
                {
                    if (!TryInt32(out var partition)) return false;
                    all.Add(new(topic, partition));
                }
            }
            partitions = all.ToImmutable();
            return true;
        }
    }
}
