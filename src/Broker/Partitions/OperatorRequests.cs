using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Partitions;

/// <summary>Handles the requests of operators' tools about log directories and producers.</summary>
internal sealed class OperatorRequests(HostedPartitions host, LogFolders folders, LogMoves moves)
{
    public Task<DescribeLogDirsResponse> DescribeLogDirs(DescribeLogDirsRequest request)
    {
        var wanted = request.Topics?.SelectMany(t => t.Partitions, (t, at) => new PartitionId(t.Name, at)).ToHashSet();
        var spaces = folders.All.Select(folder => folder.Space()).ToArray();
        return host.Workers.Ask(() => new DescribeLogDirsResponse
        {
            Dirs = [.. folders.All.Zip(spaces, (folder, space) => new DescribedLogDir
            {
                Path = folder.Name,
                Topics = LogsIn(folder, wanted),
                TotalBytes = space.Total,
                UsableBytes = space.Usable,
            }), .. folders.OfflineDirs.Select(path =>
                new DescribedLogDir { Path = path, Error = ErrorCode.KafkaStorageError })],
        });
    }

    public Task<AlterReplicaLogDirsResponse> AlterReplicaLogDirs(AlterReplicaLogDirsRequest request)
    {
        var targets = new Dictionary<PartitionId, string>();        // If a partition is named twice, the last counts.
        foreach (var dir in request.Dirs)
            foreach (var topic in dir.Topics)
                foreach (var index in topic.Partitions) targets[new(topic.Name, index)] = dir.Path;
        var errands = new Errands(host);
        return errands.RunAsync(new AlterReplicaLogDirsResponse
        {
            Topics = [.. targets.GroupBy(one => one.Key.Topic).Select(topic => new TopicErrors
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(one => errands.Add(one.Key,
                    new PartitionResult { Index = one.Key.Partition },
                    result => result.Error = moves.Begin(one.Key, one.Value), needsAllFolders: () => true))],
            })],
        });
    }

    private LogDirTopic[] LogsIn(LogFolder folder, HashSet<PartitionId>? wanted) =>
    [
        .. from partition in wanted?.Select(host.Find).OfType<HostedPartition>() ?? host.Lookup.All
           let isFuture = partition.Future?.Target == folder
           where isFuture || folder.Logs.ContainsKey(partition.Id)
           orderby partition.Id
           group partition.DescribeLog(isFuture) by partition.Id.Topic into topic
           select new LogDirTopic { Name = topic.Key, Partitions = [.. topic] },
    ];

    /// <summary>Lists the producers that this broker's replicas remember, whether they lead or follow.</summary>
    public Task<DescribeProducersResponse> DescribeProducers(DescribeProducersRequest request)
    {
        var errands = new Errands(host);
        return errands.RunAsync(new DescribeProducersResponse
        {
            Topics = [.. request.Topics.Select(topic => new TopicProducers
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(index => ProducersOf(new(topic.Name, index), errands))],
            })],
        });
    }

    private PartitionProducers ProducersOf(PartitionId id, Errands errands) =>
        errands.Add(id, new PartitionProducers { Index = id.Partition }, result =>
        {
            if (host.Find(id) is { } partition) result.Producers = partition.DescribeProducers();
            else if (TopicRules.RefuseName(id.Topic) is { } why)
                (result.Error, result.ErrorMessage) = (ErrorCode.InvalidTopicException, why);
            else (result.Error, result.ErrorMessage) =
                (host.Lookup.WhyMissing(id), $"broker {host.Replica.Me} has no replica of this partition");
        });
}
