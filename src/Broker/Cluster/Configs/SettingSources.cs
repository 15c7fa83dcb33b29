using System.Globalization;
using Reference.Broker.Settings;
using Reference.Wire.Messages;

namespace Reference.Broker.Cluster;

/// <summary>Says where the values of a broker's settings come from, as Kafka's <c>ConfigHelper</c> does.</summary>
/// <param name="file">The broker's settings at its start.</param>
/// <param name="ofAll">The dynamic settings of all brokers.</param>
/// <param name="own">The dynamic settings of this broker.</param>
internal sealed class SettingSources(
    BrokerSettings file, ImmutableSortedDictionary<string, string> ofAll, ImmutableSortedDictionary<string, string> own)
{
    public const sbyte FromTopic = 1, FromBroker = 2, FromAllBrokers = 3, FromFile = 4, FromDefault = 5;

    public static readonly string[] Throttles =
    [
        "leader.replication.throttled.rate", "follower.replication.throttled.rate",
        "replica.alter.log.dirs.io.max.bytes.per.second",
    ];

    /// <summary>Keys that give one value in different units, the strongest first.</summary>
    private static readonly string[][] Families =
    [
        ["log.retention.ms", "log.retention.minutes", "log.retention.hours"], ["log.roll.ms", "log.roll.hours"],
        ["log.roll.jitter.ms", "log.roll.jitter.hours"], ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    ];

    /// <summary>Keys without a default in Kafka, where the value of another key applies instead.</summary>
    private static readonly string[] WithoutDefault =
    [
        .. Families.Select(family => family[0]),
        "log.dirs", "advertised.listeners", "inter.broker.listener.name", "zookeeper.connection.timeout.ms",
    ];

    /// <summary>Keys with a default, whose effect other keys can change all the same.</summary>
    private static readonly string[] Overruled =
        ["log.message.timestamp.after.max.ms", "log.message.timestamp.before.max.ms", "security.inter.broker.protocol"];

    /// <summary>Keys whose defaults follow the values of other keys, or the size of the cluster.</summary>
    private static readonly string[] Inherited =
    [
        "transaction.state.log.num.partitions", "transaction.state.log.replication.factor",
        "transaction.state.log.min.isr", "log.flush.interval.messages", "default.replication.factor",
        "min.insync.replicas", "offsets.topic.replication.factor",
    ];

    private static readonly string[] OfMechanisms =
    [
        "sasl.jaas.config", "sasl.login.callback.handler.class", "sasl.login.class",
        "sasl.server.callback.handler.class", "connections.max.reauth.ms",
    ];

    /// <summary>The keys to which the file or the ensemble gives a value.</summary>
    public IEnumerable<string> Given => file.FileValues.Keys
        .Concat(ofAll.Concat(own).Where(s => DynamicSettings.Read(s.Key, s.Value) is not null).Select(s => s.Key));

    /// <summary>Returns whether a key is described with its own value, and not with the one that has effect.</summary>
    public static bool IsShownAsGiven(string name) => WithoutDefault.Contains(name) || Overruled.Contains(name);

    /// <summary>Returns the key for all listeners of which a key is one listener's form, or the key itself.</summary>
    public static string BaseOf(string name) => name.Split('.', 4) is ["listener", "name", _, var rest]
        ? OfMechanisms.FirstOrDefault(key => rest.EndsWith(key, StringComparison.Ordinal)) ?? rest
        : name;

    /// <summary>Returns a value as Java prints it after it has read it.</summary>
    public static string? Spell(string? value, SettingForm? form, sbyte type)
    {
        if (value is null) return null;
        if (type == SettingTypes.List) return string.Join(',', value.Split(',').Select(SettingForm.Trim));
        return type == SettingTypes.Double
            && double.TryParse(value.TrimEnd('d', 'D', 'f', 'F'), CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
                ? Spell(number)
                : form?.Read(value) ?? value;
    }

    /// <summary>Returns a key's sources with the value that applies. That can differ from the table's default
    /// if it follows something else.</summary>
    public static List<ConfigSynonym> WithDefault(List<ConfigSynonym> sources, string? value) =>
        sources is [{ Source: FromDefault, Name: var name }] && Inherited.Contains(name)
            ? [Synonym(name, value, FromDefault)]
            : sources;

    /// <summary>Returns the values of a key and of its synonyms, the strongest first. The list begins with the key's
    /// own first value, so it is empty if only a synonym has one.</summary>
    public List<ConfigSynonym> Of(string name)
    {
        var names = Array.Find(Families, family => family.Contains(name))
            ?? [.. new[] { name, BaseOf(name) }.Distinct()];
        var all = Dynamic(own, FromBroker).Concat(Dynamic(ofAll, FromAllBrokers))
            .Concat(names.SelectMany(InFile)).Concat(names.SelectMany(ByDefault));
        return [.. all.SkipWhile(synonym => synonym.Name != name)];

        IEnumerable<ConfigSynonym> Dynamic(ImmutableSortedDictionary<string, string> layer, sbyte source) =>
            from key in names
            where layer.TryGetValue(key, out var value) && DynamicSettings.Read(key, value) is not null
            select Synonym(key, layer[key], source);
    }

    private IEnumerable<ConfigSynonym> InFile(string name)
    {
        // Kafka copies each of these two to the other.
        var twin = name switch { "node.id" => "broker.id", "broker.id" => "node.id", _ => name };
        if (file.FileValues.TryGetValue(name, out var value) || file.FileValues.TryGetValue(twin, out value))
            return [Synonym(name, value, FromFile)];

        // A program can make the settings without a file.
        var mayFollowOthers = !file.FileValues.IsEmpty && (IsShownAsGiven(name) || Inherited.Contains(name));
        return !mayFollowOthers && BrokerKeys.Obeyed(name)?.Of is { } of && of(file) != of(ObeyedKeys.Defaults)
            ? [Synonym(name, of(file), FromFile)]
            : [];
    }

    private static IEnumerable<ConfigSynonym> ByDefault(string name) =>
        !WithoutDefault.Contains(name) && !Throttles.Contains(name)
        && BrokerKeys.Table.Find(name) is { IsPattern: false } row
        && (row.Default ?? (name is "max.connections.per.ip.overrides" ? "" : null)) is { } value
            ? [Synonym(name, value, FromDefault)]
            : [];

    private static ConfigSynonym Synonym(string name, string? value, sbyte source) =>
        new() { Name = name, Value = BrokerKeys.MayBeSecret(name) ? null : value, Source = source };

    private static string Spell(double number)
    {
        if (number == 0 || Math.Abs(number) is >= 1e-3 and < 1e7) return WithPoint(BrokerKey.Spell(number));
        var shortest = Enumerable.Range(1, 16)
            .Select(digits => number.ToString($"E{digits}", CultureInfo.InvariantCulture))
            .First(text => double.Parse(text, CultureInfo.InvariantCulture) == number).Split('E');
        return $"{shortest[0]}E{BrokerKey.Spell(int.Parse(shortest[1], CultureInfo.InvariantCulture))}";

        static string WithPoint(string digits) => digits.Contains('.') ? digits : $"{digits}.0";
    }
}
