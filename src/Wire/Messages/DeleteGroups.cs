using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Deletes consumer groups and their committed offsets.</summary>
public sealed class DeleteGroupsRequest : Message, IMessage<DeleteGroupsRequest>
{
    public string[] Groups = [];

    public static Layout<DeleteGroupsRequest> Layout { get; } = new() { { Array(Text), m => ref m.Groups } };
}

public sealed class DeleteGroupsResponse : Message, IMessage<DeleteGroupsResponse>
{
    public int ThrottleTimeMs;
    public DeletedGroup[] Results = [];

    public static Layout<DeleteGroupsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(DeletedGroup.Layout), m => ref m.Results },
    };
}

public sealed class DeletedGroup
{
    public string GroupId = "";
    public ErrorCode Error;

    public static Layout<DeletedGroup> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Code, m => ref m.Error },
    };
}
