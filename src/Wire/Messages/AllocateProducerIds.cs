using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>An Apache Kafka broker asks the controller for a block of producer ids (KIP-730).</summary>
internal sealed class AllocateProducerIdsRequest : Message, IMessage<AllocateProducerIdsRequest>
{
    public int BrokerId;
    public long BrokerEpoch = -1;

    public static Layout<AllocateProducerIdsRequest> Layout { get; } = new()
    {
        { Int, m => ref m.BrokerId },
        { Long, m => ref m.BrokerEpoch },
    };
}

internal sealed class AllocateProducerIdsResponse : Message, IMessage<AllocateProducerIdsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public long First;
    public int Count;

    public static Layout<AllocateProducerIdsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Long, m => ref m.First },
        { Int, m => ref m.Count },
    };
}
