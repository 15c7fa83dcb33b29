using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Converts the data of znodes to and from the JSON format of Kafka.</summary>
/// <remarks>The keys <c>elr</c>, <c>last_known_elr</c>, <c>restarted</c>, <c>tail_kept</c>, <c>flushes</c>,
/// <c>directory</c>, <c>lost</c>, <c>cleared_for</c>, <c>original_replicas</c> and <c>leftover_replicas</c> don't exist
/// in Kafka. They are left out if they have their default values.</remarks>
public static partial class ZnodeJson
{
    /// <summary>
    /// The JSON version of our broker registrations. Apache Kafka writes version 5, which adds its features.
    /// </summary>
    private const int OurRegistrations = 4;

    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Converts a value to the bytes that its znode contains.</summary>
    /// <param name="value">The data to write.</param>
    /// <param name="wallMs">The current time, which the znode of the controller contains.</param>
    public static byte[] Write(MetadataValue value, long wallMs) => value switch
    {
        ControllerZnode controller => Json(w =>
        {
            w.WriteNumber("version", 2);
            w.WriteNumber("brokerid", controller.Broker.Value);
            w.WriteString("timestamp", Text(wallMs));
            w.WriteNumber("kraftControllerEpoch", -1);
        }),
        ControllerEpochZnode znode => Encoding.ASCII.GetBytes(Text(znode.Epoch)),
        ClusterIdZnode cluster => Json(w =>
        {
            w.WriteString("version", "1");
            w.WriteString("id", cluster.Id);
        }),
        BrokerRegistration registration => Json(w => WriteRegistration(w, registration)),
        TopicAssignment topic => Json(w => WriteAssignment(w, topic)),
        TargetList list => Json(w => WriteTargets(w, list)),
        TopicOverrides settings => Json(w =>
        {
            w.WriteNumber("version", 1);
            w.WriteStartObject("config");
            foreach (var (name, text) in settings.Values) w.WriteString(name, text);
            w.WriteEndObject();
        }),
        PartitionEntry partition => Json(w => WriteState(w, partition.State)),
        PartitionList list => Json(w =>
        {
            w.WriteNumber("version", 1);
            w.WriteStartArray("partitions");
            foreach (var partition in list.Partitions)
            {
                w.WriteStartObject();
                w.WriteString("topic", partition.Topic);
                w.WriteNumber("partition", partition.Partition);
                w.WriteEndObject();
            }
            w.WriteEndArray();
        }),
        ReservedIds block => Json(w =>
        {
            w.WriteNumber("version", 1);
            w.WriteNumber("broker", block.Broker.Value);
            w.WriteString("block_start", Text(block.First));
            w.WriteString("block_end", Text(block.Last));
        }),
        EmptyEntry => [],
    };

    /// <summary>Converts the bytes of a znode to a value. The znode's key determines the format.</summary>
    /// <param name="key">The name of the znode, which also determines the format.</param>
    /// <param name="bytes">The data of the znode.</param>
    /// <param name="version">The version of the znode's data.</param>
    /// <exception cref="InvalidDataException">The data has another format.</exception>
    public static MetadataValue Read(MetadataKey key, ReadOnlyMemory<byte> bytes, int version)
    {
        try
        {
            return key.Kind switch
            {
                MetadataKind.ControllerEpoch =>
                    new ControllerEpochZnode(int.Parse(bytes.Span, NumberStyles.None, CultureInfo.InvariantCulture)),
                MetadataKind.Deletion or MetadataKind.MissedDeletion => EmptyEntry.Instance,
                MetadataKind.ProducerIds when bytes.IsEmpty => ReservedIds.None,
                _ => ReadJson(key, bytes, version),
            };
        }
        catch (Exception e) when (
            e is JsonException or FormatException or OverflowException or KeyNotFoundException
                or InvalidOperationException or ArgumentException)
        {
            throw new InvalidDataException(
                $"{key.Path} of the ensemble contains data that no broker writes: {e.Message}", e);
        }
    }

    private static MetadataValue ReadJson(MetadataKey key, ReadOnlyMemory<byte> bytes, int version)
    {
        using var json = JsonDocument.Parse(bytes);
        return Read(key, json.RootElement, version);
    }

