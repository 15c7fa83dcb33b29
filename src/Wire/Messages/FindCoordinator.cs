using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks which broker coordinates a consumer group.</summary>
public sealed class FindCoordinatorRequest : Message, IMessage<FindCoordinatorRequest>
{
    public string Key = "";

    /// <summary>0 if the key is the id of a group, 1 if the key is a producer's transactional id.</summary>
    public sbyte KeyType;

    public static Layout<FindCoordinatorRequest> Layout { get; } = new()
    {
        { Text, m => ref m.Key },
        { SignedByte, m => ref m.KeyType, "1+" },
    };
}

public sealed class FindCoordinatorResponse : Message, IMessage<FindCoordinatorResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public int NodeId = -1;
    public string Host = "";
    public int Port = -1;

    public static Layout<FindCoordinatorResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "1+" },
        { Int, m => ref m.NodeId },
        { Text, m => ref m.Host },
        { Int, m => ref m.Port },
    };
}
