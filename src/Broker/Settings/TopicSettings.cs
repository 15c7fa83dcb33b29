using System.Globalization;

namespace Reference.Broker.Settings;

/// <summary>Contains all settings that apply to a topic. If the topic has no value of its own for a setting, the
/// broker's value applies.</summary>
/// <remarks>Each property has the name and the meaning of a Kafka topic setting, unless its comment says something
/// else.</remarks>
public sealed record TopicSettings
{
    public required int MinInsyncReplicas { get; init; }

    /// <summary>The maximal size of a record batch in bytes (<c>max.message.bytes</c>).</summary>
    public required int MaxMessageBytes { get; init; }

    public required int SegmentBytes { get; init; }

    public required long SegmentMs { get; init; }

    public required int IndexIntervalBytes { get; init; }

    /// <summary>The number of new records after which a replica flushes its log to disk (<c>flush.messages</c>). With
    /// the value 1, replicas acknowledge only records that are on disk.</summary>
    public required long FlushMessages { get; init; }

    /// <summary>Whether the leader, and not the producer, sets the timestamps of records
    /// (<c>message.timestamp.type</c>).</summary>
    public required bool LogAppendTime { get; init; }

    /// <summary>The largest allowed difference between a producer's timestamp and the leader's clock, in milliseconds
    /// (<c>message.timestamp.difference.max.ms</c>).</summary>
    public required long TimestampDifferenceMaxMs { get; init; }

    /// <summary>The compression of record batches in the topic's logs (<c>compression.type</c>). With the value
    /// "producer", each batch keeps the compression that its producer chose.</summary>
    public required string CompressionType { get; init; }

    public required bool UncleanLeaderElection { get; init; }

    /// <summary>The way in which the broker removes old records of the topic (<c>cleanup.policy</c>). The value
    /// contains "delete", "compact" or both.</summary>
    public required string CleanupPolicy { get; init; }

    /// <summary>How long the broker keeps the topic's records, in milliseconds, or −1 for no limit
    /// (<c>retention.ms</c>).</summary>
    public required long RetentionMs { get; init; }

    /// <summary>The maximal size of a partition's log in bytes, or −1 for no limit (<c>retention.bytes</c>). If a log
    /// is larger, the broker deletes its oldest segments.</summary>
    public required long RetentionBytes { get; init; }

    /// <summary>Whether retention deletes old segments.</summary>
    public bool Deletes => CleanupPolicy.Split(',', StringSplitOptions.TrimEntries).Contains("delete");

    /// <summary>Whether log compaction removes outdated records of the topic.</summary>
    public bool Compacts => CleanupPolicy.Split(',', StringSplitOptions.TrimEntries).Contains("compact");

    public required double MinCleanableDirtyRatio { get; init; }

    public required long MinCompactionLagMs { get; init; }

    /// <summary>How long compacted logs keep tombstones, in milliseconds (<c>delete.retention.ms</c>). A tombstone is a
    /// record that marks a key as deleted.</summary>
    public required long DeleteRetentionMs { get; init; }

    /// <summary>The settings that were configured for this topic itself, by name. All other settings come from the
    /// broker.</summary>
    public required ImmutableSortedDictionary<string, string> Overrides { get; init; }

