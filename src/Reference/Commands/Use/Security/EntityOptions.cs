using System.CommandLine;
using System.CommandLine.Parsing;
using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Commands;

/// <summary>The options with which the command <c>users</c> names a user, a client id, both, or an address.</summary>
internal sealed class EntityOptions
{
    private readonly Option<string[]> _types = new("--entity-type")
    {
        Description = "users (the default), clients or ips. Give users and clients for one user's client.",
        HelpName = "type",
    };
    private readonly Option<string[]> _names =
        new("--entity-name") { Description = "The name for --entity-type.", HelpName = "name" };
    private readonly Option<bool> _default = new("--entity-default")
    {
        Description = "Instead of a name: all that have no quota of their own.",
        Arity = ArgumentArity.Zero,
    };
    private readonly (string Type, Option<string?> Name, Option<bool> Default)[] _shortcuts =
    [
        Shortcut(QuotaEntityPart.User, "user", "A user, without User:."),
        Shortcut(QuotaEntityPart.ClientId, "client", "A client.id."),
        Shortcut(QuotaEntityPart.Ip, "ip", "An IP address."),
    ];

    public Option[] Options =>
        [_types, _names, _default, .. _shortcuts.SelectMany(s => new Option[] { s.Name, s.Default })];

    /// <summary>Returns the parts of the entity. A type without a name stands for all of that type.</summary>
    public QuotaComponent[] Read(ParseResult parsed)
    {
        var (types, names) = ((parsed.GetValue(_types) ?? []).Select(TypeOf).ToList(), NamesInOrder(parsed));
        var parts = _shortcuts.Where(s => parsed.Has(s.Name)).Select(s => Named(s.Type, parsed.GetValue(s.Name)))
            .Concat(_shortcuts.Where(s => parsed.Has(s.Default)).Select(s => Named(s.Type, null))).ToList();
        if (types.Count == 0 && parts.Count == 0) types.Add(QuotaEntityPart.User);
        if (names.Count > types.Count)
            throw new UserError("each --entity-name or --entity-default needs its --entity-type");
        parts.InsertRange(0, types.Select((type, at) =>
            at < names.Count ? Named(type, names[at]) : new() { EntityType = type, MatchType = QuotaComponent.Any }));
        if (parts.DistinctBy(part => part.EntityType).Count() < parts.Count)
            throw new UserError("name at most one user and one client");
        if (parts.Count > 1 && parts.Exists(part => part.EntityType == QuotaEntityPart.Ip))
            throw new UserError("an address can't be combined with a user or a client");
        return [.. parts];
    }

    private static (string, Option<string?>, Option<bool>) Shortcut(string type, string word, string description) => (
        type,
        new($"--{word}") { Description = description, HelpName = "name" },
        new($"--{word}-defaults") { Description = $"The same as --entity-type {word}s --entity-default." });

    /// <summary>As in Kafka's tool, names and defaults go with the types in their order. Null is a default.</summary>
    private List<string?> NamesInOrder(ParseResult parsed)
    {
        var names = new Queue<string>(parsed.GetValue(_names) ?? []);
        return
        [
            .. from token in parsed.Tokens
               where token.Type == TokenType.Option && (token.Value == _names.Name || token.Value == _default.Name)
               select token.Value == _default.Name ? null : names.TryDequeue(out var name) ? name : "",
        ];
    }

    private static string TypeOf(string word) => word switch
    {
        "users" => QuotaEntityPart.User,
        "clients" => QuotaEntityPart.ClientId,
        "ips" => QuotaEntityPart.Ip,
        "topics" => throw new UserError("--entity-type topics: use the command topics, with --alter or --describe"),
        _ => throw new UserError(Printable.Of($"--entity-type {word}: must be users, clients or ips")),
    };

    private static QuotaComponent Named(string type, string? name)
    {
        if (name is "" or "." or "..") throw new UserError($"the name of a {type} can't be empty, . or ..");
        if (type == QuotaEntityPart.User && name?.StartsWith("User:", StringComparison.Ordinal) == true)
            Screen.Warn($"only ACLs write User: before a name, so this is the user who logs in as {name}");
        return name is null
            ? new() { EntityType = type, MatchType = QuotaComponent.Default }
            : new() { EntityType = type, MatchType = QuotaComponent.Exact, Match = GivenOptions.Name(type, name) };
    }
}
