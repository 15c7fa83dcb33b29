using System.Globalization;

namespace Reference.Replication.Controllers;

/// <summary>Tells a broker that a topic was deleted without it. The name of an empty znode holds both fields.</summary>
internal sealed record MissedDeletion(string Topic, TopicUuid Id)
{
    public const string Root = "/admin/missed_deletions";

    public static string FolderOf(int broker) => string.Create(CultureInfo.InvariantCulture, $"{Root}/{broker}");

    /// <summary>Returns null for a name that no controller writes.</summary>
    public static MissedDeletion? Parse(string znode) =>
        znode.Split(':') is [var topic, var text] && TopicUuid.Parse(text) is { } id ? new(topic, id) : null;

    public MetadataKey KeyFor(BrokerId broker) => new(MetadataKind.MissedDeletion, $"{Topic}:{Id}", broker.Value);

    /// <summary>Returns whether a new topic of the same name counts on the broker's log. The broker may have served
    /// that topic with an older release, or may just be among its first replicas.</summary>
    [Rule("CTRL-DELETE-5")]
    public static bool IsCountedOn(BrokerId broker, PartitionState? successor) =>
        successor is not null && successor.Isr.Union(successor.Elr).Union(successor.LastKnown).Contains(broker);
}