    /// <summary>Returns the settings of a topic for which nothing was configured. All values come from the
    /// broker.</summary>
    public static TopicSettings Of(BrokerSettings broker) =>
        Of(broker, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Returns the settings of a topic. The values that were configured for the topic override the broker's
    /// values.</summary>
    /// <remarks>This method ignores a value that isn't allowed. The controller refuses such values, but other programs
    /// may also write znodes.</remarks>
    public static TopicSettings Of(BrokerSettings broker, ImmutableSortedDictionary<string, string> overrides)
    {
        return new()
        {
            MinInsyncReplicas = (int)Number("min.insync.replicas", broker.MinInsyncReplicas),
            MaxMessageBytes = (int)Number("max.message.bytes", broker.MessageMaxBytes),
            SegmentBytes = (int)Number("segment.bytes", broker.LogSegmentBytes),
            SegmentMs = Number("segment.ms", broker.LogRollMs),
            IndexIntervalBytes = (int)Number("index.interval.bytes", broker.LogIndexIntervalBytes),
            FlushMessages = Number("flush.messages", broker.LogFlushIntervalMessages),
            LogAppendTime = Text("message.timestamp.type", broker.LogMessageTimestampType) == "LogAppendTime",
            TimestampDifferenceMaxMs =
                Number("message.timestamp.difference.max.ms", broker.LogMessageTimestampDifferenceMaxMs),
            CompressionType = Text("compression.type", broker.CompressionType),
            UncleanLeaderElection = bool.Parse(
                Text("unclean.leader.election.enable", broker.UncleanLeaderElectionEnable ? "true" : "false")),
            CleanupPolicy = Text("cleanup.policy", broker.LogCleanupPolicy),
            MinCleanableDirtyRatio = double.Parse(
                Text("min.cleanable.dirty.ratio",
                    broker.LogCleanerMinCleanableRatio.ToString(CultureInfo.InvariantCulture)),
                CultureInfo.InvariantCulture),
            MinCompactionLagMs = Number("min.compaction.lag.ms", broker.LogCleanerMinCompactionLagMs),
            DeleteRetentionMs = Number("delete.retention.ms", broker.LogCleanerDeleteRetentionMs),
            RetentionMs = Number("retention.ms", broker.LogRetentionMs),
            RetentionBytes = Number("retention.bytes", broker.LogRetentionBytes),
            Overrides = overrides,
        };

        string Text(string name, string otherwise) =>
            overrides.TryGetValue(name, out var text)
            && KnownTopicSetting.All.First(s => s.Name == name).IsAllowed(text)
                ? text
                : otherwise;

        long Number(string name, long otherwise) =>
            long.Parse(Text(name, otherwise.ToString(CultureInfo.InvariantCulture)), CultureInfo.InvariantCulture);
    }
}

/// <summary>Describes a Kafka topic setting that this implementation supports.</summary>
/// <param name="Name">The name of the setting in Kafka.</param>
/// <param name="IsAllowed">Returns whether a value is allowed.</param>
/// <param name="BrokerName">The name of the broker setting that applies to topics without this setting.</param>
/// <param name="Of">Returns the value that applies to a topic.</param>
public sealed record KnownTopicSetting(string Name, Func<string, bool> IsAllowed, string BrokerName,
    Func<TopicSettings, string> Of)
{
    /// <summary>All topic settings that this implementation supports, ordered by name.</summary>
    public static readonly ImmutableArray<KnownTopicSetting> All =
    [
        new("cleanup.policy", text => text.Split(',').All(p => p.Trim() is "delete" or "compact"), "log.cleanup.policy",
            s => s.CleanupPolicy),
        OneOf("compression.type", ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"], "compression.type",
            s => s.CompressionType),
        Number("delete.retention.ms", 0, long.MaxValue, "log.cleaner.delete.retention.ms", s => s.DeleteRetentionMs),
        Number("flush.messages", 1, long.MaxValue, "log.flush.interval.messages", s => s.FlushMessages),
        Number("index.interval.bytes", 0, int.MaxValue, "log.index.interval.bytes", s => s.IndexIntervalBytes),
        Number("max.message.bytes", 0, int.MaxValue, "message.max.bytes", s => s.MaxMessageBytes),
        Number("message.timestamp.difference.max.ms", 0, long.MaxValue, "log.message.timestamp.difference.max.ms",
            s => s.TimestampDifferenceMaxMs),
        OneOf("message.timestamp.type", ["CreateTime", "LogAppendTime"], "log.message.timestamp.type",
            s => s.LogAppendTime ? "LogAppendTime" : "CreateTime"),
        new("min.cleanable.dirty.ratio",
            text => double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var r)
                && r is >= 0 and <= 1,
            "log.cleaner.min.cleanable.ratio", s => s.MinCleanableDirtyRatio.ToString(CultureInfo.InvariantCulture)),
        Number("min.compaction.lag.ms", 0, long.MaxValue, "log.cleaner.min.compaction.lag.ms",
            s => s.MinCompactionLagMs),
        Number("min.insync.replicas", 1, int.MaxValue, "min.insync.replicas", s => s.MinInsyncReplicas),
        Number("retention.bytes", -1, long.MaxValue, "log.retention.bytes", s => s.RetentionBytes),
        Number("retention.ms", -1, long.MaxValue, "log.retention.ms", s => s.RetentionMs),
        Number("segment.bytes", 14, int.MaxValue, "log.segment.bytes", s => s.SegmentBytes),
        Number("segment.ms", 1, long.MaxValue, "log.roll.ms", s => s.SegmentMs),
        OneOf("unclean.leader.election.enable", ["true", "false"], "unclean.leader.election.enable",
            s => s.UncleanLeaderElection ? "true" : "false"),
    ];

    private static KnownTopicSetting Number(string name, long min, long max, string brokerName,
        Func<TopicSettings, long> of) =>
        new(name,
            text => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var n)
                && n >= min && n <= max,
            brokerName, s => of(s).ToString(CultureInfo.InvariantCulture));

    private static KnownTopicSetting OneOf(string name, string[] values, string brokerName,
        Func<TopicSettings, string> of) =>
        new(name, values.Contains, brokerName, of);
}
