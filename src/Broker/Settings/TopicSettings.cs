using System.Globalization;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Settings;

/// <summary>Contains all settings that apply to a topic. If the topic has no value of its own for a setting, the
/// broker's value applies.</summary>
/// <remarks>Each property has the name and the meaning of a Kafka topic setting, unless its comment says something
/// else.</remarks>
public sealed record TopicSettings
{
    /// <inheritdoc cref="BrokerSettings.MinInsyncReplicas"/>
    public required int? MinInsyncReplicas { get; init; }

    /// <summary>The maximal size of a record batch in bytes (<c>max.message.bytes</c>).</summary>
    public required int MaxMessageBytes { get; init; }

    public required int SegmentBytes { get; init; }

    public required long SegmentMs { get; init; }

    public required int IndexIntervalBytes { get; init; }

    /// <summary>The number of new records after which a replica flushes its log to disk (<c>flush.messages</c>). With
    /// the value 0 or 1, replicas acknowledge only records that are on disk. It is 1 unless an operator has set it or
    /// <c>flush.ms</c>.</summary>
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

    /// <summary>The maximal size of a partition's log in bytes, or a negative number for no limit
    /// (<c>retention.bytes</c>). If a log is larger, the broker deletes its oldest segments.</summary>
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

    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary>How long a record may stay unflushed, in milliseconds (<c>flush.ms</c>).</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    public long SegmentJitterMs { get; init; }

    public int SegmentIndexBytes { get; init; } = 10 * 1024 * 1024;

    public long FileDeleteDelayMs { get; init; } = 60_000;

    public bool Preallocate { get; init; }

    /// <summary>How far a producer's timestamp may lie before the leader's clock, in milliseconds
    /// (<c>message.timestamp.before.max.ms</c>). Without a limit, <see cref="TimestampDifferenceMaxMs"/>
    /// applies.</summary>
    public long TimestampBeforeMaxMs
    {
        get => field == long.MaxValue ? TimestampDifferenceMaxMs : field;
        init;
    } = long.MaxValue;

    /// <summary>How far a producer's timestamp may lie after the leader's clock, in milliseconds
    /// (<c>message.timestamp.after.max.ms</c>). Without a limit, <see cref="TimestampDifferenceMaxMs"/>
    /// applies.</summary>
    public long TimestampAfterMaxMs
    {
        get => field == long.MaxValue ? TimestampDifferenceMaxMs : field;
        init;
    } = long.MaxValue;

    public int GzipLevel { get; init; } = -1;

    public int Lz4Level { get; init; } = 9;

    public int ZstdLevel { get; init; } = 3;

    /// <summary>Whether old consumers get records in their format (<c>message.downconversion.enable</c>).</summary>
    public bool DownConversion { get; init; } = true;

    /// <summary>Pairs <c>partition:broker</c> with commas between them, or <c>*</c>.</summary>
    public string LeaderThrottledReplicas { get; init; } = "";

    /// <inheritdoc cref="LeaderThrottledReplicas"/>
    public string FollowerThrottledReplicas { get; init; } = "";

    /// <summary>The settings that were configured for this topic itself, by name. All other settings come from the
    /// broker.</summary>
    public required ImmutableSortedDictionary<string, string> Overrides { get; init; }

    /// <summary>How the settings contradict each other, or null if they don't.</summary>
    internal string? Conflict =>
        TopicConfigs.RefuseTogether(name => KnownTopicSetting.All.First(s => s.Name == name).Of(this));

    /// <summary>Returns a warning for each of the topic's own settings that has no effect.</summary>
    internal IEnumerable<string> Warnings()
    {
        foreach (var (name, value) in Overrides)
        {
            var row = KnownTopicSetting.All.FirstOrDefault(s => s.Name == name)?.Row;
            var why = row is null ? "no topic setting has this name"
                : row.Form!.Read(value) is null ? $"its value must be {row.Form.Allowed}"
                : row.Treatment == Treatment.Meaningless ? row.Note
                : null;
            if (why is not null) yield return $"the setting {Properties.Shown(name)} has no effect, because {why}";
        }
    }

