using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to delete topics.</summary>
public sealed class DeleteTopicsRequest : Message, IMessage<DeleteTopicsRequest>
{
    public string[] Names = [];
    public int TimeoutMs;

    /// <summary>Replaces <see cref="Names"/> from version 6 on.</summary>
    public DeletableTopic[] Topics = [];

    public static Layout<DeleteTopicsRequest> Layout { get; } = new()
    {
        { Array(DeletableTopic.Layout), m => ref m.Topics, "6+" },
        { Array(Text), m => ref m.Names, "0-5" },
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
    /// <summary>Null if the client asked for an id that no topic has.</summary>
    public string Name = "";

    public ErrorCode Error;
    public Guid TopicId;
    public string? ErrorMessage;

    public static Layout<DeletableTopicResult> Layout { get; } = new()
    {
        { TextOrNull, m => ref m.Name, "0+", NullableIn("6+") },
        { Uuid, m => ref m.TopicId, "6+" },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "5+" },
    };
}

/// <summary>A topic to delete, by either its name or its id.</summary>
public sealed class DeletableTopic
{
    public string? Name;
    public Guid TopicId;

    public static Layout<DeletableTopic> Layout { get; } = new()
    {
        { NullableText, m => ref m.Name },
        { Uuid, m => ref m.TopicId },
    };
}