    private static MetadataValue Read(MetadataKey key, JsonElement json, int version) => key.Kind switch
    {
        MetadataKind.Controller => new ControllerZnode(new(json.GetProperty("brokerid").GetInt32())),
        MetadataKind.Cluster =>
            new ClusterIdZnode(json.GetProperty("id").GetString() ?? throw new FormatException("the id is null")),
        MetadataKind.Broker => ReadRegistration(json),
        MetadataKind.Topic => ReadAssignment(json),
        MetadataKind.Reassignments => ReadTargets(json),
        MetadataKind.ProducerIds => ReservedIds.None with
        {
            Last = long.Parse(
                json.GetProperty("block_end").GetString() ?? "", NumberStyles.None, CultureInfo.InvariantCulture),
        },
        MetadataKind.TopicSettings => new TopicOverrides(
            json.GetProperty("config").EnumerateObject()
                .ToImmutableSortedDictionary(p => p.Name, p => p.Value.GetString() ?? "", StringComparer.Ordinal)),
        MetadataKind.Partition => new PartitionEntry(new(
            new(json.GetProperty("leader").GetInt32()),
            new(json.GetProperty("leader_epoch").GetInt32()),
            BrokerSet.Of(Brokers(json.GetProperty("isr"))),
            json.TryGetProperty("elr", out var elr) ? BrokerSet.Of(Brokers(elr)) : BrokerSet.Empty,
            json.GetProperty("controller_epoch").GetInt32(),
            version)
        {
            LastKnown = json.TryGetProperty("last_known_elr", out var lastKnown)
                ? BrokerSet.Of(Brokers(lastKnown))
                : BrokerSet.Empty,
            Restarted = json.TryGetProperty("restarted", out var some) ? BrokerSet.Of(Brokers(some)) : BrokerSet.Empty,
        }),
        MetadataKind.IsrChange or MetadataKind.PreferredElection => new PartitionList(
            [.. json.GetProperty("partitions").EnumerateArray().Select(p =>
                new PartitionId(p.GetProperty("topic").GetString() ?? "", p.GetProperty("partition").GetInt32()))]),
        _ => throw new ArgumentOutOfRangeException(nameof(key), key, "this znode has no data"),
    };

    private static void WriteRegistration(Utf8JsonWriter w, BrokerRegistration registration)
    {
        w.WriteStartObject("listener_security_protocol_map");
        foreach (var endpoint in registration.Endpoints) w.WriteString(endpoint.Listener, endpoint.Protocol);
        w.WriteEndObject();
        w.WriteStartArray("endpoints");
        foreach (var endpoint in registration.Endpoints) w.WriteStringValue(endpoint.ToString());
        w.WriteEndArray();
        if (registration.Rack is not null) w.WriteString("rack", registration.Rack);
        w.WriteNumber("jmx_port", registration.JmxPort);
        var plain = registration.Endpoints.FirstOrDefault(e => e.Protocol == "PLAINTEXT");
        w.WriteString("host", plain?.Host);
        w.WriteString("timestamp", Text(registration.TimestampMs));
        w.WriteNumber("port", plain?.Port ?? -1);
        w.WriteNumber("version", OurRegistrations);
        if (registration.IsRestart) w.WriteBoolean("restarted", true);
        if (!registration.TailKept) w.WriteBoolean("tail_kept", false);
        if (registration.Flushes) w.WriteBoolean("flushes", true);
        if (registration.Directory.Length > 0) w.WriteString("directory", registration.Directory);
        if (!registration.Lost.IsNone) WriteLost(w, registration.Lost);
        if (registration.ClearedFor != BrokerEpoch.Unknown) w.WriteNumber("cleared_for", registration.ClearedFor.Value);
    }

    /// <summary>Writes which partitions have lost records on this broker. The partitions are grouped by
    /// topic.</summary>
    private static void WriteLost(Utf8JsonWriter w, LostLogs lost)
    {
        w.WriteStartObject("lost");
        foreach (var topic in lost.Partitions.GroupBy(p => p.Topic))
        {
            w.WriteStartArray(topic.Key);
            foreach (var partition in topic) w.WriteNumberValue(partition.Partition);
            w.WriteEndArray();
        }
        w.WriteEndObject();
    }

