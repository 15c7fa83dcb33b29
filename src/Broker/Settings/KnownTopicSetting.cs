using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Broker.Settings.BrokerKey;

namespace Reference.Broker.Settings;

/// <summary>Describes a Kafka topic setting.</summary>
/// <param name="Name">The name of the setting in Kafka.</param>
/// <param name="IsAllowed">Returns whether a value is allowed.</param>
/// <param name="BrokerName">The name of the broker setting that applies to topics without this setting, or an empty
/// text if there is none.</param>
/// <param name="Of">Returns the value that applies to a topic.</param>
public sealed record KnownTopicSetting(string Name, Func<string, bool> IsAllowed, string BrokerName,
    Func<TopicSettings, string> Of)
{
    internal const string OneFormat = "logs always have record format 2, as in Kafka 3";
    private const string OnlyWithTiers = "it applies only with tiered storage, as in Kafka";

    /// <summary>All topic settings of Kafka 3.9, ordered by name.</summary>
    public static readonly ImmutableArray<KnownTopicSetting> All =
    [
        Obeyed("cleanup.policy", "log.cleanup.policy", s => s.CleanupPolicy,
            "Whether retention deletes old segments, compaction removes outdated records, or both."),
        Obeyed("compression.gzip.level", "compression.gzip.level", s => Spell(s.GzipLevel),
            "The level with which the broker compresses to gzip."),
        Obeyed("compression.lz4.level", "compression.lz4.level", s => Spell(s.Lz4Level),
            "The level with which the broker compresses to LZ4."),
        Obeyed("compression.type", "compression.type", s => s.CompressionType,
            "The compression of batches in the log. With `producer`, each batch keeps its own."),
        Obeyed("compression.zstd.level", "compression.zstd.level", s => Spell(s.ZstdLevel),
            "The level with which the broker compresses to zstd."),
        Obeyed("delete.retention.ms", "log.cleaner.delete.retention.ms", s => Spell(s.DeleteRetentionMs),
            "How long a compacted log keeps a tombstone."),
        Obeyed("file.delete.delay.ms", "log.segment.delete.delay.ms", s => Spell(s.FileDeleteDelayMs),
            "How long the files of a segment stay after retention or DeleteRecords has removed it."),
        Obeyed("flush.messages", "log.flush.interval.messages", s => Spell(s.FlushMessages),
            "After how many records a replica flushes. With 0 or 1, it acknowledges only what is on its disk. "
            + "If only `flush.ms` is set, there is no limit."),
        Obeyed("flush.ms", "log.flush.interval.ms", s => Spell(s.FlushMs), "How long a record may stay unflushed."),
        Obeyed("follower.replication.throttled.replicas", "", s => s.FollowerThrottledReplicas,
            "Pairs `partition:broker`, or `*`: the followers that `follower.replication.throttled.rate` slows."),
        Obeyed("index.interval.bytes", "log.index.interval.bytes", s => Spell(s.IndexIntervalBytes),
            "How many bytes of the log lie between two entries of its index."),
        Obeyed("leader.replication.throttled.replicas", "", s => s.LeaderThrottledReplicas,
            "Pairs `partition:broker`, or `*`: the leaders that `leader.replication.throttled.rate` slows."),
        Meaningless("local.retention.bytes", "log.local.retention.bytes", "-2", OnlyWithTiers),
        Meaningless("local.retention.ms", "log.local.retention.ms", "-2", OnlyWithTiers),
        Obeyed("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", s => Spell(s.MaxCompactionLagMs),
            "How old a record may get before it is compacted, however clean the log is."),
        Obeyed("max.message.bytes", "message.max.bytes", s => Spell(s.MaxMessageBytes),
            "The size of the largest batch that a producer may write."),
        Obeyed("message.downconversion.enable", "log.message.downconversion.enable", s => Spell(s.DownConversion),
            "Whether brokers convert records for consumers older than Kafka 0.11."),
        Meaningless("message.format.version", "log.message.format.version", "3.0-IV1", OneFormat),
        Obeyed("message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms",
            s => Spell(s.TimestampAfterMaxMs), "How far a producer's timestamp may lie after the leader's clock."),
        Obeyed("message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms",
            s => Spell(s.TimestampBeforeMaxMs), "How far a producer's timestamp may lie before the leader's clock."),
        Obeyed("message.timestamp.difference.max.ms", "log.message.timestamp.difference.max.ms",
            s => Spell(s.TimestampDifferenceMaxMs), "The limit for a direction that has none of its own."),
        Obeyed("message.timestamp.type", "log.message.timestamp.type",
            s => s.LogAppendTime ? "LogAppendTime" : "CreateTime",
            "Whether the producer or the leader sets a record's timestamp."),
        Obeyed("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", s => Spell(s.MinCleanableDirtyRatio),
            "Which share of a log must be new before it is compacted."),
        Obeyed("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", s => Spell(s.MinCompactionLagMs),
            "How long a record is safe from compaction."),
        Obeyed("min.insync.replicas", "min.insync.replicas",
            s => Spell(s.MinInsyncReplicas ?? ReplicaCounts.SafeMinInSync),
            "How many replicas must be in sync for a write with `acks=all`, or all if there are fewer. "
            + "If missing, 1 with fewer than three replicas."),
        Obeyed("preallocate", "log.preallocate", s => Spell(s.Preallocate),
            "Whether a new segment reserves its space on the disk."),
        Tiered("remote.log.copy.disable"),
        Tiered("remote.log.delete.on.disable"),
        Tiered("remote.storage.enable"),
        Obeyed("retention.bytes", "log.retention.bytes", s => Spell(s.RetentionBytes),
            "The size beyond which a partition loses its oldest segments, or -1 for no limit."),
        Obeyed("retention.ms", "log.retention.ms", s => Spell(s.RetentionMs),
            "How long records are kept, or -1 for no limit."),
        Obeyed("segment.bytes", "log.segment.bytes", s => Spell(s.SegmentBytes),
            "The size at which a log starts a new segment."),
        Obeyed("segment.index.bytes", "log.index.size.max.bytes", s => Spell(s.SegmentIndexBytes),
            "The size of an index at which a log starts a new segment."),
        Obeyed("segment.jitter.ms", "log.roll.jitter.ms", s => Spell(s.SegmentJitterMs),
            "By how much a segment may end early, so that not all end together."),
        Obeyed("segment.ms", "log.roll.ms", s => Spell(s.SegmentMs), "The age at which a log starts a new segment."),
        Obeyed("unclean.leader.election.enable", "unclean.leader.election.enable", s => Spell(s.UncleanLeaderElection),
            "Whether a replica that isn't in sync may become the leader, which can lose records."),
    ];

    /// <summary>What brokers do about the setting.</summary>
    internal Setting Row { get; private init; } = Setting.Obeyed(Name, null, "");

    private static KnownTopicSetting Obeyed(string name, string brokerName, Func<TopicSettings, string> of,
        string meaning) => Make(Setting.Obeyed(name, null, meaning), brokerName, of);

    private static KnownTopicSetting Meaningless(string name, string brokerName, string otherwise, string why) =>
        Make(Setting.Meaningless(name, why) with { Default = otherwise }, brokerName,
            s => s.Overrides.GetValueOrDefault(name, otherwise));

    private static KnownTopicSetting Tiered(string name) =>
        Make(Setting.Protection(name, "tiered storage", Setting.IsTrue), "", _ => "false");

    private static KnownTopicSetting Make(Setting row, string brokerName, Func<TopicSettings, string> of)
    {
        var form = TopicConfigs.FormOf(row.Name);
        return new(row.Name, value => form.Read(value) is not null, brokerName, of) { Row = row with { Form = form } };
    }
}
