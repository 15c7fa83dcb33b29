using System.Globalization;
using System.Net;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>Contains a broker's settings, which come from the file <c>server.properties</c>. Unless stated otherwise,
/// each setting has the same meaning as in Kafka.</summary>
public sealed record BrokerSettings
{
    public required int BrokerId { get; init; }

    /// <summary>The address on which the broker listens (<c>listeners</c>). Only one PLAINTEXT listener is
    /// supported.</summary>
    public required (string Host, int Port) Listener { get; init; }

    /// <summary>The address to which clients and other brokers connect (<c>advertised.listeners</c>). The default is
    /// the address in <c>listeners</c>, with 127.0.0.1 in place of a wildcard host.</summary>
    public required (string Host, int Port) Advertised { get; init; }

    /// <summary>The directory in which the broker stores its partition logs (<c>log.dirs</c> or
    /// <c>log.dir</c>).</summary>
    public required string LogDir { get; init; }

    /// <summary>The addresses of the ZooKeeper servers (<c>zookeeper.connect</c>), for example
    /// <c>host:port,host:port/chroot</c>.</summary>
    public required string ZooKeeperConnect { get; init; }

    public int ZooKeeperSessionTimeoutMs { get; init; } = 6000;

    /// <summary>How long a starting broker waits for ZooKeeper, in milliseconds
    /// (<c>zookeeper.connection.timeout.ms</c>).</summary>
    public int ZooKeeperConnectionTimeoutMs { get; init; } = 18_000;

    /// <summary>The number of partitions of a new topic if the client doesn't request a certain number
    /// (<c>num.partitions</c>).</summary>
    public int NumPartitions { get; init; } = 1;

    /// <summary>The maximal number of partitions in a topic, and the maximal number that one request can create
    /// (<c>max.partitions.per.topic</c>). Kafka doesn't have this setting.</summary>
    public int MaxPartitionsPerTopic { get; init; } = 10_000;

    public int DefaultReplicationFactor { get; init; } = 1;

    public int MinInsyncReplicas { get; init; } = 1;

    public bool AutoCreateTopicsEnable { get; init; } = true;

    public bool DeleteTopicEnable { get; init; } = true;

    public bool UncleanLeaderElectionEnable { get; init; }

    public bool AutoLeaderRebalanceEnable { get; init; } = true;

    public int LeaderImbalanceCheckIntervalSeconds { get; init; } = 300;

    public int LeaderImbalancePerBrokerPercentage { get; init; } = 10;

    public bool ControlledShutdownEnable { get; init; } = true;

    public int ReplicaLagTimeMaxMs { get; init; } = 10_000;

    public int ReplicaFetchWaitMaxMs { get; init; } = 500;

    /// <summary>The maximal number of bytes that a follower fetches from one partition in one request
    /// (<c>replica.fetch.max.bytes</c>).</summary>
    public int ReplicaFetchMaxBytes { get; init; } = 1024 * 1024;

    public int ReplicaFetchResponseMaxBytes { get; init; } = 10 * 1024 * 1024;

    public int HighWatermarkCheckpointIntervalMs { get; init; } = 5000;

    /// <summary>The size limit of a fetch response to a consumer in bytes, even if the consumer asks for more
    /// (<c>fetch.max.bytes</c>).</summary>
    public int FetchMaxBytes { get; init; } = 55 * 1024 * 1024;

    public int FetchSessionSlots { get; init; } = 1000;

    /// <summary>The maximum allowed size of a record batch in bytes (<c>message.max.bytes</c>).</summary>
    public int MessageMaxBytes { get; init; } = 1_000_012;

    /// <summary>The compression of record batches in logs (<c>compression.type</c>). With the value "producer", each
    /// batch keeps the compression that its producer chose.</summary>
    public string CompressionType { get; init; } = "producer";

    public int SocketRequestMaxBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>The time in milliseconds after which the broker closes an idle connection, or −1 for never
    /// (<c>connections.max.idle.ms</c>).</summary>
    public long ConnectionsMaxIdleMs { get; init; } = 600_000;

    /// <summary>How many bytes of memory the broker may use for all requests and responses together
    /// (<c>queued.max.bytes</c>).</summary>
    /// <remarks>The limit includes requests that are still arriving and responses that clients haven't read
    /// yet.</remarks>
    public long QueuedMaxBytes { get; init; } = ClientMemory.DefaultLimit;