    /// <summary>Returns the settings of a topic for which nothing was configured. All values come from the
    /// broker.</summary>
    public static TopicSettings Of(BrokerSettings broker) =>
        Of(broker, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Returns the settings of a topic. The values that were configured for the topic override the broker's
    /// values.</summary>
    /// <remarks>This method ignores a value that isn't allowed. The controller refuses such values, but other programs
    /// may also write znodes.</remarks>
    [Rule("LOG-FLUSH-1")]
    public static TopicSettings Of(BrokerSettings broker, ImmutableSortedDictionary<string, string> overrides)
    {
        var flushMs = Own("flush.ms") ?? broker.LogFlushIntervalMs;
        return new()
        {
            MinInsyncReplicas = (int?)Own("min.insync.replicas") ?? broker.MinInsyncReplicas,
            MaxMessageBytes = (int)Number("max.message.bytes", broker.MessageMaxBytes),
            SegmentBytes = (int)Number("segment.bytes", broker.LogSegmentBytes),
            SegmentMs = Number("segment.ms", broker.LogRollMs),
            IndexIntervalBytes = (int)Number("index.interval.bytes", broker.LogIndexIntervalBytes),
            FlushMessages =
                Own("flush.messages") ?? broker.LogFlushIntervalMessages ?? (flushMs is null or 0 ? 1 : long.MaxValue),
            LogAppendTime = Text("message.timestamp.type", broker.LogMessageTimestampType) == "LogAppendTime",
            TimestampDifferenceMaxMs =
                Number("message.timestamp.difference.max.ms", broker.LogMessageTimestampDifferenceMaxMs),
            CompressionType = Text("compression.type", broker.CompressionType),
            UncleanLeaderElection = Flag("unclean.leader.election.enable", broker.UncleanLeaderElectionEnable),
            CleanupPolicy = Text("cleanup.policy", broker.LogCleanupPolicy),
            MinCleanableDirtyRatio = double.Parse(
                Text("min.cleanable.dirty.ratio",
                    broker.LogCleanerMinCleanableRatio.ToString(CultureInfo.InvariantCulture)),
                CultureInfo.InvariantCulture),
            MinCompactionLagMs = Number("min.compaction.lag.ms", broker.LogCleanerMinCompactionLagMs),
            DeleteRetentionMs = Number("delete.retention.ms", broker.LogCleanerDeleteRetentionMs),
            RetentionMs = Number("retention.ms", broker.LogRetentionMs),
            RetentionBytes = Number("retention.bytes", broker.LogRetentionBytes),
            MaxCompactionLagMs = Number("max.compaction.lag.ms", broker.LogCleanerMaxCompactionLagMs),
            FlushMs = flushMs ?? long.MaxValue,
            SegmentJitterMs = Number("segment.jitter.ms", broker.LogRollJitterMs),
            SegmentIndexBytes = (int)Number("segment.index.bytes", broker.LogIndexSizeMaxBytes),
            FileDeleteDelayMs = Number("file.delete.delay.ms", broker.LogSegmentDeleteDelayMs),
            Preallocate = Flag("preallocate", broker.LogPreallocate),
            TimestampBeforeMaxMs = Number("message.timestamp.before.max.ms", broker.LogMessageTimestampBeforeMaxMs),
            TimestampAfterMaxMs = Number("message.timestamp.after.max.ms", broker.TimestampAfterMaxMsWith(
                Number("message.timestamp.difference.max.ms", broker.LogMessageTimestampDifferenceMaxMs))),
            GzipLevel = (int)Number("compression.gzip.level", broker.CompressionGzipLevel),
            Lz4Level = (int)Number("compression.lz4.level", broker.CompressionLz4Level),
            ZstdLevel = (int)Number("compression.zstd.level", broker.CompressionZstdLevel),
            DownConversion = Flag("message.downconversion.enable", broker.LogMessageDownConversion),
            LeaderThrottledReplicas = Text("leader.replication.throttled.replicas", ""),
            FollowerThrottledReplicas = Text("follower.replication.throttled.replicas", ""),
            Overrides = overrides,
        };

        string Text(string name, string otherwise) =>
            overrides.TryGetValue(name, out var text) ? TopicConfigs.FormOf(name).Read(text) ?? otherwise : otherwise;

        bool Flag(string name, bool otherwise) => Text(name, otherwise ? "true" : "false") == "true";

        long Number(string name, long otherwise) => Own(name) ?? otherwise;

        long? Own(string name) =>
            Text(name, "") is [_, ..] text ? long.Parse(text, CultureInfo.InvariantCulture) : null;
    }
}
