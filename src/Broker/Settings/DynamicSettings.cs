using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Settings;

/// <summary>Manages the broker settings that can change without a restart. Most of them are the defaults of
/// topics.</summary>
/// <remarks>ZooKeeper stores the settings under /config/brokers, for one broker or for all brokers. The broker's file
/// applies where ZooKeeper has no value.</remarks>
public static class DynamicSettings
{
    /// <summary>Keys without an effect here that operators tune while Kafka runs. Their scripts should work, so brokers
    /// store these keys, and warn.</summary>
    private static readonly string[] Tolerated =
    [
        "background.threads", "log.cleaner.io.buffer.load.factor",
        "log.cleaner.io.buffer.size", "log.cleaner.io.max.bytes.per.second", "log.cleaner.threads", "num.io.threads",
        "num.network.threads", "num.recovery.threads.per.data.dir", "num.replica.fetchers",
        "log.local.retention.bytes", "log.local.retention.ms", "remote.fetch.max.wait.ms",
        "remote.log.index.file.cache.total.size.bytes", "remote.log.manager.copy.max.bytes.per.second",
        "remote.log.manager.fetch.max.bytes.per.second", "remote.list.offsets.request.timeout.ms",
        "remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
        "remote.log.manager.follower.thread.pool.size", "remote.log.reader.threads",
        "follower.fetch.last.tiered.offset.enable", "group.consumer.assignment.interval.ms",
        "group.coordinator.cached.buffer.max.bytes", "group.share.assignment.interval.ms",
        "group.streams.assignment.interval.ms", "share.coordinator.cached.buffer.max.bytes",
    ];

    /// <summary>More such keys, which may also follow the prefix of a listener.</summary>
    private static readonly string[] ToleratedOfListeners =
    [
        "sasl.kerberos.kinit.cmd", "sasl.kerberos.min.time.before.relogin", "sasl.kerberos.principal.to.local.rules",
        "sasl.kerberos.service.name", "sasl.kerberos.ticket.renew.jitter", "sasl.kerberos.ticket.renew.window.factor",
        "sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds",
        "sasl.login.refresh.window.factor", "sasl.login.refresh.window.jitter", "ssl.keymanager.algorithm",
        "ssl.protocol", "ssl.provider", "ssl.secure.random.implementation", "ssl.trustmanager.algorithm",
    ];

    /// <summary>Returns whether a setting can change while the broker runs.</summary>
    public static bool IsDynamic(string name) =>
        BrokerKeys.Obeyed(name) is { IsDynamic: true } || ConnectionKeys.OfListener(name) is not null;

    /// <summary>Returns an error message if a setting can't get the new value, or null if the change is
    /// allowed.</summary>
    public static string? Refuse(string name, string? value)
    {
        if (FormOf(name) is not { } form)
            return $"Cannot update {TopicConfigs.Cut(name)} dynamically. {WhyNot(name)}";
        return value is null ? $"Null value not supported for {name}." : TopicConfigs.Refuse(name, value, form);
    }

    /// <summary>Applies the settings from ZooKeeper on top of those from the broker's configuration file, and returns
    /// the result. Invalid values from ZooKeeper are ignored.</summary>
    /// <remarks>Later layers override earlier layers.</remarks>
    public static BrokerSettings Merge(BrokerSettings file,
        params ReadOnlySpan<ImmutableSortedDictionary<string, string>> layers)
    {
        foreach (var layer in layers)
            foreach (var (name, value) in layer)
                if (Read(name, value) is { } plain && IsDynamic(name))
                    file = ConnectionKeys.OfListener(name) is var (listener, key)
                        ? file with { Quotas = file.Quotas.With(listener, key, plain) }
                        : BrokerKeys.Obeyed(name)!.With!(file, plain);
        return file;
    }

    /// <summary>Like <see cref="Merge"/>, but leaves out limits that would let nobody in, and returns a warning for
    /// each. Another program may have stored them, or a broker whose file differs.</summary>
    internal static (BrokerSettings Settings, string[] Warnings) MergeSafely(BrokerSettings file,
        ImmutableSortedDictionary<string, string> all, ImmutableSortedDictionary<string, string> own)
    {
        var merged = Merge(file, all, own);
        var found = ConnectionKeys.LockOuts(merged, brokers: 1).Except(ConnectionKeys.LockOuts(file, 1)).ToList();
        if (found is []) return (merged, []);
        var keys = found.ConvertAll(limit => limit.Key);
        if (keys.Contains(ConnectionKeys.PerIp)) keys.Add(ConnectionKeys.Overrides);
        return (Merge(file, all.RemoveRange(keys), own.RemoveRange(keys)),
            [.. found.Select(limit => $"the broker ignores a dynamic setting: {limit.Why}")]);
    }

    /// <summary>Returns the plain spelling of a value, or null if the setting can't get this value while the broker
    /// runs.</summary>
    internal static string? Read(string name, string value) => FormOf(name)?.Read(value);

    /// <summary>Returns the values that a running broker accepts for a setting, or null if it accepts none.</summary>
    internal static SettingForm? FormOf(string name) =>
        ConnectionKeys.OfListener(name) is not null ? SettingForm.Int(0)
        : name.Split('.', 4) is ["listener", "name", _, "num.network.threads"] ? SettingForm.Int(1)
        : IsDynamic(name) || Tolerated.Contains(name) ? BrokerKeys.Table.Find(name)!.Form
        : BrokerKeys.WithoutListener(name) is var key && ToleratedOfListeners.Contains(key)
            ? BrokerKeys.Table.Find(key)!.Form
        : DynamicStores.FormOf(name);

    /// <summary>Returns why a value from ZooKeeper has no effect, or null if it has one.</summary>
    internal static string? Warning(string name, string value)
    {
        var hasEffect = IsDynamic(name) || DynamicStores.FormOf(name) is not null;
        if (hasEffect && Read(name, value) is not null) return null;
        var why = hasEffect ? $"Its value must be {FormOf(name)!.Allowed}." : WhyNot(name);
        return $"the broker ignores the dynamic setting {Properties.Shown(name)}. {why}";
    }

    /// <summary>Returns the settings in the spelling that brokers of older releases read too.</summary>
    internal static ImmutableSortedDictionary<string, string> Plain(ImmutableSortedDictionary<string, string> layer) =>
        layer.SetItems(layer.Select(s => KeyValuePair.Create(s.Key, (s.Key, Read(s.Key, s.Value)) switch
        {
            ("log.retention.ms" or "log.retention.bytes", ['-', ..]) => "-1",
            (_, var plain) => plain ?? s.Value,
        })));

    private static string WhyNot(string name) => BrokerKeys.Table.Find(name) switch
    {
        null => $"No setting has this name. The nearest is {BrokerKeys.Table.Nearest(name)?.Name}.",
        { Treatment: Treatment.Meaningless } row => $"It has no effect here, because {row.Note}.",
        { Treatment: Treatment.Protection } row => $"It asks for {row.Note}, which this broker doesn't have.",
        _ when ListenerTls.WhyUnused(name, []) is not null => DynamicStores.WhyNotOthers,
        _ => "Change it in the broker's file, and restart the broker. Only these settings can change while a broker "
            + $"runs: {string.Join(", ", ObeyedKeys.All.Where(key => key.IsDynamic).Select(key => key.Name))}.",
    };
}
