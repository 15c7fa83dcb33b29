using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Reference.Hosting;

namespace Reference.Broker.Nodes;

/// <summary>What a broker or a controller tells the others about who may do everything at its ports.</summary>
/// <param name="SuperUsers">Those principals, or null for all who get through its listeners.</param>
internal sealed record Protection(int Id, bool IsController, ImmutableArray<string>? SuperUsers)
{
    /// <summary>Stands for a controller that doesn't understand the question.</summary>
    public static readonly Protection OfOlderRelease = new(-1, IsController: true, null);

    /// <summary>A broker's <c>allow.everyone.if.no.acl.found</c>.</summary>
    public bool AllowsEveryone { get; init; }

    /// <summary>The principals that nodes have at the controllers' listener, by <c>node.id</c>. A broker names its
    /// own, and a controller all that it has heard of, so that a node's is known while it is down.</summary>
    public ImmutableSortedDictionary<int, string> Nodes { get; init; } = ImmutableSortedDictionary<int, string>.Empty;

    /// <summary>Whether a controller on a new folder has yet to learn whom to admit.</summary>
    public bool IsUndecided { get; init; }

    /// <summary>In a controller's answer to an inquiry, the principal of the node that has asked.</summary>
    public string? Caller { get; init; }

    public string? OwnPrincipal => Nodes.GetValueOrDefault(Id);

    public string Name => $"{(IsController ? "controller" : "broker")} {Id}";

    public string ToJson() => new JsonObject
    {
        ["id"] = Id,
        ["controller"] = IsController,
        ["superUsers"] = SuperUsers?.ToJson(user => user),
        ["allowsEveryone"] = AllowsEveryone,
        ["nodes"] = new JsonObject(Nodes.Select(node => KeyValuePair.Create($"{node.Key}", (JsonNode?)node.Value))),
        ["undecided"] = IsUndecided,
        ["caller"] = Caller,
    }.ToJsonString();

    /// <summary>Returns null if the text has another form. Keys of later releases are skipped.</summary>
    public static Protection? Parse(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            var json = document.RootElement;
            var users = json.GetProperty("superUsers");
            return new(json.GetProperty("id").GetInt32(), json.GetProperty("controller").GetBoolean(),
                users.ValueKind == JsonValueKind.Null ? null : [.. users.EnumerateArray().Select(user => $"{user}")])
            {
                AllowsEveryone = json.GetProperty("allowsEveryone").GetBoolean(),
                Nodes = json.GetProperty("nodes").EnumerateObject().ToImmutableSortedDictionary(
                    node => int.Parse(node.Name, CultureInfo.InvariantCulture), node => $"{node.Value}"),
                IsUndecided = json.GetProperty("undecided").GetBoolean(),
                Caller = json.GetProperty("caller").GetString(),
            };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException
            or FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }
}
