using System.Globalization;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>Handles DescribeConfigs requests, which ask for the settings of topics or of this broker. The response also
/// contains the source of each value.</summary>
public sealed class ConfigDescription(BrokerSettings settings, BrokerCluster cluster)
{
    private const sbyte TopicType = 2, BrokerType = 4;
    private const sbyte FromTopic = 1, FromBroker = 2, FromAllBrokers = 3, FromFile = 4, FromDefault = 5;

    private static readonly string[] Throttles =
    [
        "leader.replication.throttled.rate", "follower.replication.throttled.rate",
        "replica.alter.log.dirs.io.max.bytes.per.second",
    ];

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
                var row = result.Type == TopicType
                    ? KnownTopicSetting.All.FirstOrDefault(s => s.Name == config.Name)?.Row
                    : BrokerKeys.Table.Find(config.Name);
                config.Type = row is null ? SettingTypes.Unknown : SettingTypes.Of(config.Name, row.Form);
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
            topic.Configs = [.. DescribeTopic(TopicSettings.Of(cluster.Settings, own), synonyms: false)
                .Select(c => new CreatedTopicSetting { Name = c.Name, Value = c.Value, Source = c.Source })];
        }
        return response;
    }

    private static string DocumentationOf(Setting row) => row.Treatment switch
    {
        Treatment.Meaningless => $"It has no effect here, because {row.Note}.",
        Treatment.Protection => $"It asks for {row.Note}, which this broker doesn't have.",
        _ => row.Note,
    };

    private DescribeConfigsResult Describe(ConfigResource resource, bool synonyms) => resource.Type switch
    {
        TopicType when cluster.View.Topics.ContainsKey(resource.Name) =>
            Found(resource, DescribeTopic(cluster.Configs.Of(resource.Name), synonyms)),
        TopicType when !MetadataAnswer.IsTopicName(resource.Name) =>
            Refused(resource, ErrorCode.InvalidTopicException, "No topic can have this name."),
        TopicType => Refused(resource, ErrorCode.UnknownTopicOrPartition, $"The topic {resource.Name} doesn't exist."),
        BrokerType when resource.Name.Length == 0 =>
            Found(resource,
                cluster.Configs.Broker.OfAll.Select(s => Foreign(s.Key, s.Value, FromAllBrokers, synonyms))),
        BrokerType when resource.Name == Text(settings.BrokerId) => Found(resource, DescribeBroker(synonyms)),
        BrokerType =>
            Refused(resource, ErrorCode.InvalidRequest,
                $"Broker {settings.BrokerId} doesn't know the settings of broker {resource.Name}. Ask that broker."),
        _ => Refused(resource, ErrorCode.InvalidRequest, $"Resources of type {resource.Type} have no settings."),
    };

    private IEnumerable<DescribedConfig> DescribeTopic(TopicSettings topic, bool synonyms)
    {
        foreach (var setting in KnownTopicSetting.All)
        {
            List<ConfigSynonym> sources = [];
            var own = topic.Overrides.TryGetValue(setting.Name, out var stored) && setting.IsAllowed(stored);
            if (own) sources.Add(new() { Name = setting.Name, Value = setting.Of(topic), Source = FromTopic });
            if (BrokerKeys.Table.Find(setting.BrokerName) is { } row) sources.AddRange(SourcesOf(row.Name, row));
            yield return new()
            {
                Name = setting.Name,
                Value = setting.Of(topic),
                Source = sources.FirstOrDefault()?.Source ?? FromDefault,
                IsDefault = !own,
                Synonyms = synonyms ? [.. sources] : [],
            };
        }
        foreach (var (name, value) in topic.Overrides.Where(o => KnownTopicSetting.All.All(s => s.Name != o.Key)))
            yield return Foreign(name, value, FromTopic, synonyms);
    }

    private IEnumerable<DescribedConfig> DescribeBroker(bool synonyms)
    {
        var names = BrokerKeys.Table.Rows.Where(row => !row.IsPattern).Select(row => row.Name);
        var stores = cluster.Configs.Broker.Own.Keys.Where(name => DynamicStores.FormOf(name) is not null);
        foreach (var name in names.Union(settings.FileValues.Keys).Union(stores).Order(StringComparer.Ordinal))
        {
            var row = BrokerKeys.Table.Find(name)!;
            var sources = SourcesOf(name, row).ToList();
            var source = sources.FirstOrDefault()?.Source ?? FromDefault;
            // Kafka lists a throttle only while it is set, and tools conclude from that whether one is left over.
            if (source == FromDefault && Throttles.Contains(name)) continue;
            yield return new()
            {
                Name = name,
                Value = BrokerKeys.Obeyed(name)?.Of is { } of
                    ? of(cluster.Configs.Broker.Settings)
                    : sources.FirstOrDefault()?.Value,
                ReadOnly = DynamicSettings.FormOf(name) is null,
                IsSensitive = BrokerKeys.MayBeSecret(name),
                Source = source,
                IsDefault = source == FromDefault,
                Synonyms = synonyms ? [.. sources] : [],
            };
        }
    }

    /// <summary>Returns the places that give a broker setting a value, beginning with the one that counts.</summary>
    private IEnumerable<ConfigSynonym> SourcesOf(string name, Setting row)
    {
        var (_, all, own) = cluster.Configs.Broker;
        if (own.TryGetValue(name, out var mine) && DynamicSettings.Read(name, mine) is not null)
            yield return new() { Name = name, Value = mine, Source = FromBroker };
        if (all.TryGetValue(name, out var shared) && DynamicSettings.Read(name, shared) is not null)
            yield return new() { Name = name, Value = shared, Source = FromAllBrokers };

        var standIns = ObeyedKeys.All.Where(key => key.StandsInFor == name).Select(key => key.Name).Reverse();
        var written = standIns.Prepend(name).Where(settings.FileValues.ContainsKey).ToList();
        foreach (var key in written)
            yield return new() { Name = key, Value = settings.FileValues[key], Source = FromFile };
        // A program can make the settings without a file.
        if (written.Count == 0 && BrokerKeys.Obeyed(name)?.Of is { } of && of(settings) != of(ObeyedKeys.Defaults))
            yield return new() { Name = name, Value = of(settings), Source = FromFile };
        if (row.Default is not null && !row.IsPattern)
            yield return new() { Name = name, Value = row.Default, Source = FromDefault };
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

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
