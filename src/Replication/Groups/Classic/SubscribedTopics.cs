using System.Buffers.Binary;
using System.Text;

namespace Reference.Replication.Groups;

/// <summary>
/// Parses the subscribed topics from a member's metadata, which is otherwise opaque to the coordinator. Every version
/// of a subscription begins with its version (int16) and its topics (int32 count; each name with an int16 length).
/// </summary>
internal static class SubscribedTopics
{
    /// <summary>
    /// Returns the subscribed topics, or null if the group isn't a consumer group or the bytes are malformed.
    /// </summary>
    public static ImmutableSortedSet<string>? Of(Group group, Opaque metadata)
    {
        var rest = metadata.Bytes.AsSpan();
        if (group.ProtocolType != "consumer" || rest.Length < sizeof(short) + sizeof(int)) return null;
        var count = BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(short)..]);
        var topics = ImmutableSortedSet.CreateBuilder<string>(StringComparer.Ordinal);
        for (rest = rest[(sizeof(short) + sizeof(int))..]; count > 0; count--)
        {
            if (!BinaryPrimitives.TryReadUInt16BigEndian(rest, out var length)) return null;
            rest = rest[sizeof(short)..];
            if (length > rest.Length) return null;
            topics.Add(Encoding.UTF8.GetString(rest[..length]));
            rest = rest[length..];
        }
        return count == 0 ? topics.ToImmutable() : null;
    }
}
