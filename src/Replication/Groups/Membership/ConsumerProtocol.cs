namespace Reference.Replication.Groups.Membership;

/// <summary>The topics that a member wants to read, and the partitions that it already owns.</summary>
/// <param name="Topics">The topics that the member reads.</param>
/// <param name="Owned">The partitions that the member owns and would like to keep. An eager member owns none when it
/// joins.</param>
public sealed record Subscription(ImmutableArray<string> Topics, ImmutableSortedSet<TopicPartition> Owned);

/// <summary>Encodes and decodes the bytes that consumers exchange through the coordinator. The format is Kafka's
/// consumer protocol, versions 0 and 1.</summary>
/// <remarks>All numbers are big-endian. Both formats start with the version (int16). A subscription continues with its
/// topics (int32 count; each name with an int16 length) and user data (int32 length, or −1 for none). In version 1, the
/// partitions that the member owns follow (KIP-429). An assignment continues with its partitions and user data.
/// Partitions are stored by topic: an int32 count of topics, and for each topic its name, an int32 count and the int32
/// partition numbers.</remarks>
public static class ConsumerProtocol
{
    /// <summary>Encodes a group member's subscription in version 1 of Kafka's consumer protocol.</summary>
    public static Opaque Write(Subscription subscription) =>
        ClassicPayloads.Write(subscription.Topics, subscription.Owned);

    /// <summary>Encodes an assignment of partitions in version 1 of Kafka's consumer protocol.</summary>
    public static Opaque Write(ImmutableSortedSet<TopicPartition> assignment) => ClassicPayloads.Write(assignment);

    /// <summary>Decodes a subscription, or returns null if the bytes aren't a valid subscription.</summary>
    public static Subscription? ReadSubscription(Opaque bytes) =>
        ClassicPayloads.ReadSubscription(bytes) is { } read ? new(read.Topics, read.Owned) : null;

    /// <summary>Decodes an assignment of partitions, or returns null if the bytes are invalid. If there are no bytes at
    /// all, the assignment is empty.</summary>
    public static ImmutableSortedSet<TopicPartition>? ReadAssignment(Opaque bytes) =>
        ClassicPayloads.ReadAssignment(bytes);
}
