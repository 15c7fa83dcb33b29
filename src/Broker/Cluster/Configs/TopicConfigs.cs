using System.Globalization;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Caches the settings of topics and of this broker. The broker reads a topic's settings from ZooKeeper before
/// their first use, and again after each change.</summary>
/// <param name="settings">The settings from the broker's file.</param>
/// <param name="read">Reads the settings of a topic or broker from ZooKeeper. The result includes all changes from
/// before the call. It is null if the settings can't be read, or if the topic doesn't exist.</param>
public sealed class TopicConfigs(BrokerSettings settings,
    Func<ConfigKind, string, Task<ImmutableSortedDictionary<string, string>?>> read)
{
    /// <summary>The name of the znode under <c>/config/brokers</c> that contains the settings for all
    /// brokers.</summary>
    public const string AllBrokers = "<default>";

    private static readonly ImmutableSortedDictionary<string, string> NoOverrides =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    // These values stand in for settings that the broker doesn't know. The defaults could delete records that the real
    // settings keep.
    private static readonly ImmutableSortedDictionary<string, string>
        KeepTopic = NoOverrides.Add("cleanup.policy", "delete").Add("retention.bytes", "-1").Add("retention.ms", "-1"),
        KeepAll = NoOverrides.AddRange(KeepTopic.Select(s => KeyValuePair.Create($"log.{s.Key}", s.Value)));

    private readonly object _gate = new();
    private readonly Dictionary<string, Reads> _reads = [];
    private readonly Reads _readsOfBroker = new();
    private BrokerConfigLayers _layers = new(settings, NoOverrides, NoOverrides);
    private TopicSettings _unknown = TopicSettings.Of(settings, KeepTopic);
    private ImmutableDictionary<string, TopicSettings> _cached = ImmutableDictionary<string, TopicSettings>.Empty;

    /// <summary>Raised after a read has changed settings that may be in use. It names the topics, or has null for
    /// the broker's settings.</summary>
    internal event Action<string[]?>? Changed;

    /// <summary>Receives a topic's name and each warning about its settings, once for each change of them.</summary>
    internal Action<string, string>? Warn { get; init; }

    /// <summary>Receives a warning for each dynamic setting of this broker that has no effect, once for each of its
    /// values.</summary>
    internal Action<string>? WarnOfBroker { get; init; }

    /// <summary>Returns the current settings of a topic. While the broker doesn't know them, the result has the default
    /// settings, except that it keeps all records.</summary>
    [Rule("CTRL-CONFIG-4")]
    public TopicSettings Of(string topic) =>
        Volatile.Read(ref _cached).GetValueOrDefault(topic, Volatile.Read(ref _unknown));

    /// <summary>This broker's current settings. They combine the broker's configuration file with the overrides stored
    /// in ZooKeeper.</summary>
    public BrokerConfigLayers Broker => Volatile.Read(ref _layers);

    /// <summary>The topics whose settings this broker has read from ZooKeeper, or is reading.</summary>
    public IEnumerable<string> CachedTopics
    {
        get
        {
            lock (_gate) return [.. _reads.Keys.Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Reads this broker's settings from ZooKeeper again. Returns whether the settings have changed.</summary>
    public async Task<bool> ReadBroker()
    {
        long number;
        lock (_gate) number = ++_readsOfBroker.Begun;
        var all = await read(ConfigKind.Broker, AllBrokers).ConfigureAwait(false);
        var own = await read(ConfigKind.Broker, settings.BrokerId.ToString(CultureInfo.InvariantCulture))
            .ConfigureAwait(false);
        lock (_gate)
        {
            var (before, isFirst) = (_layers, _readsOfBroker.Applied == 0);
            if (!_readsOfBroker.TryApply(number)) return false;
            all ??= isFirst ? KeepAll : before.OfAll;
            own ??= isFirst ? KeepAll : before.Own;
            var (merged, ignored) = DynamicSettings.MergeSafely(settings, all, own);
            var now = new BrokerConfigLayers(merged, all, own);
            if (before.OfAll.SequenceEqual(now.OfAll) && before.Own.SequenceEqual(now.Own)) return false;
            Volatile.Write(ref _layers, now);
            foreach (var warning in ignored) WarnOfBroker?.Invoke(warning);
            foreach (var (name, value) in all.Except(before.OfAll).Union(own.Except(before.Own)))
                if (DynamicSettings.Warning(name, value) is { } warning) WarnOfBroker?.Invoke(warning);
            Volatile.Write(ref _unknown, TopicSettings.Of(now.Settings, KeepTopic));
            Volatile.Write(ref _cached,
                _cached.ToImmutableDictionary(t => t.Key, t => TopicSettings.Of(now.Settings, t.Value.Overrides)));
        }
        Changed?.Invoke(null);
        return true;
    }

    /// <summary>Reads the settings of several topics from ZooKeeper. Skips topics whose settings the broker already
    /// knows.</summary>
    public Task ReadUncached(IEnumerable<string> topics)
    {
        string[] wanted;
        lock (_gate) wanted = [.. topics.Where(topic => _reads.GetValueOrDefault(topic) is not { IsCurrent: true })];
        return ReadAll(wanted, isNeeded: true);
    }

    /// <summary>Reads a topic's settings from ZooKeeper again, and returns whether the settings have changed. Does
    /// nothing if the broker has never asked for the settings of this topic.</summary>
    public Task<bool> ReadAgain(string topic) => ReadAll([topic], isNeeded: false);

    internal Task<bool> ReadAgain(IEnumerable<string> topics) => ReadAll(topics, isNeeded: false);

    /// <summary>Removes the cached settings of a deleted topic, because a new topic with the same name can have
    /// different settings.</summary>
    public void Forget(string topic)
    {
        lock (_gate)
        {
            _reads.Remove(topic);
            Volatile.Write(ref _cached, _cached.Remove(topic));
        }
    }

    /// <summary>Makes <see cref="ReadUncached"/> read each topic once more, because the broker may have missed that a
    /// topic was deleted and created again.</summary>
    internal void DoubtAll()
    {
        lock (_gate) foreach (var reads in _reads.Values) reads.DoubtedUpTo = reads.Begun;
    }

    private async Task<bool> ReadAll(IEnumerable<string> topics, bool isNeeded)
    {
        string[] names = [.. topics];
        var changes = await names.InChunksAsync(topic => Read(topic, isNeeded)).ConfigureAwait(false);
        if (!changes.Contains(true)) return false;
        Changed?.Invoke([.. names.Where((_, i) => changes[i])]);
        return true;
    }

    [Rule("CTRL-CONFIG-4")]
    private async Task<bool> Read(string topic, bool isNeeded)
    {
        Reads? reads;
        long number;
        lock (_gate)
        {
            if (!_reads.TryGetValue(topic, out reads) && !isNeeded) return false;
            reads ??= _reads[topic] = new();
            number = ++reads.Begun;
        }
        if (await read(ConfigKind.Topic, topic).ConfigureAwait(false) is not { } overrides) return false;
        TopicSettings taken;
        lock (_gate)
        {
            if (_reads.GetValueOrDefault(topic) != reads || !reads.TryApply(number)) return false;
            if (_cached.TryGetValue(topic, out var before) && before.Overrides.SequenceEqual(overrides)) return false;
            taken = TopicSettings.Of(_layers.Settings, overrides);
            Volatile.Write(ref _cached, _cached.SetItem(topic, taken));
        }
        foreach (var warning in taken.Warnings()) Warn?.Invoke(topic, warning);
        return true;
    }

    /// <summary>Numbers the reads of one znode, because their results can arrive in any order.</summary>
    private sealed class Reads
    {
        public long Begun { get; set; }

        public long Applied { get; private set; }

        public long DoubtedUpTo { get; set; }

        public bool IsCurrent => Applied > DoubtedUpTo;

        public bool TryApply(long number)
        {
            if (number < Applied) return false;
            Applied = number;
            return true;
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
