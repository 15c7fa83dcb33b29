using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Deletes some committed offsets of a consumer group (KIP-496).</summary>
public sealed class OffsetDeleteRequest : Message, IMessage<OffsetDeleteRequest>
{
    public string GroupId = "";
    public OffsetFetchTopic[] Topics = [];

    public static Layout<OffsetDeleteRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Array(OffsetFetchTopic.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetDeleteResponse : Message, IMessage<OffsetDeleteResponse>
{
    public ErrorCode Error;
    public int ThrottleTimeMs;
    public OffsetCommitTopicResult[] Topics = [];

    public static Layout<OffsetDeleteResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Int, m => ref m.ThrottleTimeMs },
        { Array(OffsetCommitTopicResult.Layout), m => ref m.Topics },
    };
}
