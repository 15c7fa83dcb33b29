using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Conformance.Kafka;

/// <summary>Converts one run's Kafka messages to JSON that is the same for all correct servers. It numbers ids in order
/// of appearance, sorts the lists in responses, and drops the fields that may vary.</summary>
internal sealed class MessageNormalizer(string prefix)
{
    public const int MadeUpId = 2_000_000_000;

    public const string MadeUpMember = "stranger";

    public static readonly Guid MadeUpTopic = new("c0f0c0f0-c0f0-4c0f-8c0f-c0f0c0f0c0f0");

    private const int MaxRecordBytes = 1 << 20, MaxText = 60;

    private static readonly HashSet<string> IgnoredFields =
    [
        "ThrottleTimeMs", "ErrorMessage", "Message", "Documentation", "Host", "Port", "ClientHost", "Brokers",
        "ClusterId", "ControllerId", "NodeEndpoints", "CoordinatorEpoch", "HeartbeatIntervalMs", "Reason",
    ];

    /// <summary>The fields that identify a list entry.</summary>
    private static readonly string[] Keys = ["Name", "TopicId", "Index", "GroupId", "TransactionalId", "Key"];

    private readonly Dictionary<string, List<object>> _ids = [];

    /// <summary>The base of the records' timestamps. It is recent, or retention would delete the records.</summary>
    public long BaseTime { get; } = DateTimeOffset.UtcNow.AddMinutes(-2).ToUnixTimeMilliseconds();

    /// <summary>Whether the group uses the consumer protocol, whose epochs may begin anywhere and skip numbers.
    /// </summary>
    public bool HasEpochs { get; set; }

    /// <summary>Whether to hide epoch values, because the group may switch protocols and restart its epochs. The errors
    /// that epochs cause are still compared.</summary>
    public bool HidesEpochs { get; set; }

    public static string NameOf(ErrorCode error) => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{error}");

    public string Request<T>(Api api, short version, T request) where T : Message, IMessage<T>, new() =>
        $"{api.Key} v{version} {Exchange.Text(Structure(T.Layout, request, new(version, IsResponse: false)))[1..^1]}";

    public JsonObject Response<T>(short version, T response) where T : Message, IMessage<T>, new() =>
        Structure(T.Layout, response, new(version, IsResponse: true));

    /// <summary>Returns an id's stable name, such as <c>member#2</c>, numbered in order of first appearance. Call it as
    /// soon as a member gets its id, because servers may list members in any order.</summary>
    public string Learn(string kind, object id)
    {
        var known = _ids[kind] = _ids.GetValueOrDefault(kind) ?? [];
        if (!known.Contains(id)) known.Add(id);
        return $"{kind}#{known.IndexOf(id) + 1}";
    }

    /// <summary>Whether a field is still compared in an entry that has an error. Clients ignore all other scalar
    /// fields.</summary>
    private static bool CountsBeside(string error, string field) => field == Exchange.Error || Keys.Contains(field)
        || (error, field) is ("MEMBER_ID_REQUIRED", "MemberId") or ("UNKNOWN_PRODUCER_ID", "LogStartOffset");

    private static string OrderOf(JsonNode? item) => item is JsonObject fields
        ? $"{string.Join(' ', Keys.Select(key => fields[key]))} {Exchange.Text(item)}"
        : $"{item}";

    /// <summary>Sorts a list in a response, and removes duplicate error entries. If a request names something twice, a
    /// server may report the error once or twice.</summary>
    private static JsonArray List(IEnumerable<JsonNode?> items, MessageFormat form) =>
        new([.. !form.IsResponse ? items : items
        .DistinctBy(item => item is JsonObject one && one.ContainsKey(Exchange.Error) ? OrderOf(item) : new object())
        .OrderBy(OrderOf, StringComparer.Ordinal)]);

    private JsonObject Structure(IEnumerable<Field> fields, object message, MessageFormat form)
    {
        JsonObject tree = [];
        foreach (var field in fields.Where(one =>
            one.Versions.Contains(form.Version) && !IgnoredFields.Contains(one.Name) && one.Tag < OwnTags.First))
        {
            var value = field.For(form.Version, flexible: false).ValueIn(message);
            if (value is ErrorCode.None || (!form.IsResponse && field.Tag >= 0)) continue;
            var node = Value(field, value, form);
            if (node is not null && !(form.IsResponse && node is JsonArray { Count: 0 })) tree[field.Name] = node;
        }
        if (tree[Exchange.Error] is { } error)
            foreach (var (name, node) in tree.ToList())
                if (node is JsonValue && !CountsBeside($"{error}", name)) tree.Remove(name);
        return tree;
    }

