using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Offsets;

/// <summary>The key of a record that stores a committed offset. Versions 0 and 1 of the key format have the same
/// fields.</summary>
public sealed class OffsetKey
{
    public string Group = "";
    public string Topic = "";
    public int Partition;

    public static Layout<OffsetKey> Layout { get; } = new()
    {
        { Text, m => ref m.Group },
        { Text, m => ref m.Topic },
        { Int, m => ref m.Partition },
    };
}

/// <summary>An offset that a group has committed for one partition. Brokers write version 3 of this format, or 1 for
/// a time of expiry, and can read versions 0 to 4.</summary>
public sealed class OffsetValue
{
    public long Offset;
    public int LeaderEpoch = -1;
    public string Metadata = "";
    public long CommitTimestamp;
    public long ExpireTimestamp = -1;

    public static Layout<OffsetValue> Layout { get; } = new()
    {
        { Long, m => ref m.Offset },
        { Int, m => ref m.LeaderEpoch, "3+" },
        { Text, m => ref m.Metadata },
        { Long, m => ref m.CommitTimestamp },
        { Long, m => ref m.ExpireTimestamp, "1" },
    };
}

/// <summary>The key of a record that stores a consumer group's generation in the offsets topic. The key uses format
/// version 2.</summary>
public sealed class GroupKey
{
    public string Group = "";

    public static Layout<GroupKey> Layout { get; } = new() { { Text, m => ref m.Group } };
}

/// <summary>A consumer group's membership after a rebalance, as stored in the topic <c>__consumer_offsets</c>. Brokers
/// write this record value with schema version 3, and can read versions 0 to 4.</summary>
public sealed class GroupValue
{
    public string ProtocolType = "";
    public int Generation;
    public string? Protocol;
    public string? Leader;
    public long CurrentStateTimestamp = -1;
    public MemberValue[] Members = [];

    public static Layout<GroupValue> Layout { get; } = new()
    {
        { Text, m => ref m.ProtocolType },
        { Int, m => ref m.Generation },
        { NullableText, m => ref m.Protocol },
        { NullableText, m => ref m.Leader },
        { Long, m => ref m.CurrentStateTimestamp, "2+" },
        { Array(MemberValue.Layout), m => ref m.Members },
    };
}

/// <summary>A member of a group, with its subscription and its assigned partitions.</summary>
public sealed class MemberValue
{
    public string MemberId = "";
    public string? GroupInstanceId;
    public string ClientId = "";
    public string ClientHost = "";
    public int RebalanceTimeoutMs = -1;
    public int SessionTimeoutMs;
    public byte[] Subscription = [];
    public byte[] Assignment = [];

    public static Layout<MemberValue> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "3+" },
        { Text, m => ref m.ClientId },
        { Text, m => ref m.ClientHost },
        { Int, m => ref m.RebalanceTimeoutMs, "1+" },
        { Int, m => ref m.SessionTimeoutMs },
        { Bytes, m => ref m.Subscription },
        { Bytes, m => ref m.Assignment },
    };
}
