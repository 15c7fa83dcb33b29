using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to delete topics.</summary>
public sealed class DeleteTopicsRequest : Message, IMessage<DeleteTopicsRequest>
{
    public string[] Names = [];
    public int TimeoutMs;

    public static Layout<DeleteTopicsRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.Names },
        { Int, m => ref m.TimeoutMs },
    };
}

public sealed class DeleteTopicsResponse : Message, IMessage<DeleteTopicsResponse>
{
    public int ThrottleTimeMs;
    public DeletableTopicResult[] Topics = [];

    public static Layout<DeleteTopicsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Array(DeletableTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class DeletableTopicResult
{
    public string Name = "";
    public ErrorCode Error;

    public static Layout<DeletableTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Code, m => ref m.Error },
    };
}
