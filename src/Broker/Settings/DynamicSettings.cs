using System.Globalization;

namespace Reference.Broker.Settings;

/// <summary>Manages the broker settings that can change without a restart. Topics use these settings as their
/// defaults.</summary>
/// <remarks>ZooKeeper stores the settings under /config/brokers, for one broker or for all brokers. The broker's file
/// applies where ZooKeeper has no value.</remarks>
public static class DynamicSettings
{
    private static readonly ImmutableSortedDictionary<string, Func<BrokerSettings, string, BrokerSettings>> Known =
        new (string Name, Func<BrokerSettings, string, BrokerSettings> With)[]
        {
            ("compression.type", (s, v) => s with { CompressionType = v }),
            ("log.cleaner.delete.retention.ms", (s, v) => s with { LogCleanerDeleteRetentionMs = Number(v) }),
            ("log.cleaner.min.cleanable.ratio",
                (s, v) => s with { LogCleanerMinCleanableRatio = double.Parse(v, CultureInfo.InvariantCulture) }),
            ("log.cleaner.min.compaction.lag.ms", (s, v) => s with { LogCleanerMinCompactionLagMs = Number(v) }),
            ("log.cleanup.policy", (s, v) => s with { LogCleanupPolicy = v }),
            ("log.flush.interval.messages", (s, v) => s with { LogFlushIntervalMessages = Number(v) }),
            ("log.index.interval.bytes", (s, v) => s with { LogIndexIntervalBytes = (int)Number(v) }),
            ("log.message.timestamp.difference.max.ms",
                (s, v) => s with { LogMessageTimestampDifferenceMaxMs = Number(v) }),
            ("log.message.timestamp.type", (s, v) => s with { LogMessageTimestampType = v }),
            ("log.retention.bytes", (s, v) => s with { LogRetentionBytes = Number(v) }),
            ("log.retention.ms", (s, v) => s with { LogRetentionMs = Number(v) }),
            ("log.roll.ms", (s, v) => s with { LogRollMs = Number(v) }),
            ("log.segment.bytes", (s, v) => s with { LogSegmentBytes = (int)Number(v) }),
            ("message.max.bytes", (s, v) => s with { MessageMaxBytes = (int)Number(v) }),
        }.ToImmutableSortedDictionary(c => c.Name, c => c.With, StringComparer.Ordinal);

    /// <summary>Returns whether a setting can change while the broker runs.</summary>
    public static bool IsDynamic(string name) => Known.ContainsKey(name);

    /// <summary>Returns an error message if a setting can't get the new value, or null if the change is
    /// allowed.</summary>
    public static string? Refuse(string name, string? value)
    {
        if (!IsDynamic(name))
            return $"Cannot update {name} dynamically. Change it in the broker's file, and restart the broker. "
                + $"Only these settings can change while a broker runs: {string.Join(", ", Known.Keys)}.";
        if (value is null || !KnownTopicSetting.All.First(s => s.BrokerName == name).IsAllowed(value))
            return $"Invalid value {value} for configuration {name}.";
        return null;
    }

    /// <summary>Applies the settings from ZooKeeper on top of those from the broker's configuration file, and returns
    /// the result. Invalid values from ZooKeeper are ignored.</summary>
    /// <remarks>Later layers override earlier layers.</remarks>
    public static BrokerSettings Merge(BrokerSettings file,
        params ReadOnlySpan<ImmutableSortedDictionary<string, string>> layers)
    {
        foreach (var layer in layers)
            foreach (var (name, value) in layer)
                if (Refuse(name, value) is null) file = Known[name](file, value);
        return file;
    }

    private static long Number(string value) => long.Parse(value, CultureInfo.InvariantCulture);
}
