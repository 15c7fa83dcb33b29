using Reference.Broker.Connections;

namespace Reference.Broker.Partitions;

public sealed partial class HostedPartitions
{
    /// <summary>Returns what the sender of a fetch may read. It is null if the broker has no authorizer.</summary>
    internal Func<Caller, IFetchRights>? RightsOf { get; set; }
}
