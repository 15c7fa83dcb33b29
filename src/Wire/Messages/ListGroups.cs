using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker for the consumer groups that it coordinates.</summary>
public sealed class ListGroupsRequest : Message, IMessage<ListGroupsRequest>
{
    /// <summary>The states of the groups to list. Empty means all.</summary>
    public string[] StatesFilter = [];

    /// <summary>The types of the groups to list, such as <c>classic</c>. Empty means all.</summary>
    public string[] TypesFilter = [];

    public static Layout<ListGroupsRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.StatesFilter, "4+" },
        { Array(Text), m => ref m.TypesFilter, "5+" },
    };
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
    public string GroupState = "";
    public string GroupType = "";

    public static Layout<ListedGroup> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Text, m => ref m.ProtocolType },
        { Text, m => ref m.GroupState, "4+" },
        { Text, m => ref m.GroupType, "5+" },
    };
}
