using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Formats a controller's requests as short texts for diagrams.</summary>
internal static class ClusterText
{
    /// <summary>Returns the label that a diagram shows for a controller's request to a broker.</summary>
    public static string Label(ControllerRequest request) => request switch
    {
        LeaderAndIsr { Partitions: [var order, ..] } => PartitionText.Label(order.State),
        StopReplica { Partitions: [{ Delete: true }, ..] } => "delete the log",
        StopReplica => "stop the replica",
        _ => "new metadata",
    };

    /// <summary>Returns the label that a diagram shows for a request to the ZooKeeper ensemble.</summary>
    public static string Label(Effect request) => $"{Verb(request)} {Subject(request)}";

    /// <summary>Says what a request to the ensemble is about, such as "the broker list".</summary>
    public static string Subject(Effect request) => request switch
    {
        Watch { Keys: [var key, ..] } => Name(key),
        Read { Keys: [var key, ..] } => Name(key),
        List list => Name(list.Folder),
        Write { Operations: [.., var last] } => Name(last.Key),
        _ => "nothing",
    };

    /// <summary>Returns a short description of a controller's requests to the ensemble. For example, a watch followed
    /// by a read is described as "asks to watch, then read".</summary>
    public static string Summary(IEnumerable<Effect> requests) =>
        requests.OfType<Write>().Any(write => write.Operations.All(o => o.Key != MetadataKey.ControllerEpoch))
            ? "omits the epoch check" : $"asks to {string.Join(", then ", requests.Select(Verb).Distinct())}";

    private static string Verb(Effect request) => request switch { Watch => "watch", Write => "write", _ => "read" };

    private static string Name(MetadataKey key) => key.Kind switch
    {
        MetadataKind.Controller or MetadataKind.ControllerEpoch => "who is controller",
        MetadataKind.Brokers => "the broker list",
        MetadataKind.Broker => "broker details",
        MetadataKind.Topics => "the topic list",
        MetadataKind.Topic or MetadataKind.TopicSettings => "the topic",
        MetadataKind.Partition => "leader and ISR",
        MetadataKind.Deletions or MetadataKind.Deletion => "topic deletions",
        MetadataKind.IsrChanges or MetadataKind.IsrChange => "ISR changes",
        MetadataKind.PreferredElection => "election requests",
        MetadataKind.Reassignments => "move requests",
        _ => "the cluster's id",
    };
}
