using Reference.Broker.Connections;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Passes the requests of operators' tools to the partitions.</summary>
internal sealed class PartitionRequests(HostedPartitions partitions) : IRequestHandler
{
    public static readonly ApiKey[] Keys =
        [ApiKey.DescribeProducers, ApiKey.DescribeLogDirs, ApiKey.AlterReplicaLogDirs];

    public async ValueTask<Message?> Handle(Api api, Message request, Caller caller) => request switch
    {
        DescribeProducersRequest r => await partitions.DescribeProducers(r).ConfigureAwait(false),
        DescribeLogDirsRequest r => await partitions.DescribeLogDirs(r).ConfigureAwait(false),
        AlterReplicaLogDirsRequest r => await partitions.AlterReplicaLogDirs(r).ConfigureAwait(false),
        _ => throw new MalformedRequestException($"{api.Key} isn't supported"),
    };
}
