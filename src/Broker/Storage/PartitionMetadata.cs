using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Kafka's file <c>partition.metadata</c>, which says to which topic a partition's folder belongs.</summary>
/// <remarks>It has the lines <c>version: 0</c> and <c>topic_id: ID</c>.</remarks>
internal static class PartitionMetadata
{
    public const string Name = "partition.metadata";

    /// <exception cref="UserError">A later release wrote the file.</exception>
    [Rule("LOG-DIR-6")]
    public static void RefuseNewer(IDisk disk, string folder)
    {
        if (int.TryParse(ValueOf(disk, folder, "version"), CultureInfo.InvariantCulture, out var found) && found > 0)
            throw FormatVersion.Newer(disk, $"{folder}/{Name}", found, known: 0);
    }

    /// <summary>Returns the topic's id, or None if the file is missing or has none.</summary>
    public static TopicUuid Read(IDisk disk, string folder, ILogger log)
    {
        if (!disk.Exists($"{folder}/{Name}")) return TopicUuid.None;
        if (TopicUuid.Parse(ValueOf(disk, folder, "topic_id") ?? "") is { } id) return id;
        log.LogWarning("{File} names no topic, so the broker takes the controller's word for it",
            Path.Combine(disk.Root, folder, Name));
        return TopicUuid.None;
    }

    /// <summary>The file has no checksum, but the ids of two topics don't differ in just one character.</summary>
    [Rule("LOG-READ-6")]
    public static bool IsDamagedFormOf(TopicUuid stored, TopicUuid id) =>
        $"{stored}".Zip($"{id}").Count(pair => pair.First != pair.Second) == 1;

    public static void Write(IDisk disk, string folder, TopicUuid id) =>
        TextFile.Replace(disk, $"{folder}/{Name}", $"version: 0\ntopic_id: {id}");

    private static string? ValueOf(IDisk disk, string folder, string key) => !disk.Exists($"{folder}/{Name}")
        ? null
        : TextFile.Read(disk, $"{folder}/{Name}").Split('\n')
            .Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries))
            .FirstOrDefault(pair => pair.Length == 2 && pair[0] == key)?[1];
}
