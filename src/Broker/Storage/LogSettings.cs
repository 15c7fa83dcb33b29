using Reference.Broker.Settings;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Contains the topic settings that a partition log needs.</summary>
public sealed record LogSettings
{
    /// <summary>The maximum allowed size of a log segment in bytes (<c>segment.bytes</c>).</summary>
    public int SegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The longest allowed time span between the first and the last timestamp in a segment, in milliseconds
    /// (<c>segment.ms</c>).</summary>
    public long SegmentMs { get; init; } = 168L * 3600 * 1000;

    /// <summary>The number of bytes in the log file between two index entries (<c>index.interval.bytes</c>).</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>The maximum allowed size of a record batch in bytes (<c>max.message.bytes</c>).</summary>
    public int MaxMessageBytes { get; init; } = 1_000_012;

    /// <summary>Whether the leader, and not the producer, sets the timestamps of records
    /// (<c>message.timestamp.type</c>).</summary>
    public bool LogAppendTime { get; init; }

    /// <summary>The largest allowed difference between a producer's timestamp and the leader's clock, in milliseconds
    /// (<c>message.timestamp.difference.max.ms</c>).</summary>
    public long TimestampDifferenceMaxMs { get; init; } = long.MaxValue;

    /// <summary>The compression of record batches in the log (<c>compression.type</c>), or null if each batch keeps the
    /// compression that its producer chose.</summary>
    public Compression? Codec { get; init; }

    /// <summary>The number of new records after which the broker flushes the log to disk (<c>flush.messages</c>). By
    /// default, the operating system decides when to flush.</summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary>Whether the broker deletes old segments of the log (<c>cleanup.policy</c> contains "delete").</summary>
    public bool Deletes { get; init; } = true;

    /// <summary>How long the broker keeps records, in milliseconds, or −1 for no limit (<c>retention.ms</c>).</summary>
    public long RetentionMs { get; init; } = 168L * 3600 * 1000;

    /// <summary>The size limit of the log in bytes, or −1 for no limit (<c>retention.bytes</c>). The broker deletes the
    /// oldest segments of a log that exceeds the limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>Whether the broker compacts the log (<c>cleanup.policy</c> contains "compact").</summary>
    public bool Compacts { get; init; }

    /// <summary>The settings for log compaction: <c>min.cleanable.dirty.ratio</c>, <c>min.compaction.lag.ms</c> and
    /// <c>delete.retention.ms</c>.</summary>
    public CompactionSettings Compaction { get; init; } = new(0.5, 0, 24L * 3600 * 1000);

    /// <summary>Extracts the log settings from all settings of a topic.</summary>
    public static LogSettings Of(TopicSettings topic) => new()
    {
        SegmentBytes = topic.SegmentBytes,
        SegmentMs = topic.SegmentMs,
        IndexIntervalBytes = topic.IndexIntervalBytes,
        MaxMessageBytes = topic.MaxMessageBytes,
        LogAppendTime = topic.LogAppendTime,
        TimestampDifferenceMaxMs = topic.TimestampDifferenceMaxMs,
        Codec = CodecOf(topic.CompressionType),
        FlushMessages = topic.FlushMessages,
        Deletes = topic.Deletes,
        Compacts = topic.Compacts,
        Compaction = new(topic.MinCleanableDirtyRatio, topic.MinCompactionLagMs, topic.DeleteRetentionMs),
        RetentionMs = topic.RetentionMs,
        RetentionBytes = topic.RetentionBytes,
    };

    private static Compression? CodecOf(string compressionType) => compressionType switch
    {
        "producer" => null,
        "uncompressed" => Compression.None,
        _ => Enum.Parse<Compression>(compressionType, ignoreCase: true),
    };
}