    private static LostLogs ReadLost(JsonElement json)
    {
        var partitions = json.EnumerateObject().SelectMany(topic =>
            topic.Value.EnumerateArray().Select(partition => new PartitionId(topic.Name, partition.GetInt32())));
        return new([.. partitions.Order()]);
    }

    private static BrokerRegistration ReadRegistration(JsonElement json)
    {
        var protocols = json.TryGetProperty("listener_security_protocol_map", out var map) ? map : default;
        var endpoints = json.GetProperty("endpoints").EnumerateArray()
            .Select(e => ReadEndpoint(e.GetString() ?? "", protocols)).ToImmutableArray();
        if (endpoints.IsEmpty) throw new FormatException("the broker has no endpoints");
        return new(
            endpoints,
            !json.TryGetProperty("tail_kept", out var kept) || kept.GetBoolean(),
            json.TryGetProperty("directory", out var directory) ? directory.GetString()! : "",
            json.TryGetProperty("jmx_port", out var jmx) ? jmx.GetInt32() : -1,
            json.TryGetProperty("timestamp", out var time)
                && long.TryParse(time.GetString(), CultureInfo.InvariantCulture, out var ms)
                ? ms
                : 0)
        {
            IsRestart = json.TryGetProperty("restarted", out var restarted) && restarted.GetBoolean(),
            Flushes = json.TryGetProperty("flushes", out var flushes) && flushes.GetBoolean(),
            Lost = json.TryGetProperty("lost", out var lost) ? ReadLost(lost) : LostLogs.None,
            ClearedFor = json.TryGetProperty("cleared_for", out var epoch)
                ? new(epoch.GetInt64())
                : BrokerEpoch.Unknown,
            Rack = json.TryGetProperty("rack", out var rack) ? rack.GetString() : null,
            IsKafka = json.TryGetProperty("version", out var format) && format.GetInt32() > OurRegistrations,
        };
    }

    /// <summary>Reads an endpoint of the form <c>LISTENER://host:port</c>. An IPv6 address is in brackets.</summary>
    private static Endpoint ReadEndpoint(string text, JsonElement protocols)
    {
        var (scheme, colon) = (text.IndexOf("://", StringComparison.Ordinal), text.LastIndexOf(':'));
        if (scheme < 1 || colon <= scheme + 2) throw new FormatException($"{text} isn't an endpoint");
        var listener = text[..scheme];
        var protocol = protocols.ValueKind == JsonValueKind.Object && protocols.TryGetProperty(listener, out var p)
            ? p.GetString()!
            : listener;
        return new(listener, protocol, text[(scheme + 3)..colon].Trim('[', ']'),
            ushort.Parse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture));
    }

    private static void WriteState(Utf8JsonWriter w, PartitionState state)
    {
        w.WriteNumber("controller_epoch", state.ControllerEpoch);
        w.WriteNumber("leader", state.Leader.Value);
        w.WriteNumber("version", 1);
        w.WriteNumber("leader_epoch", state.LeaderEpoch.Value);
        WriteBrokers(w, "isr", state.Isr);
        if (!state.Elr.IsEmpty) WriteBrokers(w, "elr", state.Elr);
        if (!state.Restarted.IsEmpty) WriteBrokers(w, "restarted", state.Restarted);
        if (!state.LastKnown.IsEmpty) WriteBrokers(w, "last_known_elr", state.LastKnown);
    }

    internal static void WriteBrokers(Utf8JsonWriter w, string name, IEnumerable<BrokerId> brokers)
    {
        w.WriteStartArray(name);
        foreach (var broker in brokers) w.WriteNumberValue(broker.Value);
        w.WriteEndArray();
    }

    internal static BrokerId[] Brokers(JsonElement array)
    {
        var brokers = new BrokerId[array.GetArrayLength()];
        for (var at = 0; at < brokers.Length; at++) brokers[at] = new(array[at].GetInt32());
        return brokers;
    }

    internal static byte[] Json(Action<Utf8JsonWriter> members)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, Plain))
        {
            writer.WriteStartObject();
            members(writer);
            writer.WriteEndObject();
        }
        return stream.ToArray();
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
