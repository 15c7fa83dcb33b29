using System.Buffers.Binary;
using Reference.Replication;

namespace Reference.Wire.Protocol;

/// <summary>Converts a topic's id between the type of the messages and that of the cores.</summary>
internal static class TopicUuids
{
    public static Guid ToGuid(this TopicUuid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(bytes, id.High);
        BinaryPrimitives.WriteInt64BigEndian(bytes[8..], id.Low);
        return new(bytes, bigEndian: true);
    }

    public static TopicUuid ToTopicUuid(this Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        return new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[8..]));
    }
}
