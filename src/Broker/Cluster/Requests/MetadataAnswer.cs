using Reference.Broker.Settings;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Creates the responses to Kafka's Metadata requests.</summary>
public static class MetadataAnswer
{
    private const int MaxTopicName = 249;

    // Without an authorizer, a client may do everything. Bit n stands for Kafka's ACL operation n.
    internal const int AllOnTopic = 0b1101_1111_1000, AllOnCluster = 0b1_1111_1010_0000;

    private const sbyte BrokerEndpoints = 1, ControllerEndpoints = 2;

    /// <summary>Creates a Metadata response that contains the brokers but no topics.</summary>
    public static MetadataResponse Of(ClusterView view, string clusterId) => new()
    {
        Brokers = [.. view.Brokers.Select(b =>
            new MetadataBroker { NodeId = b.Key, Host = b.Value.Host, Port = b.Value.Port, Rack = b.Value.Rack })],
        ClusterId = clusterId,
        ControllerId = view.Brokers.ContainsKey(view.Controller) ? view.Controller : -1,
    };

    internal static DescribeClusterResponse Of(DescribeClusterRequest request, ClusterView view, string clusterId)
    {
        if (request.EndpointType != BrokerEndpoints)
            return new()
            {
                Error = request.EndpointType == ControllerEndpoints
                    ? ErrorCode.MismatchedEndpointType
                    : ErrorCode.UnsupportedEndpointType,
                ErrorMessage = "This is a broker's listener, so it can describe only brokers.",
            };
        var metadata = Of(view, clusterId);
        return new()
        {
            ClusterId = clusterId,
            ControllerId = metadata.ControllerId,
            Brokers = [.. metadata.Brokers.Select(b =>
                new DescribedBroker { NodeId = b.NodeId, Host = b.Host, Port = b.Port, Rack = b.Rack })],
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations ? AllOnCluster : int.MinValue,
        };
    }

    /// <summary>Creates the part of a Metadata response that describes one topic.</summary>
    /// <remarks>If a partition's leader isn't in the list of brokers, the response says LEADER_NOT_AVAILABLE. A client
    /// couldn't reach this leader.</remarks>
    public static MetadataTopic Topic(ClusterView view, string name,
        ImmutableSortedDictionary<int, PartitionView> partitions) => new()
        {
            Name = name,
            TopicId = view.IdOf(name),
            IsInternal = InternalTopics.Contains(name),
            Partitions = [.. partitions.Values.Select(p =>
            {
                var reachable = view.Brokers.ContainsKey(p.Leader);
                return new MetadataPartition
                {
                    Error = reachable ? ErrorCode.None : ErrorCode.LeaderNotAvailable,
                    Index = p.Index,
                    LeaderId = reachable ? p.Leader : -1,
                    LeaderEpoch = p.LeaderEpoch,
                    Replicas = p.Replicas,
                    Isr = p.Isr,
                    OfflineReplicas = [.. p.Replicas.Where(r => !view.Brokers.ContainsKey(r))],
                };
            })],
        };

    /// <summary>Creates the part of a Metadata response that reports an error for one topic.</summary>
    public static MetadataTopic Missing(string name, ErrorCode error) => new() { Name = name, Error = error };

    /// <summary>Returns whether Kafka allows this name for a topic.</summary>
    public static bool IsTopicName(string name) =>
        name.Length is > 0 and <= MaxTopicName && name is not ("." or "..")
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
