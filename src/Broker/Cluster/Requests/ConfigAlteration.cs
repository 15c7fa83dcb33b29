using System.Globalization;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;
using Layer = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Reference.Broker.Cluster;

/// <summary>Handles requests that change the settings of topics and brokers. The new settings are stored in ZooKeeper,
/// and all brokers are notified.</summary>
/// <param name="settings">The settings from this broker's file.</param>
/// <param name="cluster">The connection to ZooKeeper.</param>
/// <param name="changed">Called after settings have changed.</param>
public sealed class ConfigAlteration(BrokerSettings settings, BrokerCluster cluster, Action changed)
{
    private const sbyte TopicType = 2, BrokerType = 4;

    private delegate ConfigOutcome Change(TopicOverrides current, ConfigKind kind);

    /// <summary>Gets the changed topics, or null for all, before the client gets its response.</summary>
    internal Action<string[]?>? Stored { get; init; }

    /// <summary>Handles an AlterConfigs request, which replaces all settings of a topic or a broker.</summary>
    public async Task<AlterConfigsResponse> ReplaceAsync(AlterConfigsRequest request)
    {
        var asked = request.Resources.Select(r => (r.Type, r.Name, (Change)((_, kind) => Apply(
            r.Type,
            current: null,
            [.. r.Configs.Select(c => new ConfigChange(c.Name, ConfigOperation.Set, c.Value))],
            kind))));
        return new() { Results = await AnswerAsync([.. asked], request.ValidateOnly).ConfigureAwait(false) };
    }

    /// <summary>Handles an IncrementalAlterConfigs request, which changes individual settings of a topic or a
    /// broker.</summary>
    public async Task<IncrementalAlterConfigsResponse> ApplyAsync(IncrementalAlterConfigsRequest request)
    {
        var asked = request.Resources.Select(r => (r.Type, r.Name, (Change)((current, kind) => Apply(
            r.Type,
            current,
            [.. r.Configs.Select(c => new ConfigChange(c.Name, (ConfigOperation)c.Operation, c.Value))],
            kind))));
        return new() { Results = await AnswerAsync([.. asked], request.ValidateOnly).ConfigureAwait(false) };
    }

    /// <summary>Applies changes, and checks the result together with the defaults, which only a broker knows.</summary>
    /// <remarks>Without current settings, the changes replace all.</remarks>
    private ConfigOutcome Apply(sbyte type, TopicOverrides? current, ConfigChange[] changes, ConfigKind kind)
    {
        if (type == GroupConfigs.ResourceType) return GroupConfigs.Apply(current, changes, settings);
        var isBroker = kind == ConfigKind.Broker;
        Func<string, string?, string?>? validate = isBroker ? DynamicSettings.Refuse : null;
        if (isBroker && settings.PasswordEncoder is { } encoder)
            changes = Array.ConvertAll(changes, c =>
                c.Value is not null && DynamicStores.IsSecret(c.Name) ? c with { Value = encoder.Encode(c.Value) } : c);
        var outcome = current is null
            ? ConfigChanges.Replace(changes, validate)
            : ConfigChanges.Apply(current, changes, DefaultOf, validate);
        if (outcome.Error != Replication.Controllers.ErrorCode.None) return outcome;
        var values = isBroker ? DynamicSettings.Plain(outcome.Settings.Values) : outcome.Settings.Values;
        var topic = isBroker
            ? TopicSettings.Of(DynamicSettings.Merge(settings, values))
            : TopicSettings.Of(cluster.Configs.Broker.Settings, values);
        return topic.Conflict is { } conflict
            ? new(Replication.Controllers.ErrorCode.InvalidConfig, conflict, TopicOverrides.None)
            : outcome with { Settings = new(values) };
    }

    /// <summary>Returns why this broker couldn't be reached with new dynamic settings, or null if it could.</summary>
    /// <param name="before">The stored settings of this broker, or those of all brokers.</param>
    /// <param name="after">What would replace them.</param>
    /// <param name="isOwn">Whether they are this broker's.</param>
    private string? Refuse(Layer before, Layer after, bool isOwn)
    {
        var (_, all, own) = cluster.Configs.Broker;
        var (old, next) = (With(before), With(after));
        var brokers = cluster.View.Brokers.Count;
        foreach (var (_, why) in ConnectionKeys.LockOuts(next, brokers).Except(ConnectionKeys.LockOuts(old, brokers)))
            return $"Cannot update the limits: {why}.";
        foreach (var key in after.Keys.Except(before.Keys))
            if (isOwn && ConnectionKeys.OfListener(key) is var (name, _) && settings.Listeners.All(l => l.Name != name))
                return $"Cannot update {Hosting.Properties.Shown(key)}, because this broker has no such listener.";
        try
        {
            if (!next.MaxConnectionsPerIpOverrides.Keys.SequenceEqual(old.MaxConnectionsPerIpOverrides.Keys))
                Connections.ConnectionLimits.CheckHosts(next);
        }
        catch (Hosting.UserError e)
        {
            return $"Cannot update {e.Message}.";
        }
        return cluster.Tls.Refuse(after, isOwn);

        BrokerSettings With(Layer layer) => DynamicSettings.Merge(settings, isOwn ? all : layer, isOwn ? layer : own);
    }

