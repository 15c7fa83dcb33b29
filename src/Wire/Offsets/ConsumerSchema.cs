using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Offsets;

/// <summary>The value of a group's epoch, and of its assignment's. The tagged number is a hash of the topics for the
/// first, and a time for the second.</summary>
internal sealed class EpochValue
{
    public int Epoch;
    public long Detail;

    public static Layout<EpochValue> Layout { get; } = new()
    {
        { Int, m => ref m.Epoch },
        { Long, m => ref m.Detail, "0+", 0 },
    };
}

internal sealed class ConsumerMemberValue
{
    public string? InstanceId;
    public string? RackId;
    public string ClientId = "";
    public string ClientHost = "";
    public string[] Topics = [];
    public string? Regex;
    public int RebalanceTimeoutMs;
    public string? Assignor;
    public ClassicMemberValue? Classic;

    public static Layout<ConsumerMemberValue> Layout { get; } = new()
    {
        { NullableText, m => ref m.InstanceId },
        { NullableText, m => ref m.RackId },
        { Text, m => ref m.ClientId },
        { Text, m => ref m.ClientHost },
        { Array(Text), m => ref m.Topics },
        { NullableText, m => ref m.Regex },
        { Int, m => ref m.RebalanceTimeoutMs },
        { NullableText, m => ref m.Assignor },
        { Optional(ClassicMemberValue.Layout), m => ref m.Classic, "0+", 0 },
    };
}

internal sealed class ClassicMemberValue
{
    public int SessionTimeoutMs;
    public Messages.JoinGroupProtocol[] Protocols = [];

    public static Layout<ClassicMemberValue> Layout { get; } = new()
    {
        { Int, m => ref m.SessionTimeoutMs },
        { Array(Messages.JoinGroupProtocol.Layout), m => ref m.Protocols },
    };
}

internal sealed class AssignmentValue
{
    public const sbyte Stable = 0, Unrevoked = 1, Unreleased = 2;

    public int Epoch;
    public int PreviousEpoch;
    public sbyte State;
    public HeldTopic[] Assigned = [];
    public HeldTopic[] Revoking = [];

    public static Layout<AssignmentValue> Layout { get; } = new()
    {
        { Int, m => ref m.Epoch },
        { Int, m => ref m.PreviousEpoch },
        { SignedByte, m => ref m.State },
        { Array(HeldTopic.Layout), m => ref m.Assigned },
        { Array(HeldTopic.Layout), m => ref m.Revoking },
    };
}

internal sealed class HeldTopic
{
    public Guid TopicId;
    public int[] Partitions = [];

    /// <summary>The epoch in which the member got each partition. Without them, it is the member's.</summary>
    public int[]? Epochs;

    public static Layout<HeldTopic> Layout { get; } = new()
    {
        { Uuid, m => ref m.TopicId },
        { Array(Int), m => ref m.Partitions },
        { NullableArray(Int), m => ref m.Epochs, "0+", 0 },
    };
}

internal sealed class RegexValue
{
    public string[] Topics = [];
    public long Version;
    public long Timestamp;

    public static Layout<RegexValue> Layout { get; } = new()
    {
        { Array(Text), m => ref m.Topics },
        { Long, m => ref m.Version },
        { Long, m => ref m.Timestamp },
    };
}