    private JsonNode? Value(Field field, object? value, MessageFormat form) => (field.Name, value) switch
    {
        (_, null) => null,
        (_, Records records) => Batches(records.Memory.Span, form),
        (_, byte[] bytes) => Payload(field.Name, bytes),
        ("Replicas" or "Isr", int[] { Length: > 0 }) when form.IsResponse => "brokers",
        (_, Array items) => List(items.Cast<object>().Select(item => Value(field, item, form)), form),
        _ when field.Fields is { } fields => Structure(fields, value, form),
        (_, ErrorCode error) => NameOf(error),
        ("Committed", bool yes) => yes ? "yes" : "no",
        (_, bool yes) => yes ? "true" : "false",
        (_, Guid id) => id == Guid.Empty ? null : id == MadeUpTopic ? "made-up" : Learn("topic", id),
        (_, int.MinValue) => null,
        ("ProducerId" or "ProducerIdFilters", long id) => Producer(id),
        ("MemberEpoch" or "GroupEpoch" or "AssignmentEpoch" or "GenerationId", > 0 and < MadeUpId) when HasEpochs =>
            HidesEpochs ? "epoch" : Learn("epoch", value),
        ("SessionId", int id and not (0 or MadeUpId)) => Learn("session", id),
        ("LeaderId" or "NodeId" or "BrokerIds" or "Replicas", >= 0 and < MadeUpId) => "broker",
        ("MemberId" or "Leader", string id and not ("" or MadeUpMember)) =>
            _ids.GetValueOrDefault("member")?.Contains(id) == true ? Learn("member", id) : "member",
        ("Timestamp" or "LastTimestamp" or "LogAppendTimeMs" or "StartTimeMs", long time) => Time(time),
        _ => Text($"{value}"),
    };

    private string Producer(long id) => id is < 0 or MadeUpId ? $"{id}" : Learn("producer", id);

    private string Time(long time) => time < BaseTime / 2 ? $"{time}"
        : time - BaseTime is >= 0 and < 1000 ? $"t+{time - BaseTime}"
        : time - BaseTime >= TimeSpan.MillisecondsPerDay ? "tomorrow" : "now";

    private string Text(string text) => text.Replace(prefix, "…", StringComparison.Ordinal) is var own
        && own.Length <= MaxText ? own : $"{own[..8]}({text.Length} long)";

    private string Text(bool exists, ReadOnlySpan<byte> bytes) =>
        exists ? Text(Encoding.Latin1.GetString(bytes)) : "null";

    private string Payload(string field, byte[] bytes) =>
        field == "Metadata" && ConsumerProtocol.ReadSubscription(new([.. bytes])) is { } subscription
            ? $"reads({string.Join(',', subscription.Topics.Select(Text))})"
                + $"owns({string.Join(',', subscription.Owned.Select(one => Text($"{one}")))})"
        : bytes.Length > 0 && ConsumerProtocol.ReadAssignment(new([.. bytes])) is { } assigned
            ? $"gets({string.Join(',', assigned.Select(one => Text($"{one}")))})"
            : Text(Convert.ToHexString(bytes));

    /// <summary>Converts record batches to JSON. A partial batch at the end of a response is legal, and is
    /// ignored.</summary>
    private JsonArray Batches(ReadOnlySpan<byte> bytes, MessageFormat form)
    {
        List<JsonNode> batches = [];
        try
        {
            while (bytes.Length > RecordBatch.MagicAt && new RecordBatch(bytes).Size is var size
                && size <= bytes.Length)
            {
                batches.Add(OldMessage.Begins(bytes) ? Message(bytes[..size]) : Batch(new(bytes[..size]), form));
                bytes = bytes[size..];
            }
            if (!form.IsResponse && bytes.Length > 0) batches.Add("truncated");
        }
        catch (Exception e) when (e is UnreadableRecordsException or ArgumentException or InvalidDataException)
        {
            batches.Add("unreadable");
        }
        return new([.. batches]);
    }

    private string Message(ReadOnlySpan<byte> bytes)
    {
        var old = OldMessage.Read(ref bytes, 0);
        return $"format{old.Magic}@{old.Offset}:"
            + (old.Codec == Compression.None ? Text(old.HasValue, old.Value) : $"{old.Codec}");
    }

    private JsonNode Batch(RecordBatch batch, MessageFormat form)
    {
        if (batch.Crc != batch.ComputeCrc()) return "wrong-checksum";
        JsonObject tree = new() { ["Offsets"] = $"{batch.BaseOffset}..{batch.LastOffset}" };
        if (form.IsResponse)
            (tree["LeaderEpoch"], tree["MaxTime"]) = ($"{batch.LeaderEpoch}", Time(batch.MaxTimestamp));
        if (batch.Magic != RecordBatch.CurrentMagic) tree["Magic"] = $"{batch.Magic}";
        if (batch.Attributes != 0) tree["Attributes"] = $"0x{batch.Attributes:x}";
        if (batch.Count != batch.LastOffsetDelta + 1) tree["Count"] = $"{batch.Count}";
        if (batch.ProducerId != -1)
            (tree["ProducerId"], tree["Epoch"], tree["Sequence"]) =
                (Producer(batch.ProducerId), $"{batch.ProducerEpoch}", $"{batch.BaseSequence}");
        List<string> records = [];
        for (var reader = new RecordReader(batch, Decompression.All(batch, MaxRecordBytes)); reader.MoveNext();)
            records.Add(batch.IsControl ? reader.Key is [.., 1] ? "COMMIT" : "ABORT"
                : $"{Text(reader.HasKey, reader.Key)}:{Text(reader.HasValue, reader.Value)}@{Time(reader.Timestamp)}"
                    + string.Concat(reader.HeaderKeys().Select(key => $"+{Text(key)}")));
        tree["Content"] = string.Join(',', records);
        return tree;
    }

    private readonly record struct MessageFormat(short Version, bool IsResponse);
}
