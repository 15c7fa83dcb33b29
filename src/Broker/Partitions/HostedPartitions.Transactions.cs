using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class connects the partitions with the transaction coordinators.</summary>
public sealed partial class HostedPartitions
{
    /// <summary>Asks the coordinator of a transactional id whether a partition belongs to the ongoing transaction of a
    /// producer id and epoch. It runs on the event loop, and its task must complete. Without it, nothing is verified.
    /// </summary>
    internal Func<string, long, short, PartitionId, Task<ErrorCode>>? Verifier { get; set; }

    internal void Verify(HostedPartition partition, VerifyTransaction order, string transactionalId) =>
        Watch(VerifyAsync(partition, order, transactionalId));

    /// <summary>Lists the producers that this broker's replicas remember, whether they lead or follow.</summary>
    internal ValueTask<DescribeProducersResponse> DescribeProducers(DescribeProducersRequest request) =>
        Ask(() => new DescribeProducersResponse
        {
            Topics = [.. request.Topics.Select(topic => new TopicProducers
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(index => ProducersOf(new(topic.Name, index)))],
            })],
        });

    private PartitionProducers ProducersOf(PartitionId id) => Find(id) is { } partition
        ? new() { Index = id.Partition, Producers = partition.DescribeProducers() }
        : new()
        {
            Index = id.Partition,
            Error = WhyMissing(id),
            ErrorMessage = $"broker {Replica.Me} has no replica of this partition",
        };

    private async Task VerifyAsync(HostedPartition partition, VerifyTransaction order, string transactionalId)
    {
        var error = Verifier is { } verify && Live.TransactionPartitionVerificationEnable
            ? await verify(transactionalId, order.ProducerId, order.Epoch, partition.Id).ConfigureAwait(false)
            : ErrorCode.None;
        Post(Work.Of(() => partition.Take(new TransactionVerified(order.Token, (ReplicaError)error))));
    }
}
