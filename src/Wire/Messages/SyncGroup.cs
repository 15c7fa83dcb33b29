using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A member asks for its assigned partitions. The request of the group's leader contains the assignments of
/// all members.</summary>
public sealed class SyncGroupRequest : Message, IMessage<SyncGroupRequest>
{
    public string GroupId = "";
    public int GenerationId;
    public string MemberId = "";
    public string? GroupInstanceId;
    public SyncGroupAssignment[] Assignments = [];
    public string? ProtocolType;
    public string? ProtocolName;

    public static Layout<SyncGroupRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Int, m => ref m.GenerationId },
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "3+" },
        { NullableText, m => ref m.ProtocolType, "5+" },
        { NullableText, m => ref m.ProtocolName, "5+" },
        { Array(SyncGroupAssignment.Layout), m => ref m.Assignments },
    };
}

public sealed class SyncGroupAssignment
{
    public string MemberId = "";
    public byte[] Assignment = [];

    public static Layout<SyncGroupAssignment> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { Bytes, m => ref m.Assignment },
    };
}

public sealed class SyncGroupResponse : Message, IMessage<SyncGroupResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public byte[] Assignment = [];
    public string? ProtocolType;
    public string? ProtocolName;

    public static Layout<SyncGroupResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ProtocolType, "5+" },
        { NullableText, m => ref m.ProtocolName, "5+" },
        { Bytes, m => ref m.Assignment },
    };
}
