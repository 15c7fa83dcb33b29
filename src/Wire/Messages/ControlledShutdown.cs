using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Before a broker stops, it asks the controller to choose other leaders for its partitions.</summary>
public sealed class ControlledShutdownRequest : Message, IMessage<ControlledShutdownRequest>
{
    public int BrokerId;
    public long BrokerEpoch = -1;

    public static Layout<ControlledShutdownRequest> Layout { get; } = new()
    {
        { Int, m => ref m.BrokerId },
        { Long, m => ref m.BrokerEpoch, "2+" },
    };
}

public sealed class ControlledShutdownResponse : Message, IMessage<ControlledShutdownResponse>
{
    public ErrorCode Error;
    public RemainingPartition[] Remaining = [];

    public static Layout<ControlledShutdownResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Array(RemainingPartition.Layout), m => ref m.Remaining },
    };
}

/// <summary>A partition that a broker still leads while that broker is shutting down.</summary>
public sealed class RemainingPartition
{
    public string Topic = "";
    public int Index;

    public static Layout<RemainingPartition> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Index },
    };
}