    public int LogSegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The time in milliseconds after which a log starts a new segment (<c>log.roll.ms</c> or
    /// <c>log.roll.hours</c>).</summary>
    public long LogRollMs { get; init; } = 168L * 3600 * 1000;

    /// <summary>The way in which the broker removes old records (<c>log.cleanup.policy</c>). The value contains
    /// "delete", "compact" or both.</summary>
    public string LogCleanupPolicy { get; init; } = "delete";

    /// <summary>How long the broker keeps records, in milliseconds, or −1 for no limit (<c>log.retention.ms</c>,
    /// <c>log.retention.minutes</c> or <c>log.retention.hours</c>).</summary>
    public long LogRetentionMs { get; init; } = 168L * 3600 * 1000;

    /// <summary>The maximal size of a partition's log in bytes, or −1 for no limit (<c>log.retention.bytes</c>). If a
    /// log is larger, the broker deletes its oldest segments.</summary>
    public long LogRetentionBytes { get; init; } = -1;

    public long LogRetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary>Whether the broker runs log compaction for topics that request it
    /// (<c>log.cleaner.enable</c>).</summary>
    public bool LogCleanerEnable { get; init; } = true;

    /// <summary>The time in milliseconds between two searches for logs that need compaction
    /// (<c>log.cleaner.backoff.ms</c>).</summary>
    public long LogCleanerBackoffMs { get; init; } = 15_000;

    public double LogCleanerMinCleanableRatio { get; init; } = 0.5;

    public long LogCleanerMinCompactionLagMs { get; init; }

    /// <summary>How long compacted logs keep tombstones, in milliseconds (<c>log.cleaner.delete.retention.ms</c>). A
    /// tombstone is a record that marks a key as deleted.</summary>
    public long LogCleanerDeleteRetentionMs { get; init; } = 24L * 3600 * 1000;

    public int LogIndexIntervalBytes { get; init; } = 4096;

    /// <summary>The number of new records after which the broker flushes a log to disk
    /// (<c>log.flush.interval.messages</c>). By default, the operating system decides when to flush.</summary>
    public long LogFlushIntervalMessages { get; init; } = long.MaxValue;

    /// <summary>Says whether record timestamps come from the producer ("CreateTime") or from the leader
    /// ("LogAppendTime"). The setting is <c>log.message.timestamp.type</c>.</summary>
    public string LogMessageTimestampType { get; init; } = "CreateTime";

    /// <summary>The largest allowed difference between a producer's timestamp and the leader's clock, in milliseconds
    /// (<c>log.message.timestamp.difference.max.ms</c>).</summary>
    public long LogMessageTimestampDifferenceMaxMs { get; init; } = long.MaxValue;

    public int GroupMinSessionTimeoutMs { get; init; } = 6000;

    public int GroupMaxSessionTimeoutMs { get; init; } = 1_800_000;

    /// <summary>How long a new consumer group waits for more members before its first rebalance, in milliseconds
    /// (<c>group.initial.rebalance.delay.ms</c>).</summary>
    public int GroupInitialRebalanceDelayMs { get; init; } = 3000;

    public int OffsetsTopicNumPartitions { get; init; } = 50;

    public int OffsetsTopicReplicationFactor { get; init; } = 3;

    public int OffsetsTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>How long the broker keeps the offsets of a consumer group without members
    /// (<c>offsets.retention.minutes</c>, here in milliseconds).</summary>
    public long OffsetsRetentionMs { get; init; } = 7L * 24 * 3600 * 1000;

    public long OffsetsRetentionCheckIntervalMs { get; init; } = 600_000;

    /// <summary>How long the broker may take to store a consumer's committed offsets, in milliseconds
    /// (<c>offsets.commit.timeout.ms</c>).</summary>
    public int OffsetsCommitTimeoutMs { get; init; } = 5000;

    public int OffsetMetadataMaxBytes { get; init; } = 4096;

    /// <summary>The path of the file to which the broker writes a trace of its protocol steps, or null for no
    /// trace.</summary>
    public string? Trace { get; init; }

    /// <summary>Whether the broker checks the invariants of its protocols after every step.</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>The address of the admin port, or null if the admin port is turned off.</summary>
    public IPEndPoint? AdminAddress { get; init; }

    /// <summary>The names of the Kafka settings that appear in the broker's configuration file, but have no effect in
    /// this implementation. The broker lists them when it starts.</summary>
    public IReadOnlyList<string> IgnoredKeys { get; init; } = [];

    /// <summary>Reads the settings from <c>server.properties</c>.</summary>
    /// <exception cref="UserError">A setting is unknown, missing or wrong.</exception>
    public static BrokerSettings From(Properties p)
    {
        if (p.Int("broker.id", -1, 0) is var id && id < 0)
            p.Required("broker.id", "a number that no other broker of the cluster has");
        var listener = ReadListener(p, "listeners", p.Text("listeners", "PLAINTEXT://127.0.0.1:9092"));
        var host = listener.Host is "0.0.0.0" or "" ? "127.0.0.1" : listener.Host;
        var advertised = ReadListener(
            p, "advertised.listeners", p.Text("advertised.listeners", $"PLAINTEXT://{host}:{listener.Port}"));
        var folders = p.List("log.dirs", p.Text("log.dir", "/tmp/kafka-logs"));
        if (folders.Count != 1) throw p.Invalid("log.dirs", string.Join(',', folders), "one folder");
        // Longer times would overflow when they are converted to milliseconds.
        const long maxMinutes = long.MaxValue / 60_000, maxHours = maxMinutes / 60;
        var rollHours = p.Long("log.roll.hours", 168, 1, maxHours);
        var retentionHours = p.Long("log.retention.hours", 168, -1, maxHours);
        var retentionMinutes =
            p.Long("log.retention.minutes", retentionHours < 0 ? -1 : retentionHours * 60, -1, maxMinutes);
        var settings = new BrokerSettings
        {
            BrokerId = id,
            Listener = listener,
            Advertised = advertised,
            LogDir = Path.GetFullPath(folders[0]),
            ZooKeeperConnect =
                p.Required("zookeeper.connect", "the ensemble's client addresses, such as 127.0.0.1:2181"),
            ZooKeeperSessionTimeoutMs = p.Int("zookeeper.session.timeout.ms", 6000, 100),
            ZooKeeperConnectionTimeoutMs = p.Int("zookeeper.connection.timeout.ms", 18_000, 100),
            NumPartitions = p.Int("num.partitions", 1, 1),
            MaxPartitionsPerTopic = p.Int("max.partitions.per.topic", 10_000, 1),
            DefaultReplicationFactor = p.Int("default.replication.factor", 1, 1, short.MaxValue),
            MinInsyncReplicas = p.Int("min.insync.replicas", 1, 1),
            AutoCreateTopicsEnable = p.Bool("auto.create.topics.enable", true),
            DeleteTopicEnable = p.Bool("delete.topic.enable", true),
            UncleanLeaderElectionEnable = p.Bool("unclean.leader.election.enable", false),
            AutoLeaderRebalanceEnable = p.Bool("auto.leader.rebalance.enable", true),
            LeaderImbalanceCheckIntervalSeconds =
                p.Int("leader.imbalance.check.interval.seconds", 300, 1, int.MaxValue / 1000),
            LeaderImbalancePerBrokerPercentage = p.Int("leader.imbalance.per.broker.percentage", 10, 0, 100),
            ControlledShutdownEnable = p.Bool("controlled.shutdown.enable", true),
            ReplicaLagTimeMaxMs = p.Int("replica.lag.time.max.ms", 10_000, 1),
            ReplicaFetchWaitMaxMs = p.Int("replica.fetch.wait.max.ms", 500, 1),
            ReplicaFetchMaxBytes = p.Int("replica.fetch.max.bytes", 1024 * 1024),
            ReplicaFetchResponseMaxBytes = p.Int("replica.fetch.response.max.bytes", 10 * 1024 * 1024),
            HighWatermarkCheckpointIntervalMs = p.Int("replica.high.watermark.checkpoint.interval.ms", 5000, 1),
            FetchMaxBytes = p.Int("fetch.max.bytes", 55 * 1024 * 1024, 1024),
            FetchSessionSlots = p.Int("max.incremental.fetch.session.cache.slots", 1000),
            MessageMaxBytes = p.Int("message.max.bytes", 1_000_012),
            CompressionType = p.OneOf("compression.type", "producer",
                "producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"),
            SocketRequestMaxBytes = p.Int("socket.request.max.bytes", 100 * 1024 * 1024, 1024),
            ConnectionsMaxIdleMs = p.Long("connections.max.idle.ms", 600_000, -1),
            QueuedMaxBytes = p.Long("queued.max.bytes", ClientMemory.DefaultLimit, 16 * 1024 * 1024),
            LogSegmentBytes = p.Int("log.segment.bytes", 1024 * 1024 * 1024, 14),
            LogRollMs = p.Long("log.roll.ms", rollHours * 3600 * 1000, 1),
            LogCleanupPolicy =
                p.OneOf("log.cleanup.policy", "delete", "delete", "compact", "compact,delete", "delete,compact"),
            LogRetentionMs = p.Long("log.retention.ms", retentionMinutes < 0 ? -1 : retentionMinutes * 60_000, -1),
            LogRetentionBytes = p.Long("log.retention.bytes", -1, -1),
            LogRetentionCheckIntervalMs = p.Long("log.retention.check.interval.ms", 300_000, 1),
            LogCleanerEnable = p.Bool("log.cleaner.enable", true),
            LogCleanerBackoffMs = p.Long("log.cleaner.backoff.ms", 15_000, 1),
            LogCleanerMinCleanableRatio = ReadRatio(p, "log.cleaner.min.cleanable.ratio", "0.5"),
            LogCleanerMinCompactionLagMs = p.Long("log.cleaner.min.compaction.lag.ms", 0),
            LogCleanerDeleteRetentionMs = p.Long("log.cleaner.delete.retention.ms", 24L * 3600 * 1000),
            LogIndexIntervalBytes = p.Int("log.index.interval.bytes", 4096),
            LogFlushIntervalMessages = p.Long("log.flush.interval.messages", long.MaxValue, 1),
            GroupMinSessionTimeoutMs = p.Int("group.min.session.timeout.ms", 6000, 1),
            GroupMaxSessionTimeoutMs = p.Int("group.max.session.timeout.ms", 1_800_000, 1),
            GroupInitialRebalanceDelayMs = p.Int("group.initial.rebalance.delay.ms", 3000),
            OffsetsTopicNumPartitions = p.Int("offsets.topic.num.partitions", 50, 1),
            OffsetsTopicReplicationFactor = p.Int("offsets.topic.replication.factor", 3, 1, short.MaxValue),
            OffsetsTopicSegmentBytes = p.Int("offsets.topic.segment.bytes", 100 * 1024 * 1024, 14),
            OffsetsRetentionMs = p.Long("offsets.retention.minutes", 7 * 24 * 60, 1, maxMinutes) * 60_000,
            OffsetsRetentionCheckIntervalMs = p.Long("offsets.retention.check.interval.ms", 600_000, 1),
            OffsetsCommitTimeoutMs = p.Int("offsets.commit.timeout.ms", 5000, 1),
            OffsetMetadataMaxBytes = p.Int("offset.metadata.max.bytes", 4096),
            LogMessageTimestampType =
                p.OneOf("log.message.timestamp.type", "CreateTime", "CreateTime", "LogAppendTime"),
            LogMessageTimestampDifferenceMaxMs = p.Long("log.message.timestamp.difference.max.ms", long.MaxValue),
            AdminAddress = AdminSettings.Read(p),
        };
        return settings with { IgnoredKeys = p.RefuseUnknownKeys(Ignored) };
    }

    private static double ReadRatio(Properties p, string key, string otherwise)
    {
        var text = p.Text(key, otherwise);
        return double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var ratio)
            && ratio is >= 0 and <= 1
            ? ratio
            : throw p.Invalid(key, text, "a number from 0 to 1");
    }

    private static (string Host, int Port) ReadListener(Properties p, string key, string value)
    {
        const string scheme = "PLAINTEXT://";
        var rest = value.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? value[scheme.Length..] : null;
        var colon = rest?.LastIndexOf(':') ?? -1;
        return colon >= 0
            && int.TryParse(rest![(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is >= 0 and <= 65535
            ? (rest[..colon], port)
            : throw p.Invalid(key, value, "one listener of the form PLAINTEXT://host:port");
    }

    /// <summary>Common Kafka settings that this implementation accepts but ignores.</summary>
    private static readonly ImmutableSortedSet<string> Ignored =
    [
        "background.threads", "inter.broker.protocol.version", "log.flush.interval.ms", "log.message.format.version",
        "num.io.threads", "num.network.threads", "num.recovery.threads.per.data.dir", "num.replica.fetchers",
        "replica.socket.timeout.ms", "socket.receive.buffer.bytes", "socket.send.buffer.bytes",
        "transaction.state.log.min.isr", "transaction.state.log.replication.factor",
    ];
}