    private string DefaultOf(string name)
    {
        var setting = KnownTopicSetting.All.FirstOrDefault(s => s.Name == name || s.BrokerName == name);
        return setting?.Of(TopicSettings.Of(cluster.Configs.Broker.Settings)) ?? "";
    }

    private async Task<AlterConfigsResult[]> AnswerAsync(ImmutableArray<(sbyte Type, string Name, Change Change)> asked,
        bool validateOnly)
    {
        using var write = cluster.Writes.Begin();
        var counts = asked.CountBy(resource => (resource.Type, resource.Name)).ToDictionary();
        AlterConfigsResult[] results = [.. asked.Select(r => new AlterConfigsResult { Type = r.Type, Name = r.Name })];
        Dictionary<ConfigEdit, AlterConfigsResult> edits = [];
        foreach (var ((type, name, change), result) in asked.Zip(results))
        {
            (result.Error, result.ErrorMessage) = counts[(type, name)] > 1
                ? (ErrorCode.InvalidRequest, "A request may contain each resource only once.")
                : Refuse(type, name);
            if (result.Error == ErrorCode.None)
                edits[new(EntityOf(type, name), current => Try(change, current, result, validateOnly))] = result;
        }
        try
        {
            await cluster.AlterSettingsAsync(edits.Keys).ConfigureAwait(false);
            foreach (var (edit, result) in edits)
                if (edit.Refusal is { } refusal) (result.Error, result.ErrorMessage) = Explain(refusal, result);
            var stored = edits.Where(edit => edit.Key is { Result: not null, Refusal: null })
                .ToLookup(edit => edit.Value.Type, edit => edit.Value.Name);
            if (!stored.Contains(TopicType) && !stored.Contains(BrokerType)) return results;
            Stored?.Invoke(stored.Contains(BrokerType) ? null : [.. stored[TopicType]]);
            changed();
        }
        catch (OperationCanceledException)
        {
            foreach (var (_, result) in edits.Where(edit => edit.Key is not { IsDone: true, Refusal: null }))
                (result.Error, result.ErrorMessage) = (ErrorCode.BrokerNotAvailable, "This broker is closing.");
        }
        return results;
    }

    private (ErrorCode, string?) Refuse(sbyte type, string name) => type switch
    {
        TopicType => cluster.View.Topics.ContainsKey(name) ? default : UnknownTopic(name),
        BrokerType when name == "" || name == settings.BrokerId.ToString(CultureInfo.InvariantCulture) => default,
        BrokerType => (ErrorCode.InvalidRequest,
            $"Broker {settings.BrokerId} can't change the settings of broker {name}. "
            + $"Send the request to that broker, or leave out the name to change all brokers."),
        GroupConfigs.ResourceType => GroupConfigs.Refuse(cluster, name),
        _ => (ErrorCode.InvalidRequest, $"Resources of type {type} have no settings."),
    };

    private static string EntityOf(sbyte type, string name) => type switch
    {
        TopicType => $"topics/{name}",
        BrokerType => $"brokers/{(name == "" ? TopicConfigs.AllBrokers : name)}",
        _ => GroupConfigs.PathOf(name),
    };

    /// <summary>Notes the outcome of a change in the result, and returns the settings to store, if any.</summary>
    /// <remarks>If ZooKeeper's response is lost, a change may be applied twice. The changes are idempotent.</remarks>
    private Layer? Try(Change change, Layer current, AlterConfigsResult result, bool validateOnly)
    {
        var outcome = change(new(current), result.Type == BrokerType ? ConfigKind.Broker : ConfigKind.Topic);
        (result.Error, result.ErrorMessage) = ((ErrorCode)outcome.Error, outcome.Message);
        if (result is { Type: BrokerType, Error: ErrorCode.None }
            && Refuse(current, outcome.Settings.Values, isOwn: result.Name != "") is { } why)
            (result.Error, result.ErrorMessage) = (ErrorCode.InvalidRequest, why);
        return result.Error != ErrorCode.None || validateOnly ? null : outcome.Settings.Values;
    }

    private (ErrorCode, string?) Explain(ZooKeeperException e, AlterConfigsResult result)
    {
        if (e.Error == ZooKeeperError.NoNode && result.Type == TopicType) return UnknownTopic(result.Name);
        if (e.Error != ZooKeeperError.TooLarge) cluster.Troubles.Report("store settings", e);
        return (e.Error == ZooKeeperError.TooLarge ? ErrorCode.InvalidConfig : ErrorCode.UnknownServerError,
            $"The settings can't be stored: {EnsembleTroubles.Explain(e)}.");
    }

    private static (ErrorCode, string?) UnknownTopic(string name) => MetadataAnswer.IsTopicName(name)
        ? (ErrorCode.UnknownTopicOrPartition, $"The topic {name} doesn't exist.")
        : (name == "" ? ErrorCode.InvalidRequest : ErrorCode.InvalidTopicException, "No topic can have this name.");
}
