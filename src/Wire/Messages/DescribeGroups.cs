using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the state and the members of consumer groups.</summary>
public sealed class DescribeGroupsRequest : Message, IMessage<DescribeGroupsRequest>
{
    public string[] Groups = [];
    public bool IncludeAuthorizedOperations;

    public static Layout<DescribeGroupsRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.Groups },
        { Bool, m => ref m.IncludeAuthorizedOperations, "3+" },
    };
}

public sealed class DescribeGroupsResponse : Message, IMessage<DescribeGroupsResponse>
{
    public int ThrottleTimeMs;
    public DescribedGroup[] Groups = [];

    public static Layout<DescribeGroupsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Array(DescribedGroup.Layout), m => ref m.Groups },
    };
}

public sealed class DescribedGroup
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public string GroupId = "";

    /// <summary>The group's state, which is Empty, PreparingRebalance, CompletingRebalance or Stable. The state of a
    /// group that doesn't exist is Dead.</summary>
    public string State = "";

    public string ProtocolType = "";

    /// <summary>The name of the assignment strategy that the group uses, such as <c>range</c>.</summary>
    public string ProtocolData = "";

    public DescribedMember[] Members = [];

    /// <summary>A bit set of the operations that the client is allowed to perform. int.MinValue means that the set is
    /// unknown.</summary>
    public int AuthorizedOperations = int.MinValue;

    public static Layout<DescribedGroup> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "6+" },
        { Text, m => ref m.GroupId },
        { Text, m => ref m.State },
        { Text, m => ref m.ProtocolType },
        { Text, m => ref m.ProtocolData },
        { Array(DescribedMember.Layout), m => ref m.Members },
        { Int, m => ref m.AuthorizedOperations, "3+" },
    };
}

public sealed class DescribedMember
{
    public string MemberId = "";
    public string? GroupInstanceId;
    public string ClientId = "";
    public string ClientHost = "";
    public byte[] Metadata = [];
    public byte[] Assignment = [];

    public static Layout<DescribedMember> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.GroupInstanceId, "4+" },
        { Text, m => ref m.ClientId },
        { Text, m => ref m.ClientHost },
        { Bytes, m => ref m.Metadata },
        { Bytes, m => ref m.Assignment },
    };
}
