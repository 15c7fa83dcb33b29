using System.Globalization;
using Reference.Broker.Settings;

namespace Reference.Broker.Cluster;

/// <summary>Caches the settings of topics and of this broker. The broker reads a topic's settings from ZooKeeper before
/// their first use, and again after each change.</summary>
/// <param name="settings">The settings from the broker's file.</param>
/// <param name="read">Reads the settings of a topic or broker from ZooKeeper. Returns null if the data can't be
/// understood.</param>
public sealed class TopicConfigs(BrokerSettings settings,
    Func<ConfigKind, string, Task<ImmutableSortedDictionary<string, string>?>> read)
{
    /// <summary>The name of the znode under <c>/config/brokers</c> that contains the settings for all
    /// brokers.</summary>
    public const string AllBrokers = "<default>";

    private static readonly ImmutableSortedDictionary<string, string> NoOverrides =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    private readonly object _gate = new();
    private BrokerConfigLayers _layers = new(settings, NoOverrides, NoOverrides);
    private TopicSettings _defaults = TopicSettings.Of(settings);
    private ImmutableDictionary<string, TopicSettings> _cached = ImmutableDictionary<string, TopicSettings>.Empty;

    /// <summary>Returns the current settings of a topic. If the broker hasn't read these settings from ZooKeeper yet,
    /// returns the default settings for topics.</summary>
    public TopicSettings Of(string topic) =>
        Volatile.Read(ref _cached).GetValueOrDefault(topic, Volatile.Read(ref _defaults));

    /// <summary>This broker's current settings. They combine the broker's configuration file with the overrides stored
    /// in ZooKeeper.</summary>
    public BrokerConfigLayers Broker => Volatile.Read(ref _layers);

    /// <summary>Reads this broker's settings from ZooKeeper again. Returns whether the settings have changed.</summary>
    public async Task<bool> ReadBroker()
    {
        var all = await read(ConfigKind.Broker, AllBrokers).ConfigureAwait(false);
        var own = await read(ConfigKind.Broker, settings.BrokerId.ToString(CultureInfo.InvariantCulture))
            .ConfigureAwait(false);
        lock (_gate)
        {
            var before = _layers;
            all ??= before.OfAll;
            own ??= before.Own;
            var now = new BrokerConfigLayers(DynamicSettings.Merge(settings, all, own), all, own);
            if (before.OfAll.SequenceEqual(now.OfAll) && before.Own.SequenceEqual(now.Own)) return false;
            Volatile.Write(ref _layers, now);
            Volatile.Write(ref _defaults, TopicSettings.Of(now.Settings));
            Volatile.Write(ref _cached,
                _cached.ToImmutableDictionary(t => t.Key, t => TopicSettings.Of(now.Settings, t.Value.Overrides)));
            return true;
        }
    }

    /// <summary>Reads the settings of several topics from ZooKeeper. Skips topics whose settings the broker already
    /// knows.</summary>
    public async Task ReadUncached(IEnumerable<string> topics)
    {
        var known = Volatile.Read(ref _cached);
        await Task.WhenAll([.. topics.Where(topic => !known.ContainsKey(topic)).Select(Read)]).ConfigureAwait(false);
    }

    /// <summary>Reads a topic's settings from ZooKeeper again, and returns whether the settings have changed. Does
    /// nothing if the broker has never read the settings of this topic.</summary>
    public async Task<bool> ReadAgain(string topic)
    {
        if (!Volatile.Read(ref _cached).TryGetValue(topic, out var before)) return false;
        await Read(topic).ConfigureAwait(false);
        return !Of(topic).Overrides.SequenceEqual(before.Overrides);
    }

    /// <summary>The topics whose settings this broker has read from ZooKeeper.</summary>
    public IEnumerable<string> CachedTopics => Volatile.Read(ref _cached).Keys.Order(StringComparer.Ordinal);

    /// <summary>Removes the cached settings of a deleted topic, because a new topic with the same name can have
    /// different settings.</summary>
    public void Forget(string topic)
    {
        lock (_gate) Volatile.Write(ref _cached, _cached.Remove(topic));
    }

    private async Task Read(string topic)
    {
        var overrides = await read(ConfigKind.Topic, topic).ConfigureAwait(false);
        lock (_gate)
        {
            overrides ??= _cached.TryGetValue(topic, out var before) ? before.Overrides : NoOverrides;
            Volatile.Write(ref _cached, _cached.SetItem(topic, TopicSettings.Of(_layers.Settings, overrides)));
        }
    }
}

/// <summary>Says whether settings belong to a topic or to brokers.</summary>
public enum ConfigKind
{
    /// <summary>The settings of a topic, in a znode under <c>/config/topics</c>.</summary>
    Topic,

    /// <summary>The settings of one broker or of all brokers, in a znode under <c>/config/brokers</c>.</summary>
    Broker,
}

/// <summary>A broker's settings. <c>Settings</c> has the final values, with all overrides applied. The two dictionaries
/// have only the overrides, which come from ZooKeeper.</summary>
/// <param name="Settings">The current settings.</param>
/// <param name="OfAll">The settings in ZooKeeper for all brokers.</param>
/// <param name="Own">The settings in ZooKeeper for this broker, which override the settings for all brokers.</param>
public sealed record BrokerConfigLayers(BrokerSettings Settings, ImmutableSortedDictionary<string, string> OfAll,
    ImmutableSortedDictionary<string, string> Own);
