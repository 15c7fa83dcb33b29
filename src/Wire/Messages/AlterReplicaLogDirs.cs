using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker to move replicas between its log directories.</summary>
internal sealed class AlterReplicaLogDirsRequest : Message, IMessage<AlterReplicaLogDirsRequest>
{
    public LogDirPartitions[] Dirs = [];

    public static Layout<AlterReplicaLogDirsRequest> Layout { get; } = new()
    {
        { Array(LogDirPartitions.Layout), m => ref m.Dirs },
    };
}

internal sealed class LogDirPartitions
{
    public string Path = "";
    public TopicPartitions[] Topics = [];

    public static Layout<LogDirPartitions> Layout { get; } = new()
    {
        { Text, m => ref m.Path },
        { Array(TopicPartitions.Layout), m => ref m.Topics },
    };
}

internal sealed class AlterReplicaLogDirsResponse : Message, IMessage<AlterReplicaLogDirsResponse>
{
    public int ThrottleTimeMs;
    public TopicErrors[] Topics = [];

    public static Layout<AlterReplicaLogDirsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(TopicErrors.Layout), m => ref m.Topics },
    };
}
