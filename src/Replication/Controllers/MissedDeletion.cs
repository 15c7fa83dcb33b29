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

    /// <summary>Returns whether a log that is lost or has no id may be a successor's, whose partition relies on it.
    /// That happens if the broker has served the successor while it ran an older release.</summary>
    [Rule("CTRL-DELETE-5")]
    public static bool Spares(BrokerId broker, PartitionState? successor) =>
        successor is not null && successor.Isr.Union(successor.Elr).Union(successor.LastKnown).Contains(broker);
}
