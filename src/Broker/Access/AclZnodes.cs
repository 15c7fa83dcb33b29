using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Reference.Coordination;
using Reference.Replication.Access;

namespace Reference.Broker.Access;

/// <summary>The paths and the data of the znodes in which Kafka keeps ACLs.</summary>
internal static class AclZnodes
{
    /// <summary>Every write depends on the version of this znode, and raises it.</summary>
    public const string Fence = "/kafka-acl";

    public const string NotePrefix = "acl_changes_";

    private const string Extended = "/kafka-acl-extended", Prefixed = Extended + "/prefixed";
    private const int FormatVersion = 1;

    private const string Example =
        """{"version":1,"acls":[{"principal":"User:a","permissionType":"Allow","operation":"Read","host":"*"}]}""";

    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    public static readonly ImmutableArray<PatternType> Kinds = [PatternType.Literal, PatternType.Prefixed];

    /// <summary>The folders that hold the patterns' znodes.</summary>
    public static readonly ImmutableArray<(ResourceType Type, PatternType Kind)> Shelves =
        [.. Kinds.SelectMany(_ => Enum.GetValues<ResourceType>(), (kind, type) => (type, kind))];

    /// <summary>All folders, parents first.</summary>
    public static IEnumerable<string> Folders =>
        [Fence, Extended, Prefixed, .. Shelves.Select(s => FolderOf(s.Type, s.Kind)), .. Kinds.Select(NotesOf)];

    public static string FolderOf(ResourceType type, PatternType kind) =>
        $"{(kind == PatternType.Literal ? Fence : Prefixed)}/{type}";

    public static string PathOf(ResourcePattern resource) =>
        $"{FolderOf(resource.Type, resource.Kind)}/{resource.Name}";

    public static string NotesOf(PatternType kind) =>
        kind == PatternType.Literal ? "/kafka-acl-changes" : "/kafka-acl-extended-changes";

    public static string NotePath(PatternType kind, int number) =>
        Paths.Sequential($"{NotesOf(kind)}/{NotePrefix}", number);

    /// <summary>Returns whether a znode can have this name.</summary>
    public static bool IsName(string name) => name.Length > 0 && !name.Contains('/') && Paths.IsValid($"/{name}");

    public static Blob DataOf(ResourceAcls acls) => Utf8(new JsonObject
    {
        ["version"] = FormatVersion,
        ["acls"] = new JsonArray([.. acls.Entries.Select(entry => new JsonObject
        {
            ["principal"] = entry.Principal,
            ["permissionType"] = $"{entry.Permission}",
            ["operation"] = $"{entry.Operation}",
            ["host"] = entry.Host,
        })]),
    }.ToJsonString());

    /// <summary>Reads a pattern's znode. If any part of it makes no sense, the whole znode counts as damaged.</summary>
    public static ResourceAcls AclsIn(ResourcePattern resource, ReadOnlyMemory<byte> data) => Parse<ResourceAcls>(data,
        root => ResourceAcls.Of(resource, root.GetProperty("acls").EnumerateArray().Select(EntryIn)))
        ?? Damaged(resource);

    public static ResourceAcls Damaged(ResourcePattern resource) => new(resource, [], IsDamaged: true);

    /// <summary>Tells an operator what to do about a damaged znode.</summary>
    public static string AboutDamage(ResourcePattern resource) =>
        $"the znode {PathOf(resource)} can't be read as ACLs, so only super users may use the {resource}. Delete the "
        + $"znode, or let brokers read it in this form: {Example}";

    public static Blob NoteAbout(ResourcePattern resource) => Utf8(resource.Kind == PatternType.Literal
        ? $"{Shouted(resource.Type)}:{resource.Name}"
        : new JsonObject
        {
            ["version"] = FormatVersion,
            ["resourceType"] = Shouted(resource.Type),
            ["name"] = resource.Name,
            ["patternType"] = "PREFIXED",
        }.ToJsonString());

    /// <summary>Returns the pattern that a note names, or null if the note makes no sense.</summary>
    public static ResourcePattern? NamedIn(PatternType kind, ReadOnlyMemory<byte> note)
    {
        var named = kind == PatternType.Prefixed
            ? Parse<ResourcePattern>(note,
                root => new(Word<ResourceType>(root, "resourceType"), kind, Text(root, "name")))
            : Encoding.UTF8.GetString(note.Span).Split(':', 2) is [var word, var name]
                && Find<ResourceType>(word) is { } type ? new ResourcePattern(type, kind, name) : null;
        return named is { } pattern && IsName(pattern.Name) ? pattern : null;
    }

    private static AclEntry EntryIn(JsonElement item) =>
        Text(item, "principal") is var principal && AclEntry.IsPrincipal(principal)
            ? new(principal, Text(item, "host"), Word<AclOperation>(item, "operation"),
                Word<AclPermission>(item, "permissionType"))
            : throw new FormatException();

    private static T? Parse<T>(ReadOnlyMemory<byte> data, Func<JsonElement, T> read) where T : struct
    {
        try
        {
            using var json = JsonDocument.Parse(data, Strict);
            return json.RootElement.GetProperty("version").GetInt32() == FormatVersion ? read(json.RootElement) : null;
        }
        catch (Exception e) when (e is JsonException or FormatException or KeyNotFoundException
            or InvalidOperationException)
        {
            return null;
        }
    }

    private static string Text(JsonElement item, string key) =>
        item.GetProperty(key).GetString() ?? throw new FormatException();

    private static T Word<T>(JsonElement item, string key) where T : struct, Enum =>
        Find<T>(Text(item, key)) ?? throw new FormatException();

    /// <summary>Kafka writes both <c>TransactionalId</c> and <c>TRANSACTIONAL_ID</c>.</summary>
    private static T? Find<T>(string word) where T : struct, Enum =>
        word.Replace("_", "", StringComparison.Ordinal) is var plain && plain.All(char.IsAsciiLetter)
            && Enum.TryParse<T>(plain, ignoreCase: true, out var value) ? value : null;

    private static string Shouted(ResourceType type) => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{type}");

    private static Blob Utf8(string text) => Blob.Wrap(Encoding.UTF8.GetBytes(text));
}
