using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The kinds of information that the controller sends to a broker, the most urgent kind first.</summary>
internal enum UpdateKind
{
    /// <summary>A command to stop a replica.</summary>
    Stop,

    /// <summary>A command to lead or follow a partition.</summary>
    Role,

    /// <summary>An update for a broker's metadata cache. It contains either the state of a partition or the list of all
    /// brokers.</summary>
    Metadata,
}

/// <summary>An update that the controller must send to a broker. The update concerns one partition or, if
/// <c>Partition</c> is null, the list of brokers.</summary>
internal sealed class BrokerUpdate(UpdateKind kind, PartitionOrder? order = null, StopOrder? stop = null)
{
    public UpdateKind Kind => kind;
    public PartitionOrder? Order => order;
    public StopOrder? Stop => stop;
    public PartitionId? Partition => order?.Partition ?? stop?.Partition;

    /// <summary>Returns whether this update for a broker supersedes <c>older</c>, so that the controller no longer
    /// needs to send <c>older</c>.</summary>
    public bool Replaces(BrokerUpdate older) =>
        Partition == older.Partition
        && (kind == older.Kind || (kind, older.Kind) is (UpdateKind.Stop, UpdateKind.Role));
}
