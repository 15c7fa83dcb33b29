using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A client asks to become a member of a consumer group's next generation.</summary>
public sealed class JoinGroupRequest : Message, IMessage<JoinGroupRequest>
{
    public string GroupId = "";
    public int SessionTimeoutMs;

    /// <summary>How long the coordinator waits for this member to rejoin during a rebalance (KIP-62). Version 0 of the
    /// JoinGroup request lacks this field, so the session timeout applies instead.</summary>
    public int RebalanceTimeoutMs = -1;

    public string MemberId = "";
    public string? GroupInstanceId;
    public string ProtocolType = "";
    public JoinGroupProtocol[] Protocols = [];
    public string? Reason;

    public static Layout<JoinGroupRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Int, m => ref m.SessionTimeoutMs },
        { Int, m => ref m.RebalanceTimeoutMs, "1+" },
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "5+" },
        { Text, m => ref m.ProtocolType },
        { Array(JoinGroupProtocol.Layout), m => ref m.Protocols },
        { NullableText, m => ref m.Reason, "8+" },
    };
}

/// <summary>An assignment strategy that the member supports, such as <c>range</c>, and the member's data for this
/// strategy.</summary>
public sealed class JoinGroupProtocol
{
    public string Name = "";
    public byte[] Metadata = [];

    public static Layout<JoinGroupProtocol> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Bytes, m => ref m.Metadata },
    };
}

/// <summary>Describes the group's new generation. Only the group's leader receives the list of members.</summary>
public sealed class JoinGroupResponse : Message, IMessage<JoinGroupResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public int GenerationId = -1;

    /// <summary>From version 7 on, this may be null after an error.</summary>
    public string ProtocolName = "";

    public string Leader = "";
    public string MemberId = "";
    public JoinGroupMember[] Members = [];
    public string? ProtocolType;

    /// <summary>Tells a static leader that has rejoined to keep the group's assignment (KIP-814).</summary>
    public bool SkipAssignment;

    public static Layout<JoinGroupResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "2+" },
        { Code, m => ref m.Error },
        { Int, m => ref m.GenerationId },
        { NullableText, m => ref m.ProtocolType, "7+" },
        { TextOrNull, m => ref m.ProtocolName, "0+", NullableIn("7+") },
        { Text, m => ref m.Leader },
        { Bool, m => ref m.SkipAssignment, "9+" },
        { Text, m => ref m.MemberId },
        { Array(JoinGroupMember.Layout), m => ref m.Members },
    };
}

/// <summary>A member of the group, with its data for the assignment strategy that the group uses.</summary>
public sealed class JoinGroupMember
{
    public string MemberId = "";
    public string? GroupInstanceId;
    public byte[] Metadata = [];

    public static Layout<JoinGroupMember> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "5+" },
        { Bytes, m => ref m.Metadata },
    };
}
