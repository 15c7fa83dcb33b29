using System.Globalization;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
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
        var results = new List<AlterConfigsResult>();
        foreach (var (type, name, change) in asked)
        {
            var isRepeated = asked.Count(other => (other.Type, other.Name) == (type, name)) > 1;
            var (error, why) = type switch
            {
                _ when isRepeated => (ErrorCode.InvalidRequest, "A request may contain each resource only once."),
                TopicType when cluster.View.Topics.ContainsKey(name) =>
                    await AlterAsync(ConfigKind.Topic, name, change, validateOnly).ConfigureAwait(false),
                TopicType => (ErrorCode.UnknownTopicOrPartition, $"The topic {name} doesn't exist."),
                BrokerType when name.Length == 0 =>
                    await AlterAsync(ConfigKind.Broker, TopicConfigs.AllBrokers, change, validateOnly)
                        .ConfigureAwait(false),
                BrokerType when name == settings.BrokerId.ToString(CultureInfo.InvariantCulture) =>
                    await AlterAsync(ConfigKind.Broker, name, change, validateOnly).ConfigureAwait(false),
                BrokerType => (ErrorCode.InvalidRequest,
                    $"Broker {settings.BrokerId} can't change the settings of broker {name}. "
                    + $"Send the request to that broker, or leave out the name to change all brokers."),
                GroupConfigs.ResourceType => await GroupConfigs
                    .AlterAsync(cluster, name, current => change(current, default), validateOnly).ConfigureAwait(false),
                _ => (ErrorCode.InvalidRequest, $"Resources of type {type} have no settings."),
            };
            results.Add(new() { Type = type, Name = name, Error = error, ErrorMessage = why });
        }
        return [.. results];
    }

    private async Task<(ErrorCode, string?)> AlterAsync(ConfigKind kind, string name, Change change, bool validateOnly)
    {
        try
        {
            var outcome = await cluster.ReadLatest(client => WriteAsync(client, kind, name, change, validateOnly))
                .ConfigureAwait(false);
            if (outcome.Error != Replication.Controllers.ErrorCode.None || validateOnly)
                return ((ErrorCode)outcome.Error, outcome.Message);
            if (kind == ConfigKind.Topic) await cluster.Configs.ReadAgain(name).ConfigureAwait(false);
            else await cluster.Configs.ReadBroker().ConfigureAwait(false);
            changed();
            return (ErrorCode.None, null);
        }
        catch (OperationCanceledException)
        {
            return (ErrorCode.BrokerNotAvailable, "This broker is closing.");
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.TooLarge)
        {
            return (ErrorCode.InvalidConfig, $"The settings can't be stored: {EnsembleTroubles.Explain(e)}.");
        }
        catch (ZooKeeperException e)
        {
            cluster.Troubles.Report("store settings", e);
            return (ErrorCode.UnknownServerError, $"The settings can't be stored: {EnsembleTroubles.Explain(e)}.");
        }
    }

    /// <summary>Changes the settings of a topic or of brokers in ZooKeeper. Retries if another client changes the same
    /// settings at the same time.</summary>
    /// <remarks>If ZooKeeper's response is lost, the caller retries, and may apply the change twice. The changes are
    /// idempotent.</remarks>
    [Rule("CTRL-CONFIG-3")]
    private async Task<ConfigOutcome> WriteAsync(ZooKeeperClient client, ConfigKind kind, string name, Change change,
        bool validateOnly)
    {
        var path = BrokerCluster.ConfigPath(kind, name);
        while (true)
        {
            var (current, version) = await ConfigZnodes.ReadAsync(client, path).ConfigureAwait(false);
            var outcome = change(current, kind);
            if (kind == ConfigKind.Broker && outcome.Error == Replication.Controllers.ErrorCode.None
                && Refuse(current.Values, outcome.Settings.Values, isOwn: name != TopicConfigs.AllBrokers) is { } why)
                return new(Replication.Controllers.ErrorCode.InvalidRequest, why, TopicOverrides.None);
            if (outcome.Error != Replication.Controllers.ErrorCode.None || validateOnly) return outcome;
            var data = Blob.Wrap(ZnodeJson.Write(outcome.Settings, 0));
            try
            {
                var owner = kind == ConfigKind.Topic ? MetadataKey.Topic(name).Path : "/config/brokers";
                var exists = new CheckOperation(owner, -1);
                Clients.ZooKeeper.Operation store = version is { } v
                    ? new SetDataOperation(path, data, v)
                    : new CreateOperation(path, data);
                await ConfigZnodes.StoreAsync(client, path["/config/".Length..], exists, store).ConfigureAwait(false);
                return outcome;
            }
            catch (ZooKeeperMultiException e) when (e is { Error: ZooKeeperError.NoNode, FailedIndex: 0 })
            {
                return new(Replication.Controllers.ErrorCode.UnknownTopicOrPartition,
                    $"The topic {name} doesn't exist.", TopicOverrides.None);
            }
            catch (ZooKeeperMultiException e) when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NodeExists
                || (e is { Error: ZooKeeperError.NoNode, FailedIndex: 1 } && version is not null))
            {
                // another client has just changed the settings
            }
        }
    }
}
