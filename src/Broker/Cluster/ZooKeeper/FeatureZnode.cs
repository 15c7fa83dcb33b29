using System.Text.Json;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Admission;

namespace Reference.Broker.Cluster;

/// <summary>Reads and writes the znode <c>/feature</c>, whose version is the epoch of the levels.</summary>
/// <remarks>The format is Kafka's, so a broker of Kafka 3.9 exits when a feature is on. It can't parse a level of 0,
/// so features that are off are left out.</remarks>
internal static class FeatureZnode
{
    public const string Path = "/feature";

    private const int Enabled = 1;

    /// <exception cref="InvalidDataException">The znode has another format.</exception>
    public static async Task<FinalizedFeatures> ReadAsync(ZooKeeperClient client)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync(Path).ConfigureAwait(false);
            return Parse(data.Memory) with { Epoch = stat.Version };
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return FinalizedFeatures.None;
        }
    }

    /// <summary>Reads a controller's own copy, which needs no quorum. Brokers report a znode of another format, so they
    /// must still be able to connect.</summary>
    public static FinalizedFeatures In(Tree tree)
    {
        try
        {
            return tree.Find(Path) is { } node
                ? Parse(node.Data.Memory) with { Epoch = node.Stat.Version }
                : FinalizedFeatures.None;
        }
        catch (InvalidDataException)
        {
            return FinalizedFeatures.None;
        }
    }

    /// <summary>Writes the feature levels. Returns false if the stored epoch has changed since they were
    /// read.</summary>
    public static async Task<bool> TryWriteAsync(ZooKeeperClient client, FinalizedFeatures features)
    {
        var data = Blob.Wrap(ZnodeJson.Json(w =>
        {
            w.WriteNumber("version", 2);
            w.WriteNumber("status", Enabled);
            w.WriteStartObject("features");
            foreach (var (name, level) in features.Levels)
            {
                w.WriteStartObject(name);
                w.WriteNumber("max_version_level", level);
                w.WriteEndObject();
            }
            w.WriteEndObject();
        }));
        try
        {
            if (features.Epoch < 0) await client.CreateAsync(Path, data).ConfigureAwait(false);
            else await client.SetDataAsync(Path, data, features.Epoch).ConfigureAwait(false);
            return true;
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.NodeExists or ZooKeeperError.BadVersion)
        {
            return false;
        }
    }

    private static FinalizedFeatures Parse(ReadOnlyMemory<byte> data)
    {
        try
        {
            using var json = JsonDocument.Parse(data);
            if (json.RootElement.GetProperty("status").GetInt32() != Enabled) return FinalizedFeatures.None;
            return json.RootElement.GetProperty("features").EnumerateObject().Aggregate(FinalizedFeatures.None,
                (levels, one) => levels.With(one.Name, LevelIn(one.Value)));
        }
        catch (Exception e) when (
            e is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            throw new InvalidDataException(
                $"{Path} of the ensemble contains data that no broker writes: {e.Message}", e);
        }
    }

    private static short LevelIn(JsonElement feature) =>
        feature.GetProperty("max_version_level").GetInt16() is >= 0 and var level
            ? level
            : throw new FormatException("a level is negative");
}
