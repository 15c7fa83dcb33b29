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

    /// <summary>The most by which each segment shortens <see cref="SegmentMs"/> at random, in milliseconds
    /// (<c>segment.jitter.ms</c>).</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary>The size of an index at which the log starts a new segment (<c>segment.index.bytes</c>).</summary>
    public int SegmentIndexBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary>Whether the file of the last segment has the size <see cref="SegmentBytes"/> from the start
    /// (<c>preallocate</c>).</summary>
    public bool Preallocate { get; init; }

    /// <summary>The number of bytes in the log file between two index entries (<c>index.interval.bytes</c>).</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>The maximum allowed size of a record batch in bytes (<c>max.message.bytes</c>).</summary>
    public int MaxMessageBytes { get; init; } = 1_048_588;

    /// <summary>Whether the leader, and not the producer, sets the timestamps of records
    /// (<c>message.timestamp.type</c>).</summary>
    public bool LogAppendTime { get; init; }

    /// <summary>The largest allowed difference between a producer's timestamp and the leader's clock, in milliseconds
    /// (<c>message.timestamp.difference.max.ms</c>).</summary>
    public long TimestampDifferenceMaxMs { get; init; } = long.MaxValue;

    /// <summary>How far a timestamp may lie in the past (<c>message.timestamp.before.max.ms</c>), or null if
    /// <see cref="TimestampDifferenceMaxMs"/> applies.</summary>
    public long? TimestampBeforeMaxMs { get; init; }

    /// <summary>How far a timestamp may lie in the future (<c>message.timestamp.after.max.ms</c>), or null if
    /// <see cref="TimestampDifferenceMaxMs"/> applies.</summary>
    public long? TimestampAfterMaxMs { get; init; }

    /// <summary>The level of <see cref="Codec"/> (<c>compression.gzip.level</c> and its like), or null for a fast one.
    /// </summary>
    public int? CompressionLevel { get; init; }

    /// <summary>The compression of record batches in the log (<c>compression.type</c>), or null if each batch keeps the
    /// compression that its producer chose.</summary>
    public Compression? Codec { get; init; }

    /// <summary>The number of new records after which the broker flushes the log to disk (<c>flush.messages</c>).
    /// </summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary>How long a record may wait for its flush, in milliseconds (<c>flush.ms</c>).</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    /// <summary>How long the file of a deleted segment stays on disk, in milliseconds (<c>file.delete.delay.ms</c>).
    /// </summary>
    public long FileDeleteDelayMs { get; init; }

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

    /// <summary>The age at which a record is compacted whatever the dirty ratio, in milliseconds
    /// (<c>max.compaction.lag.ms</c>).</summary>
    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary>Whether old consumers get converted records (<c>message.downconversion.enable</c>).</summary>
    public bool DownConversion { get; init; } = true;

    /// <summary>Extracts the log settings from all settings of a topic.</summary>
    public static LogSettings Of(TopicSettings topic) => new()
    {
        SegmentBytes = topic.SegmentBytes,
        SegmentMs = topic.SegmentMs,
        SegmentJitterMs = topic.SegmentJitterMs,
        SegmentIndexBytes = topic.SegmentIndexBytes,
        Preallocate = topic.Preallocate,
        IndexIntervalBytes = topic.IndexIntervalBytes,
        MaxMessageBytes = topic.MaxMessageBytes,
        LogAppendTime = topic.LogAppendTime,
        TimestampDifferenceMaxMs = topic.TimestampDifferenceMaxMs,
        TimestampBeforeMaxMs = topic.TimestampBeforeMaxMs,
        TimestampAfterMaxMs = topic.TimestampAfterMaxMs,
        Codec = CodecOf(topic.CompressionType),
        CompressionLevel = CodecOf(topic.CompressionType) switch
        {
            Compression.Gzip => topic.GzipLevel,
            Compression.Lz4 => topic.Lz4Level,
            Compression.Zstd => topic.ZstdLevel,
            _ => null,
        },
        FlushMessages = topic.FlushMessages,
        FlushMs = topic.FlushMs,
        FileDeleteDelayMs = topic.FileDeleteDelayMs,
        MaxCompactionLagMs = topic.MaxCompactionLagMs,
        Deletes = topic.Deletes,
        Compacts = topic.Compacts,
        Compaction = new(topic.MinCleanableDirtyRatio, topic.MinCompactionLagMs, topic.DeleteRetentionMs),
        RetentionMs = topic.RetentionMs,
        RetentionBytes = topic.RetentionBytes,
        DownConversion = topic.DownConversion,
    };

    private static Compression? CodecOf(string compressionType) => compressionType switch
    {
        "producer" => null,
        "uncompressed" => Compression.None,
        _ => Enum.Parse<Compression>(compressionType, ignoreCase: true),
    };
}
