using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>The znodes that say where partitions are, and where they shall go.</summary>
public static partial class ZnodeJson
{
    private const string Adding = "adding_replicas", Removing = "removing_replicas";
    private const string Origins = "original_replicas", Leftovers = "leftover_replicas";

    /// <summary>Returns the id in the data of a topic's znode, or none if the data has none or is invalid.</summary>
    internal static TopicUuid TopicIdIn(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return ((TopicAssignment)Read(MetadataKey.Topic(""), bytes, 0)).Id;
        }
        catch (InvalidDataException)
        {
            return TopicUuid.None;
        }
    }

    private static void WriteAssignment(Utf8JsonWriter w, TopicAssignment topic)
    {
        w.WriteNumber("version", topic.Id == TopicUuid.None ? 2 : 3);
        if (topic.Id != TopicUuid.None) w.WriteString("topic_id", topic.Id.ToString());
        var moves = topic.Moves;
        WriteByPartition(w, "partitions", topic.Partitions.Select((replicas, p) => (p, replicas.AsEnumerable())));
        WriteByPartition(w, Adding, moves.Select(m => (m.Key, m.Value.Adding)));
        WriteByPartition(w, Removing, moves.Select(m => (m.Key, topic.Partitions[m.Key].Except(m.Value.Target))));
        if (!moves.IsEmpty) WriteByPartition(w, Origins, moves.Select(m => (m.Key, m.Value.Origin.AsEnumerable())));
        if (!topic.Leftovers.IsEmpty)
            WriteByPartition(w, Leftovers, topic.Leftovers.Select(l => (l.Key, l.Value.AsEnumerable())));
    }

    private static void WriteByPartition(Utf8JsonWriter w, string name, IEnumerable<(int, IEnumerable<BrokerId>)> lists)
    {
        w.WriteStartObject(name);
        foreach (var (partition, brokers) in lists) WriteBrokers(w, Text(partition), brokers);
        w.WriteEndObject();
    }

    private static TopicAssignment ReadAssignment(JsonElement json)
    {
        var replicas = AllPartitions(json.GetProperty("partitions"));
        var (adding, removing, origins) = (Optional(Adding), Optional(Removing), Optional(Origins));
        var moves = from p in adding.Keys.Union(removing.Keys).Where(p => p < replicas.Length)
                    let target = replicas[p].RemoveRange(removing.GetValueOrDefault(p, []))
                    let origin = origins.GetValueOrDefault(p, replicas[p].RemoveRange(adding.GetValueOrDefault(p, [])))
                    where !target.IsEmpty && !origin.IsEmpty
                    select KeyValuePair.Create(p, new PartitionMove(origin, target));
        // An id that can't be read counts as missing, because the controller would drop a topic that it can't read.
        var id = json.TryGetProperty("topic_id", out var text) ? TopicUuid.Parse(text.ToString()) : null;
        return new([.. replicas])
        {
            Id = id ?? TopicUuid.None,
            Moves = moves.ToImmutableSortedDictionary(),
            Leftovers = Optional(Leftovers).ToImmutableSortedDictionary(l => l.Key, l => BrokerSet.Of(l.Value)),
        };

        ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> Optional(string name) =>
            json.TryGetProperty(name, out var lists) && lists.ValueKind == JsonValueKind.Object
                ? ByPartition(lists)
                : NewTopic.NoAssignment;
    }

    private static ImmutableArray<BrokerId>[] AllPartitions(JsonElement lists)
    {
        var all = new ImmutableArray<BrokerId>[lists.GetPropertyCount()];
        foreach (var list in lists.EnumerateObject())
        {
            var partition = int.Parse(list.Name, NumberStyles.None, CultureInfo.InvariantCulture);
            if (partition >= all.Length || !all[partition].IsDefault)
                throw new FormatException("a partition number is missing");
            all[partition] = ImmutableCollectionsMarshal.AsImmutableArray(Brokers(list.Value));
        }
        return all;
    }

    private static ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> ByPartition(JsonElement lists) =>
        lists.EnumerateObject().ToImmutableSortedDictionary(
            p => int.Parse(p.Name, NumberStyles.None, CultureInfo.InvariantCulture),
            p => Brokers(p.Value).ToImmutableArray());

    private static void WriteTargets(Utf8JsonWriter w, TargetList list)
    {
        w.WriteNumber("version", 1);
        w.WriteStartArray("partitions");
        foreach (var target in list.Targets)
        {
            w.WriteStartObject();
            w.WriteString("topic", target.Partition.Topic);
            w.WriteNumber("partition", target.Partition.Partition);
            WriteBrokers(w, "replicas", target.Replicas);
            w.WriteEndObject();
        }
        w.WriteEndArray();
    }

    private static TargetList ReadTargets(JsonElement json) =>
        new([.. json.GetProperty("partitions").EnumerateArray().Select(p => new PartitionTarget(
            new(p.GetProperty("topic").GetString() ?? "", p.GetProperty("partition").GetInt32()),
            [.. Brokers(p.GetProperty("replicas"))]))]);
}
