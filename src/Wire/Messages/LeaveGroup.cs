using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Removes members from a consumer group. Before version 3, a request removes only one member.</summary>
public sealed class LeaveGroupRequest : Message, IMessage<LeaveGroupRequest>
{
    public string GroupId = "";
    public string MemberId = "";
    public LeavingMember[] Members = [];

    public static Layout<LeaveGroupRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Text, m => ref m.MemberId, "0-2" },
        { Array(LeavingMember.Layout), m => ref m.Members, "3+" },
    };
}

/// <summary>The member to remove. If the member id is empty, the instance id identifies the member.</summary>
public sealed class LeavingMember
{
    public string MemberId = "";
    public string? GroupInstanceId;
    public string? Reason;

    public static Layout<LeavingMember> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId },
        { NullableText, m => ref m.Reason, "5+" },
    };
}

public sealed class LeaveGroupResponse : Message, IMessage<LeaveGroupResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public LeftMember[] Members = [];

    public static Layout<LeaveGroupResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error },
        { Array(LeftMember.Layout), m => ref m.Members, "3+" },
    };
}

public sealed class LeftMember
{
    public string MemberId = "";
    public string? GroupInstanceId;
    public ErrorCode Error;

    public static Layout<LeftMember> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId },
        { Code, m => ref m.Error },
    };
}
