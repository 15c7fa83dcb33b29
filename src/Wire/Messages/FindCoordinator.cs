using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks which broker coordinates a consumer group.</summary>
public sealed class FindCoordinatorRequest : Message, IMessage<FindCoordinatorRequest>
{
    public string Key = "";

    /// <summary>0 if the key is the id of a group, 1 if the key is a producer's transactional id.</summary>
    public sbyte KeyType;

    /// <summary>Replaces <see cref="Key"/> from version 4 on.</summary>
    public string[] Keys = [];

    public static Layout<FindCoordinatorRequest> Layout { get; } = new()
    {
        { Text, m => ref m.Key, "0-3" },
        { SignedByte, m => ref m.KeyType, "1+" },
        { Array(Text), m => ref m.Keys, "4+" },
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
    public FoundCoordinator[] Coordinators = [];

    public static Layout<FindCoordinatorResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error, "0-3" },
        { NullableText, m => ref m.ErrorMessage, "1-3" },
        { Int, m => ref m.NodeId, "0-3" },
        { Text, m => ref m.Host, "0-3" },
        { Int, m => ref m.Port, "0-3" },
        { Array(FoundCoordinator.Layout), m => ref m.Coordinators, "4+" },
    };
}

public sealed class FoundCoordinator
{
    public string Key = "";
    public int NodeId = -1;
    public string Host = "";
    public int Port = -1;
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<FoundCoordinator> Layout { get; } = new()
    {
        { Text, m => ref m.Key },
        { Int, m => ref m.NodeId },
        { Text, m => ref m.Host },
        { Int, m => ref m.Port },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
