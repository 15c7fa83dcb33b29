using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>An Apache Kafka partition leader asks the controller to store new ISRs (KIP-497).</summary>
internal sealed class AlterPartitionRequest : Message, IMessage<AlterPartitionRequest>
{
    public int BrokerId;
    public long BrokerEpoch = -1;
    public AlteredTopic[] Topics = [];

    public static Layout<AlterPartitionRequest> Layout { get; } = new()
    {
        { Int, m => ref m.BrokerId },
        { Long, m => ref m.BrokerEpoch },
        { Array(AlteredTopic.Layout), m => ref m.Topics },
    };
}

internal sealed class AlteredTopic
{
    public string Name = "";
    public Guid TopicId;
    public AlteredPartition[] Partitions = [];

    public static Layout<AlteredTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-1" },
        { Uuid, m => ref m.TopicId, "2+" },
        { Array(AlteredPartition.Layout), m => ref m.Partitions },
    };
}

/// <summary>
/// One partition's new ISR. <c>PartitionEpoch</c> is the znode version of the state that it replaces.
/// </summary>
internal sealed class AlteredPartition
{
    public int Index;
    public int LeaderEpoch;
    public int[] Isr = [];
    public FetchingReplica[] IsrWithEpochs = [];
    public sbyte LeaderRecoveryState;
    public int PartitionEpoch;

    public static Layout<AlteredPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.LeaderEpoch },
        { Array(Int), m => ref m.Isr, "0-2" },
        { Array(FetchingReplica.Layout), m => ref m.IsrWithEpochs, "3+" },
        { SignedByte, m => ref m.LeaderRecoveryState, "1+" },
        { Int, m => ref m.PartitionEpoch },
    };
}

internal sealed class AlterPartitionResponse : Message, IMessage<AlterPartitionResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public AlteredTopicResult[] Topics = [];

    public static Layout<AlterPartitionResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Array(AlteredTopicResult.Layout), m => ref m.Topics },
    };
}

internal sealed class AlteredTopicResult
{
    public string Name = "";
    public Guid TopicId;
    public AlteredPartitionResult[] Partitions = [];

    public static Layout<AlteredTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-1" },
        { Uuid, m => ref m.TopicId, "2+" },
        { Array(AlteredPartitionResult.Layout), m => ref m.Partitions },
    };
}

internal sealed class AlteredPartitionResult
{
    public int Index;
    public ErrorCode Error;
    public int Leader;
    public int LeaderEpoch;
    public int[] Isr = [];
    public sbyte LeaderRecoveryState;
    public int PartitionEpoch;

    public static Layout<AlteredPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { Int, m => ref m.Leader },
        { Int, m => ref m.LeaderEpoch },
        { Array(Int), m => ref m.Isr },
        { SignedByte, m => ref m.LeaderRecoveryState, "1+" },
        { Int, m => ref m.PartitionEpoch },
    };
}
