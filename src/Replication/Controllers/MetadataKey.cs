using System.Globalization;

namespace Reference.Replication.Controllers;

/// <summary>The kinds of znodes in which a Kafka cluster stores its metadata. The znodes have the same paths as in
/// Kafka 2.x.</summary>
public enum MetadataKind
{
    /// <summary>The ephemeral znode that contains the controller's broker id.</summary>
    Controller,

    /// <summary>The znode with the latest controller epoch. When this znode changes, all later writes of the previous
    /// controller fail.</summary>
    ControllerEpoch,

    /// <summary>The znode with the cluster id.</summary>
    Cluster,

    /// <summary>The znode whose children are the registrations of the brokers.</summary>
    Brokers,

    /// <summary>The ephemeral znode with a broker's registration. The czxid of this znode is the broker
    /// epoch.</summary>
    Broker,

    /// <summary>The znode whose children are the topics.</summary>
    Topics,

    /// <summary>The znode that lists the replicas of each partition of a topic.</summary>
    Topic,

    /// <summary>The znode with the settings of a topic.</summary>
    TopicSettings,

    /// <summary>The znode with the state of a partition, such as its leader and its ISR.</summary>
    Partition,

    /// <summary>The znode whose children are requests to delete topics.</summary>
    Deletions,

    /// <summary>The znode that requests the deletion of a topic. This znode has no content.</summary>
    Deletion,

    /// <summary>The znode <c>/isr_change_notification</c>. A partition's leader creates a child of this znode to tell
    /// the controller that an ISR has changed.</summary>
    IsrChanges,

    /// <summary>The znode with which a leader notifies the controller that the ISRs of some partitions have
    /// changed.</summary>
    IsrChange,

    /// <summary>The znode that lists partitions whose preferred replicas should become leaders.</summary>
    PreferredElection,

    /// <summary>The znode that lists partitions to reassign, and their target replicas.</summary>
    Reassignments,

    /// <summary>The znode with the block of producer ids that was reserved last.</summary>
    ProducerIds,

    /// <summary>
    /// The znode <c>/log_dir_event_notification</c>. An Apache Kafka broker creates a child of it when one of its log
    /// directories fails.
    /// </summary>
    DiskFailures,

    DiskFailure,

    /// <summary>The znode that tells a broker to delete its logs of a topic that was deleted without it.</summary>
    MissedDeletion,
}

/// <summary>Identifies a znode in which a Kafka cluster stores metadata.</summary>
/// <param name="Kind">The kind of the znode.</param>
/// <param name="Name">The topic's name, or the name of a notification znode. Other kinds have an empty name.</param>
/// <param name="Number">The id of the broker, or the number of the partition. Other kinds have the number 0.</param>
public readonly partial record struct MetadataKey(MetadataKind Kind, string Name = "", int Number = 0)
    : IComparable<MetadataKey>, IFingerprinted
{
    public static readonly MetadataKey Controller = new(MetadataKind.Controller);
    public static readonly MetadataKey ControllerEpoch = new(MetadataKind.ControllerEpoch);
    public static readonly MetadataKey Cluster = new(MetadataKind.Cluster);
    public static readonly MetadataKey Brokers = new(MetadataKind.Brokers);
    public static readonly MetadataKey Topics = new(MetadataKind.Topics);
    public static readonly MetadataKey Deletions = new(MetadataKind.Deletions);
    public static readonly MetadataKey IsrChanges = new(MetadataKind.IsrChanges);
    public static readonly MetadataKey PreferredElection = new(MetadataKind.PreferredElection);
    public static readonly MetadataKey Reassignments = new(MetadataKind.Reassignments);

    internal static readonly MetadataKey ProducerIds = new(MetadataKind.ProducerIds);

    internal static readonly MetadataKey DiskFailures = new(MetadataKind.DiskFailures);

    public static MetadataKey Broker(BrokerId broker) => new(MetadataKind.Broker, "", broker.Value);
    public static MetadataKey Topic(string topic) => new(MetadataKind.Topic, topic);
    public static MetadataKey TopicSettings(string topic) => new(MetadataKind.TopicSettings, topic);
    public static MetadataKey Partition(PartitionId partition) =>
        new(MetadataKind.Partition, partition.Topic, partition.Partition);
    public static MetadataKey Deletion(string topic) => new(MetadataKind.Deletion, topic);
    public static MetadataKey IsrChange(string node) => new(MetadataKind.IsrChange, node);

    internal static MetadataKey DiskFailure(string node) => new(MetadataKind.DiskFailure, node);

    /// <summary>The partition whose state is stored in this znode. For other kinds of znodes, this value has no
    /// meaning.</summary>
    public PartitionId PartitionId => new(Name, Number);

    public string Path => Kind switch
    {
        MetadataKind.Controller => "/controller",
        MetadataKind.ControllerEpoch => "/controller_epoch",
        MetadataKind.Cluster => "/cluster/id",
        MetadataKind.Brokers => "/brokers/ids",
        MetadataKind.Broker => string.Create(CultureInfo.InvariantCulture, $"/brokers/ids/{Number}"),
        MetadataKind.Topics => "/brokers/topics",
        MetadataKind.Topic => $"/brokers/topics/{Name}",
        MetadataKind.TopicSettings => $"/config/topics/{Name}",
        MetadataKind.Partition =>
            string.Create(CultureInfo.InvariantCulture, $"/brokers/topics/{Name}/partitions/{Number}/state"),
        MetadataKind.Deletions => "/admin/delete_topics",
        MetadataKind.Deletion => $"/admin/delete_topics/{Name}",
        MetadataKind.IsrChanges => "/isr_change_notification",
        MetadataKind.IsrChange => $"/isr_change_notification/{Name}",
        MetadataKind.PreferredElection => "/admin/preferred_replica_election",
        MetadataKind.Reassignments => "/admin/reassign_partitions",
        MetadataKind.ProducerIds => "/latest_producer_id_block",
        MetadataKind.DiskFailures => "/log_dir_event_notification",
        MetadataKind.DiskFailure => $"/log_dir_event_notification/{Name}",
        MetadataKind.MissedDeletion => $"{MissedDeletion.FolderOf(Number)}/{Name}",
        _ => throw new InvalidOperationException($"no path for {Kind}"),
    };

    /// <summary>Whether this znode is only the parent of other znodes, and has no content of its own.</summary>
    public bool IsFolder =>
        Kind is MetadataKind.Brokers or MetadataKind.Topics or MetadataKind.Deletions or MetadataKind.IsrChanges
            or MetadataKind.DiskFailures;

    /// <inheritdoc/>
    public int CompareTo(MetadataKey other)
    {
        if (Kind != other.Kind) return Kind.CompareTo(other.Kind);
        var byName = string.CompareOrdinal(Name, other.Name);
        return byName != 0 ? byName : Number.CompareTo(other.Number);
    }

    /// <inheritdoc/>
    public override string ToString() => Path;
}
