using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the cluster's id, brokers and controller (KIP-700).</summary>
internal sealed class DescribeClusterRequest : Message, IMessage<DescribeClusterRequest>
{
    public bool IncludeClusterAuthorizedOperations;

    /// <summary>1 asks for brokers, 2 for the controllers of KRaft.</summary>
    public sbyte EndpointType = 1;

    /// <summary>Only KRaft has brokers that are registered but fenced.</summary>
    public bool IncludeFencedBrokers;

    public static Layout<DescribeClusterRequest> Layout { get; } = new()
    {
        { Bool, m => ref m.IncludeClusterAuthorizedOperations },
        { SignedByte, m => ref m.EndpointType, "1+" },
        { Bool, m => ref m.IncludeFencedBrokers, "2+" },
    };
}

internal sealed class DescribeClusterResponse : Message, IMessage<DescribeClusterResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public sbyte EndpointType = 1;
    public string ClusterId = "";
    public int ControllerId = -1;
    public DescribedBroker[] Brokers = [];
    public int ClusterAuthorizedOperations = int.MinValue;

    public static Layout<DescribeClusterResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { SignedByte, m => ref m.EndpointType, "1+" },
        { Text, m => ref m.ClusterId },
        { Int, m => ref m.ControllerId },
        { Array(DescribedBroker.Layout), m => ref m.Brokers },
        { Int, m => ref m.ClusterAuthorizedOperations },
    };
}

internal sealed class DescribedBroker
{
    public int NodeId;
    public string Host = "";
    public int Port;
    public string? Rack;
    public bool IsFenced;

    public static Layout<DescribedBroker> Layout { get; } = new()
    {
        { Int, m => ref m.NodeId },
        { Text, m => ref m.Host },
        { Int, m => ref m.Port },
        { NullableText, m => ref m.Rack },
        { Bool, m => ref m.IsFenced, "2+" },
    };
}
