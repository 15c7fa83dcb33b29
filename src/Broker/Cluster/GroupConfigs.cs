using System.Globalization;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Config = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>The settings of single groups of the consumer protocol, which are kept in <c>/config/groups</c>.</summary>
internal static class GroupConfigs
{
    /// <summary>The number by which requests about settings name a group.</summary>
    public const sbyte ResourceType = 32;

    public const string Folder = "groups";

    private const string Session = "consumer.session.timeout.ms", Heartbeat = "consumer.heartbeat.interval.ms";
    public const sbyte FromGroup = 8;

    /// <summary>Each broker reads all these names in one response when it starts.</summary>
    private const int MaxNameLength = 1000;

    /// <summary>Kafka's other settings of groups, with their defaults. They are stored, but have no effect.</summary>
    private static readonly (string Name, SettingForm Form, string Default)[] Tolerated =
    [
        ("consumer.assignment.interval.ms", SettingForm.Int(0), "1000"),
        ("share.assignment.interval.ms", SettingForm.Int(0), "1000"),
        ("share.auto.offset.reset", SettingForm.Text, "latest"),
        ("share.delivery.count.limit", SettingForm.Int(2), "5"),
        ("share.heartbeat.interval.ms", SettingForm.Int(1), "5000"),
        ("share.isolation.level", SettingForm.OneOf("read_committed", "read_uncommitted"), "read_uncommitted"),
        ("share.partition.max.record.locks", SettingForm.Int(100), "2000"),
        ("share.record.lock.duration.ms", SettingForm.Int(1000), "30000"),
        ("share.renew.acknowledge.enable", SettingForm.Flag, "true"),
        ("share.session.timeout.ms", SettingForm.Int(1), "45000"),
        ("streams.assignment.interval.ms", SettingForm.Int(0), "1000"),
        ("streams.heartbeat.interval.ms", SettingForm.Int(1), "5000"),
        ("streams.initial.rebalance.delay.ms", SettingForm.Int(0), "3000"),
        ("streams.num.standby.replicas", SettingForm.Int(0), "0"),
        ("streams.session.timeout.ms", SettingForm.Int(1), "45000"),
    ];

    public static IEnumerable<string> NamesIn(IEnumerable<string> entities) => entities
        .Where(path => path.StartsWith($"{Folder}/", StringComparison.Ordinal))
        .Select(path => EntityNames.Decode(path[(Folder.Length + 1)..])).Distinct();

    /// <summary>Returns null if the group has no settings of its own.</summary>
    public static GroupTimeouts? TimeoutsOf(string group, BrokerCluster cluster) =>
        cluster.Entities.Current.TryGetValue(PathOf(group), out var own) ? TimeoutsOf(own, cluster.Settings) : null;

    public static IEnumerable<DescribedConfig> Describe(string group, BrokerCluster cluster, bool synonyms)
    {
        var own = cluster.Entities.Current.GetValueOrDefault(PathOf(group));
        var timeouts = TimeoutsOf(own, cluster.Settings);
        return
        [
            Of(Heartbeat, BrokerKey.Spell(timeouts.HeartbeatIntervalMs)),
            Of(Session, BrokerKey.Spell(timeouts.SessionMs)),
            .. Tolerated.Select(key => Of(key.Name, own?.GetValueOrDefault(key.Name) ?? key.Default)),
        ];

        DescribedConfig Of(string name, string value)
        {
            var isOwn = own?.ContainsKey(name) == true;
            var source = isOwn ? FromGroup : SettingSources.FromDefault;
            return new()
            {
                Name = name,
                Value = value,
                Source = source,
                IsDefault = !isOwn,
                Synonyms = synonyms ? [new() { Name = name, Value = value, Source = source }] : [],
            };
        }
    }

    /// <summary>Returns the row of the broker's key that gives a setting its default, and the setting's type.</summary>
    public static (Setting? Row, sbyte Type) RowOf(string name) =>
        (BrokerKeys.Table.Find($"group.{name}"), SettingTypes.Of(name, ToleratedForm(name) ?? SettingForm.Int(1)));

    /// <summary>Returns a warning for each setting without an effect that a group among the entities has.</summary>
    public static IEnumerable<string> Warnings(string[] entities, BrokerCluster cluster) =>
        from name in NamesIn(entities)
        from key in cluster.Entities.Current.GetValueOrDefault(PathOf(name))?.Keys ?? []
        where ToleratedForm(key) is not null
        select $"group {Properties.Shown(name)}: the setting {key} has no effect, because {RowOf(key).Row!.Note}";

    /// <summary>Applies changes. Without current settings, they replace all.</summary>
    public static ConfigOutcome Apply(TopicOverrides? current, ConfigChange[] changes, BrokerSettings broker)
    {
        var (_, least, most) = broker.Consumers;
        current ??= TopicOverrides.None;
        string? wrong = null;
        var outcome = ConfigChanges.Apply(current, changes, validate: (name, value) => wrong = name switch
        {
            Session => Outside(name, value, least.SessionMs, most.SessionMs),
            Heartbeat => Outside(name, value, least.HeartbeatIntervalMs, most.HeartbeatIntervalMs),
            _ when ToleratedForm(name) is { } form => Replication.Controllers.TopicConfigs.Refuse(name, value!, form),
            _ => $"Unknown group config name: {Replication.Controllers.TopicConfigs.Cut(name)}.",
        });
        if (TimeoutsOf(outcome.Settings.Values, broker) is var t && t.HeartbeatIntervalMs >= t.SessionMs)
            wrong ??= $"{Heartbeat} must be less than {Session}.";
        return wrong is null ? outcome
            : new(Replication.Controllers.ErrorCode.InvalidConfig, wrong, TopicOverrides.None);

        static string? Outside(string name, string? value, int least, int most) =>
            NumberIn(value) is { } ms && ms >= least && ms <= most ? null
                : $"{name} must be from {least} to {most}, by the broker's group.consumer.min.* and max.*.";
    }

    /// <summary>Returns why a group can't have settings, or no error.</summary>
    public static (ErrorCode, string?) Refuse(BrokerCluster cluster, string group)
    {
        if (!EntityNames.CanBeStored(group) || group.Length > MaxNameLength)
            return (ErrorCode.InvalidRequest,
                $"The name of a group with settings has 1 to {MaxNameLength} characters, and isn't . or ..");
        if (cluster.Features.LevelOf(Feature.Groups) < 1)
            return (ErrorCode.UnsupportedVersion, "Groups have settings only with the feature group.version=1.");
        return default;
    }

    public static string PathOf(string group) => $"{Folder}/{EntityNames.Encode(group)}";

    private static SettingForm? ToleratedForm(string name) => Array.Find(Tolerated, key => key.Name == name).Form;

    private static GroupTimeouts TimeoutsOf(Config? own, BrokerSettings broker)
    {
        var (sessionMs, heartbeatMs) = broker.Consumers.Protocol.Timeouts;
        return new(NumberIn(own?.GetValueOrDefault(Session)) ?? sessionMs,
            NumberIn(own?.GetValueOrDefault(Heartbeat)) ?? heartbeatMs);
    }

    private static int? NumberIn(string? text) =>
        int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) && number > 0
            ? number
            : null;
}
