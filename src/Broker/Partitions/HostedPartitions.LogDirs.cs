using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Wire.Messages;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class handles the requests about the broker's log directories.</summary>
public sealed partial class HostedPartitions
{
    internal ValueTask<DescribeLogDirsResponse> DescribeLogDirs(DescribeLogDirsRequest request)
    {
        var wanted = request.Topics?.SelectMany(t => t.Partitions, (t, at) => new PartitionId(t.Name, at)).ToHashSet();
        var spaces = _folders.All.Select(folder => folder.Space()).ToArray();
        return Ask(() => new DescribeLogDirsResponse
        {
            Dirs = [.. _folders.All.Zip(spaces, (folder, space) => new DescribedLogDir
            {
                Path = folder.Name,
                Topics = LogsIn(folder, wanted),
                TotalBytes = space.Total,
                UsableBytes = space.Usable,
            })],
        });
    }

    internal ValueTask<AlterReplicaLogDirsResponse> AlterReplicaLogDirs(AlterReplicaLogDirsRequest request)
    {
        var targets = new Dictionary<PartitionId, string>();        // If a partition is named twice, the last counts.
        foreach (var dir in request.Dirs)
            foreach (var topic in dir.Topics)
                foreach (var index in topic.Partitions) targets[new(topic.Name, index)] = dir.Path;
        return Ask(() => new AlterReplicaLogDirsResponse
        {
            Topics = [.. targets.GroupBy(one => one.Key.Topic).Select(topic => new TopicErrors
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(one =>
                    new PartitionResult { Index = one.Key.Partition, Error = _moves.Begin(one.Key, one.Value) })],
            })],
        });
    }

    private LogDirTopic[] LogsIn(LogFolder folder, HashSet<PartitionId>? wanted) =>
    [
        .. from partition in _partitions.Values
           where wanted?.Contains(partition.Id) ?? true
           let isFuture = partition.Future?.Target == folder
           where isFuture || folder.Logs.ContainsKey(partition.Id)
           orderby partition.Id
           group partition.DescribeLog(isFuture) by partition.Id.Topic into topic
           select new LogDirTopic { Name = topic.Key, Partitions = [.. topic] },
    ];
}
