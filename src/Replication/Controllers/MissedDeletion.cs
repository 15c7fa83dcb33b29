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

    /// <summary>Returns whether a log with this topic's name must go. A successor's log has its id from the start.
    /// </summary>
    [Rule("CTRL-DELETE-5")]
    public bool Covers(TopicUuid ofLog) => ofLog == Id || ofLog == TopicUuid.None;
}
