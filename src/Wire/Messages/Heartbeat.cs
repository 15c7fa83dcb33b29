using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A member of a consumer group sends heartbeats to the coordinator to show that the member is
/// alive.</summary>
public sealed class HeartbeatRequest : Message, IMessage<HeartbeatRequest>
{
    public string GroupId = "";
    public int GenerationId;
    public string MemberId = "";
    public string? GroupInstanceId;

    public static Layout<HeartbeatRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Int, m => ref m.GenerationId },
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "3+" },
    };
}

/// <summary>The coordinator's response to a heartbeat. After an error, the member must join its group again or find
/// another coordinator.</summary>
public sealed class HeartbeatResponse : Message, IMessage<HeartbeatResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;

    public static Layout<HeartbeatResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error },
    };
}
