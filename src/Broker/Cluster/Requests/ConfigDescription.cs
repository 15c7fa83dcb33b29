using System.Globalization;
using System.Runtime.CompilerServices;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Broker.Cluster.SettingSources;
using static Reference.Replication.ReplicaCounts;

namespace Reference.Broker.Cluster;

/// <summary>Handles DescribeConfigs requests, which ask for the settings of topics or of this broker. The response also
/// contains the source of each value.</summary>
public sealed class ConfigDescription(BrokerSettings settings, BrokerCluster cluster)
{
    private const sbyte TopicType = 2, BrokerType = 4;

    private static readonly Dictionary<string, (Setting? Row, sbyte Type)> TopicRows = KnownTopicSetting.All
        .ToDictionary(s => s.Name, (Setting?, sbyte) (s) => (s.Row, SettingTypes.Of(s.Name, s.Row.Form)));

    private readonly ConditionalWeakTable<BrokerConfigLayers, TopicDefault[]> _topicDefaults = [];

    private SettingSources Sources => new(settings, cluster.Configs.Broker.OfAll, cluster.Configs.Broker.Own);

    public async Task<DescribeConfigsResponse> DescribeAsync(DescribeConfigsRequest request)
    {
        await cluster.CatchUpWithSettingsAsync().ConfigureAwait(false);
        var topics = request.Resources.Where(r => r.Type == TopicType && cluster.View.Topics.ContainsKey(r.Name));
        await cluster.Configs.ReadUncached(topics.Select(r => r.Name)).ConfigureAwait(false);
        DescribeConfigsResult[] results = [.. request.Resources.Select(r => Describe(r, request.IncludeSynonyms))];
        foreach (var result in results)
        {
            foreach (var config in result.Configs)
            {
                (var row, config.Type) = result.Type switch
                {
                    TopicType => TopicRows.GetValueOrDefault(config.Name),
                    GroupConfigs.ResourceType => GroupConfigs.RowOf(config.Name),
                    _ => BrokerRow(config.Name),
                };
                if (request.IncludeDocumentation && row is not null) config.Documentation = DocumentationOf(row);
            }
        }
        return new() { Results = results };
    }

    /// <summary>Adds the settings of each topic that a request has created, or would create.</summary>
    internal CreateTopicsResponse WithSettings(CreateTopicsResponse response, CreateTopicsRequest request)
    {
        var asked = request.Topics.ToLookup(t => t.Name);
        foreach (var topic in response.Topics.Where(t => t.Error == ErrorCode.None))
        {
            var own = asked[topic.Name].First().Configs.DistinctBy(c => c.Name)
                .ToImmutableSortedDictionary(c => c.Name, c => c.Value!, StringComparer.Ordinal);
            var settings = TopicSettings.Of(cluster.Settings, own);
            topic.Configs = [.. DescribeTopic(settings, topic.ReplicationFactor, synonyms: false)
                .Select(c => new CreatedTopicSetting { Name = c.Name, Value = c.Value, Source = c.Source })];
        }
        return response;
    }

    private static (Setting? Row, sbyte Type) BrokerRow(string key) => (BrokerKeys.Table.Find(key),
        BrokerKeys.Table.Find(BaseOf(key)) is { } row ? SettingTypes.Of(BaseOf(key), row.Form) : SettingTypes.Unknown);

    private static string DocumentationOf(Setting row) => row.Treatment switch
    {
        Treatment.Meaningless => $"It has no effect here, because {row.Note}.",
        Treatment.Protection => $"It asks for {row.Note}, which this broker doesn't have.",
        _ => row.Note,
    };

    private DescribeConfigsResult Describe(ConfigResource resource, bool synonyms) => resource.Type switch
    {
        TopicType when cluster.View.Topics.TryGetValue(resource.Name, out var partitions) =>
            Found(resource, DescribeTopic(cluster.Configs.Of(resource.Name),
                partitions.Values.Select(p => p.Replicas.Length).DefaultIfEmpty().Min(), synonyms)),
        TopicType when !MetadataAnswer.IsTopicName(resource.Name) =>
            Refused(resource, ErrorCode.InvalidTopicException, "No topic can have this name."),
        TopicType => Refused(resource, ErrorCode.UnknownTopicOrPartition, $"The topic {resource.Name} doesn't exist."),
        BrokerType when resource.Name.Length == 0 =>
            Found(resource,
                cluster.Configs.Broker.OfAll.Select(s => Foreign(s.Key, s.Value, FromAllBrokers, synonyms))),
        BrokerType when int.TryParse(resource.Name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
            out var id) && id == settings.BrokerId => Found(resource, DescribeBroker(synonyms)),
        BrokerType =>
            Refused(resource, ErrorCode.InvalidRequest,
                $"Broker {settings.BrokerId} doesn't know the settings of broker {resource.Name}. Ask that broker."),
        GroupConfigs.ResourceType when resource.Name.Length == 0 =>
            Refused(resource, ErrorCode.InvalidRequest, "A group's name can't be empty."),
        GroupConfigs.ResourceType => Found(resource, GroupConfigs.Describe(resource.Name, cluster, synonyms)),
        _ => Refused(resource, ErrorCode.InvalidRequest, $"Resources of type {resource.Type} have no settings."),
    };

