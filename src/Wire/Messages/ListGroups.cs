using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker for the consumer groups that it coordinates.</summary>
public sealed class ListGroupsRequest : Message, IMessage<ListGroupsRequest>
{
    public static Layout<ListGroupsRequest> Layout { get; } = [];
}

public sealed class ListGroupsResponse : Message, IMessage<ListGroupsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public ListedGroup[] Groups = [];

    public static Layout<ListGroupsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error },
        { Array(ListedGroup.Layout), m => ref m.Groups },
    };
}

public sealed class ListedGroup
{
    public string GroupId = "";
    public string ProtocolType = "";

    public static Layout<ListedGroup> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Text, m => ref m.ProtocolType },
    };
}
