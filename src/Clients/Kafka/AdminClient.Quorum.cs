using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class asks for the servers that keep the cluster's metadata.</summary>
public sealed partial class AdminClient
{
    /// <summary>Returns the quorum and its servers' addresses. It retries while the quorum has no leader.</summary>
    /// <exception cref="KafkaException">The broker refuses the request.</exception>
    internal async Task<(QuorumPartition Quorum, QuorumNode[] Nodes)> DescribeQuorumAsync()
    {
        var request = new DescribeQuorumRequest
        {
            Topics = [new() { Name = DescribeQuorumRequest.MetadataTopic, Partitions = [new()] }],
        };
        var response = await Retry(() => AskAnyBroker(Apis.DescribeQuorum, request),
            r => r.Error.IsRetriable() || r.Topics.Any(t => t.Partitions.Any(p => p.Error.IsRetriable())))
            .ConfigureAwait(false);
        ThrowIfError(response.Error, "the quorum", response.ErrorMessage);
        if (response.Topics is not [{ Partitions: [var quorum] }])
            throw new InvalidDataException("the response to DescribeQuorum doesn't describe one partition");
        ThrowIfError(quorum.Error, "the quorum", quorum.ErrorMessage);
        return (quorum, response.Nodes);
    }
}