    /// <summary>What a topic inherits is the same for all topics, until the broker's settings change.</summary>
    private TopicDefault[] TopicDefaults => _topicDefaults.GetValue(cluster.Configs.Broker, layers =>
    {
        var (broker, inherited) = (Sources, TopicSettings.Of(layers.Settings));
        return
        [
            .. from setting in KnownTopicSetting.All
               let sources = setting.BrokerName is "" ? [] : broker.Of(setting.BrokerName)
               let isTiered = setting.Name.StartsWith("local.", StringComparison.Ordinal)
               let value = isTiered ? sources[0].Value : setting.Of(inherited)
               let form = setting.Row.Form
               select new TopicDefault(setting, Spell(value, form, SettingTypes.Of(setting.Name, form)), sources),
        ];
    });

    /// <param name="replicas">The replicas of the topic's partition that has the fewest.</param>
    private IEnumerable<DescribedConfig> DescribeTopic(TopicSettings topic, int replicas, bool synonyms)
    {
        topic = topic with { MinInsyncReplicas = MinInSync(topic.MinInsyncReplicas ?? Unset, replicas) };
        foreach (var (setting, inherited, ofBroker) in TopicDefaults)
        {
            var (name, form) = (setting.Name, setting.Row.Form);
            var own = topic.Overrides.TryGetValue(name, out var stored) && setting.IsAllowed(stored);
            var value = own ? Spell(stored, form, TopicRows[name].Type)
                : name is "flush.messages" or "min.insync.replicas" ? setting.Of(topic)
                : inherited;
            var sources = own
                ? [new() { Name = name, Value = value, Source = FromTopic }, .. ofBroker]
                : WithDefault(ofBroker, value);
            yield return new()
            {
                Name = name,
                Value = value,
                Source = sources.FirstOrDefault()?.Source ?? FromDefault,
                IsDefault = !own,
                Synonyms = synonyms ? [.. sources] : [],
            };
        }
        foreach (var (name, value) in topic.Overrides.Where(o => !TopicRows.ContainsKey(o.Key)))
            yield return Foreign(name, value, FromTopic, synonyms);
    }

    private IEnumerable<DescribedConfig> DescribeBroker(bool synonyms)
    {
        var (broker, live) = (Sources, cluster.Configs.Broker.Settings.FittedTo(cluster.KnownBrokers));
        var names = BrokerKeys.Table.Rows.Where(row => !row.IsPattern).Select(row => row.Name);
        foreach (var name in names.Union(broker.Given).Order(StringComparer.Ordinal))
        {
            var sources = broker.Of(name);
            var source = sources.FirstOrDefault()?.Source ?? FromDefault;
            // Kafka lists a throttle only while it is set, and tools conclude from that whether one is left over.
            if (source == FromDefault && Throttles.Contains(name)) continue;
            var value = !IsShownAsGiven(name) && BrokerKeys.Obeyed(name)?.Of is { } of
                ? of(live)
                : sources.FirstOrDefault()?.Value;
            var form = BrokerKeys.Table.Find(name)?.Form;
            yield return new()
            {
                Name = name,
                Value = Spell(value, form, SettingTypes.Of(name, form)),
                ReadOnly = DynamicSettings.FormOf(name) is null,
                IsSensitive = BrokerKeys.MayBeSecret(name),
                Source = source,
                IsDefault = source == FromDefault,
                Synonyms = synonyms ? [.. WithDefault(sources, value)] : [],
            };
        }
    }

    /// <summary>Describes a value as it stands in a znode. Another program may have written it, so the value of an
    /// unknown key counts as a secret, as in Kafka.</summary>
    private static DescribedConfig Foreign(string name, string value, sbyte source, bool synonyms)
    {
        var isSecret = BrokerKeys.MayBeSecret(name);
        var shown = isSecret ? null : value;
        return new()
        {
            Name = name,
            Value = shown,
            Source = source,
            ReadOnly = source != FromTopic && DynamicSettings.FormOf(name) is null,
            IsSensitive = isSecret,
            Synonyms = synonyms ? [new() { Name = name, Value = shown, Source = source }] : [],
        };
    }

    private static DescribeConfigsResult Found(ConfigResource resource, IEnumerable<DescribedConfig> configs) => new()
    {
        Type = resource.Type,
        Name = resource.Name,
        Configs = [.. configs.Where(c => resource.Keys is null or [] || resource.Keys.Contains(c.Name))],
    };

    private static DescribeConfigsResult Refused(ConfigResource resource, ErrorCode error, string why) =>
        new() { Error = error, ErrorMessage = why, Type = resource.Type, Name = resource.Name };

    private sealed record TopicDefault(KnownTopicSetting Setting, string? Value, List<ConfigSynonym> Sources);
}
