using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the names of the resources that have settings (KIP-1142).</summary>
internal sealed class ListConfigResourcesRequest : Message, IMessage<ListConfigResourcesRequest>
{
    /// <summary>The resource types as in DescribeConfigs, or empty for all. Version 0 lists client metrics
    /// subscriptions.</summary>
    public sbyte[] Types = [];

    public static Layout<ListConfigResourcesRequest> Layout { get; } = new()
    {
        { Array(SignedByte), m => ref m.Types, "1+" },
    };
}

internal sealed class ListConfigResourcesResponse : Message, IMessage<ListConfigResourcesResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public ListedResource[] Resources = [];

    public static Layout<ListConfigResourcesResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Array(ListedResource.Layout), m => ref m.Resources },
    };
}

internal sealed class ListedResource
{
    public string Name = "";
    public sbyte Type;

    public static Layout<ListedResource> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { SignedByte, m => ref m.Type, "1+" },
    };
}
