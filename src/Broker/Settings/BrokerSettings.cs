using System.Net;
using Reference.Broker.Quotas;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Tls;
using static Reference.Replication.ReplicaCounts;

namespace Reference.Broker.Settings;

/// <summary>Contains a broker's settings, which come from the file <c>server.properties</c>. Unless stated otherwise,
/// each setting has the same meaning as in Kafka.</summary>
public sealed record BrokerSettings
{
    /// <summary>The broker's id (<c>broker.id</c>), or −1 if the broker takes the id from its data folder or generates
    /// one.</summary>
    public required int BrokerId { get; init; }

    public bool BrokerIdGenerationEnable { get; init; } = true;

    /// <summary>The largest id that a file may give. Generated ids are larger
    /// (<c>reserved.broker.max.id</c>).</summary>
    public int ReservedBrokerMaxId { get; init; } = 1000;

    /// <summary>The rack of the broker (<c>broker.rack</c>), or null if it has none.</summary>
    public string? Rack { get; init; }

    /// <summary>The address on which the broker listens for other brokers, and for clients. An empty host stands for
    /// all addresses.</summary>
    public required (string Host, int Port) Listener { get; init; }

    /// <summary>The address by which others reach <see cref="Listener"/>. Port 0 stands for the port that the listener
    /// got.</summary>
    public required (string Host, int Port) Advertised { get; init; }

    /// <summary>The name of <see cref="Listener"/> (<c>inter.broker.listener.name</c>).</summary>
    public string InterBrokerListenerName { get; init; } = "PLAINTEXT";

    /// <summary>The listeners besides <see cref="Listener"/>.</summary>
    public ImmutableArray<BrokerListener> OtherListeners { get; init; } = [];

    /// <summary>All listeners (<c>listeners</c> and <c>advertised.listeners</c>). The first is the one that brokers use
    /// among themselves.</summary>
    public ImmutableArray<BrokerListener> Listeners =>
    [
        .. OtherListeners.Prepend(new(InterBrokerListenerName, Listener.Host, Listener.Port, Advertised))
            .Select(listener => listener with { Protocol = ProtocolOf(listener.Name) }),
    ];

    /// <summary>Null unless the file was written for KRaft.</summary>
    internal NodeSettings? Node { get; init; }

    /// <summary>The listeners of the broker and of the controller, as far as this process has those roles.</summary>
    internal IEnumerable<BrokerListener> AllListeners =>
        (Node is { IsBroker: false } ? [] : Listeners).Concat(Node?.Listeners ?? []);

    /// <summary>The listener for the controller's commands (<c>control.plane.listener.name</c>), or null if they come
    /// by <see cref="Listener"/>.</summary>
    public string? ControlPlaneListenerName { get; init; }

    /// <summary>The protocol of each listener, by name. One that is missing has no protection.</summary>
    internal ImmutableSortedDictionary<string, SecurityProtocol> Protocols { get; init; } =
        ImmutableSortedDictionary<string, SecurityProtocol>.Empty;

    /// <summary>The settings of each listener that uses TLS, by name.</summary>
    internal ImmutableSortedDictionary<string, ListenerTls> Tls { get; init; } =
        ImmutableSortedDictionary<string, ListenerTls>.Empty;

    internal LoginSettings Logins { get; init; } = new();

    internal SecurityProtocol ProtocolOf(string listener) => Protocols.GetValueOrDefault(listener);

    /// <summary>The first directory in which the broker stores its partition logs.</summary>
    public required string LogDir { get; init; }

    /// <summary>The log directories besides <see cref="LogDir"/>.</summary>
    public ImmutableArray<string> OtherLogDirs { get; init; } = [];

    /// <summary>All log directories (<c>log.dirs</c> or <c>log.dir</c>).</summary>
    public ImmutableArray<string> LogDirs => [LogDir, .. OtherLogDirs];

    /// <summary>The addresses of the ZooKeeper servers (<c>zookeeper.connect</c>), for example
    /// <c>host:port,host:port/chroot</c>.</summary>
    public required string ZooKeeperConnect { get; init; }

    /// <summary>The key that names the ensemble, for messages.</summary>
    internal string EnsembleKey => Node?.ControllersKey ?? "zookeeper.connect";

    internal ImmutableArray<FirstUser> FirstUsers { get; init; } = [];

    public int ZooKeeperSessionTimeoutMs { get; init; } = SessionMs;

    internal const int SessionMs = 18_000;

    /// <summary>How long a starting broker waits for ZooKeeper, in milliseconds
    /// (<c>zookeeper.connection.timeout.ms</c>).</summary>
    public int ZooKeeperConnectionTimeoutMs { get; init; } = 18_000;

    /// <summary>The number of partitions of a new topic if the client doesn't request a certain number
    /// (<c>num.partitions</c>).</summary>
    public int NumPartitions { get; init; } = 1;

    /// <summary>The maximal number of partitions in a topic, and the maximal number that one request can create
    /// (<c>max.partitions.per.topic</c>). Kafka doesn't have this setting.</summary>
    public int MaxPartitionsPerTopic { get; init; } = 10_000;

    /// <summary>The most replicas that this broker, as the controller, gives to any broker
    /// (<c>max.replicas.per.broker</c>). Kafka doesn't have this setting.</summary>
    public int MaxReplicasPerBroker { get; init; } = 100_000;

    /// <summary>Null stands for one replica on each known broker, up to three.</summary>
    public int? DefaultReplicationFactor { get; init; }

    /// <summary>Null stands for 2, or 1 in a partition with fewer than three replicas.</summary>
    public int? MinInsyncReplicas { get; init; }

    public bool AutoCreateTopicsEnable { get; init; } = true;

    public bool DeleteTopicEnable { get; init; } = true;

    public bool UncleanLeaderElectionEnable { get; init; }

    public bool AutoLeaderRebalanceEnable { get; init; } = true;

    public int LeaderImbalanceCheckIntervalSeconds { get; init; } = 300;

    public int LeaderImbalancePerBrokerPercentage { get; init; } = 10;

    public bool ControlledShutdownEnable { get; init; } = true;

    public int ControlledShutdownMaxRetries { get; init; } = 3;

    public int ControlledShutdownRetryBackoffMs { get; init; } = 200;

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

    /// <summary>The most partitions in a response to DescribeTopicPartitions
    /// (<c>max.request.partition.size.limit</c>).</summary>
    public int MaxPartitionsPerPage { get; init; } = 2000;

    public int FetchSessionSlots { get; init; } = 1000;

    /// <summary>The maximum allowed size of a record batch in bytes (<c>message.max.bytes</c>).</summary>
    public int MessageMaxBytes { get; init; } = 1_048_588;

    /// <summary>The compression of record batches in logs (<c>compression.type</c>). With the value "producer", each
    /// batch keeps the compression that its producer chose.</summary>
    public string CompressionType { get; init; } = "producer";

    public int CompressionGzipLevel { get; init; } = -1;

    public int CompressionLz4Level { get; init; } = 9;

    public int CompressionZstdLevel { get; init; } = 3;

    public int MaxConnections { get; init; } = int.MaxValue;

    public int MaxConnectionsPerIp { get; init; } = int.MaxValue;

    internal QuotaSettings Quotas { get; init; } = new();

    /// <summary>The hosts that have a limit of their own instead of <see cref="MaxConnectionsPerIp"/>.</summary>
    public ImmutableSortedDictionary<string, int> MaxConnectionsPerIpOverrides { get; init; } =
        ImmutableSortedDictionary<string, int>.Empty;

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

    public long LogRollJitterMs { get; init; }

    public int LogIndexSizeMaxBytes { get; init; } = 10 * 1024 * 1024;

    public long LogSegmentDeleteDelayMs { get; init; } = 60_000;

    public bool LogPreallocate { get; init; }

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

    /// <summary>The most memory for the keys of one pass of compaction, in bytes
    /// (<c>log.cleaner.dedupe.buffer.size</c>). The broker takes no more than a quarter of its heap.</summary>
    public long LogCleanerDedupeBufferSize { get; init; } = Storage.OffsetMap.DefaultBytes;

    public double LogCleanerMinCleanableRatio { get; init; } = 0.5;

    public long LogCleanerMinCompactionLagMs { get; init; }

    public long LogCleanerMaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary>How long compacted logs keep tombstones, in milliseconds (<c>log.cleaner.delete.retention.ms</c>). A
    /// tombstone is a record that marks a key as deleted.</summary>
    public long LogCleanerDeleteRetentionMs { get; init; } = 24L * 3600 * 1000;

    public int LogIndexIntervalBytes { get; init; } = 4096;

    /// <summary>The number of new records after which the broker flushes a log to disk
    /// (<c>log.flush.interval.messages</c>), or null if it isn't set.</summary>
    public long? LogFlushIntervalMessages { get; init; }

    /// <summary>How long a record may stay unflushed, in milliseconds (<c>log.flush.interval.ms</c>, or else
    /// <c>log.flush.scheduler.interval.ms</c>), or null if neither is set.</summary>
    public long? LogFlushIntervalMs { get; init; }

    /// <summary>Says whether record timestamps come from the producer ("CreateTime") or from the leader
    /// ("LogAppendTime"). The setting is <c>log.message.timestamp.type</c>.</summary>
    public string LogMessageTimestampType { get; init; } = "CreateTime";

    /// <summary>The largest allowed difference between a producer's timestamp and the leader's clock, in milliseconds
    /// (<c>log.message.timestamp.difference.max.ms</c>).</summary>
    public long LogMessageTimestampDifferenceMaxMs { get; init; } = long.MaxValue;

    public long LogMessageTimestampBeforeMaxMs { get; init; } = long.MaxValue;

    /// <summary>Where neither this key nor <see cref="LogMessageTimestampDifferenceMaxMs"/> is set, it is an hour, as
    /// in Kafka 4.</summary>
    public long LogMessageTimestampAfterMaxMs
    {
        get => TimestampAfterMaxMsWith(LogMessageTimestampDifferenceMaxMs);
        init => _timestampAfterMaxMs = value;
    }

    private readonly long? _timestampAfterMaxMs;

    internal long TimestampAfterMaxMsWith(long differenceMaxMs) =>
        _timestampAfterMaxMs ?? (differenceMaxMs == long.MaxValue ? 3_600_000 : long.MaxValue);

    public bool LogMessageDownConversion { get; init; } = true;

    /// <summary>The most bytes a second that this broker sends to throttled replicas
    /// (<c>leader.replication.throttled.rate</c>).</summary>
    public long LeaderThrottledRate { get; init; } = long.MaxValue;

    /// <summary>The most bytes a second that this broker fetches for its throttled replicas
    /// (<c>follower.replication.throttled.rate</c>).</summary>
    public long FollowerThrottledRate { get; init; } = long.MaxValue;

    /// <summary>The most bytes a second that this broker copies between its log directories
    /// (<c>replica.alter.log.dirs.io.max.bytes.per.second</c>).</summary>
    public long AlterLogDirsRate { get; init; } = long.MaxValue;

    /// <summary>Whether a leader sends consumers to a replica in their rack (<c>replica.selector.class</c>).</summary>
    public bool RackAwareFetch { get; init; }

    public int ProducerIdExpirationMs { get; init; } = 86_400_000;

    public int GroupMinSessionTimeoutMs { get; init; } = 6000;

    public int GroupMaxSessionTimeoutMs { get; init; } = 1_800_000;

    /// <summary>How long a new consumer group waits for more members before its first rebalance, in milliseconds
    /// (<c>group.initial.rebalance.delay.ms</c>).</summary>
    public int GroupInitialRebalanceDelayMs { get; init; } = 3000;

    public int GroupMaxSize { get; init; } = int.MaxValue;

    internal ConsumerSettings Consumers { get; init; } = ConsumerSettings.Defaults;

    public int OffsetsTopicNumPartitions { get; init; } = 50;

    /// <summary>Null if it follows from the number of brokers, as <see cref="FittedTo"/> says.</summary>
    public int? OffsetsTopicReplicationFactor { get; init; }

    public int OffsetsTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>The partitions of <c>__transaction_state</c>, or null for those of the offsets topic.</summary>
    public int? TransactionLogPartitions { get; init; }

    /// <summary>The replicas of <c>__transaction_state</c>, or null for those of the offsets topic.</summary>
    public int? TransactionLogReplicationFactor { get; init; }

    /// <summary>The <c>min.insync.replicas</c> of <c>__transaction_state</c>. Null means 2, or 1 if the topic has fewer
    /// than three replicas.</summary>
    public int? TransactionLogMinIsr { get; init; }

    public int TransactionLogSegmentBytes { get; init; } = 100 * 1024 * 1024;

    public int TransactionMaxTimeoutMs { get; init; } = 900_000;

    /// <summary>How often the broker looks for transactions that have been open too long.</summary>
    public int TransactionTimeoutCheckIntervalMs { get; init; } = 10_000;

    public long TransactionalIdExpirationMs { get; init; } = 7L * 24 * 3600 * 1000;

    public int TransactionalIdExpirationCheckIntervalMs { get; init; } = 3_600_000;

    /// <summary>Whether a leader asks the coordinator before it appends a transaction's first batch.</summary>
    public bool TransactionPartitionVerificationEnable { get; init; } = true;

    /// <summary>The shape with which <c>__transaction_state</c> is created.</summary>
    internal (int Partitions, int Replicas, int MinIsr) TransactionLog
    {
        get
        {
            var replicas = TransactionLogReplicationFactor ?? OffsetsTopicReplicationFactor ?? SafeFactor;
            return (TransactionLogPartitions ?? OffsetsTopicNumPartitions, replicas,
                MinInSync(TransactionLogMinIsr ?? Unset, replicas));
        }
    }

    /// <summary>How long the broker keeps the offsets of a consumer group without members
    /// (<c>offsets.retention.minutes</c>, here in milliseconds).</summary>
    public long OffsetsRetentionMs { get; init; } = 7L * 24 * 3600 * 1000;

    public long OffsetsRetentionCheckIntervalMs { get; init; } = 600_000;

    /// <summary>How long the broker may take to store a consumer's committed offsets, in milliseconds
    /// (<c>offsets.commit.timeout.ms</c>).</summary>
    public int OffsetsCommitTimeoutMs { get; init; } = 5000;

    public int OffsetMetadataMaxBytes { get; init; } = 4096;

    /// <summary>How the broker applies ACLs, or null if it lets everybody do everything.</summary>
    internal Replication.Access.AuthorizerSettings? Authorizer { get; init; }

    /// <summary>The path of the file to which the broker writes a trace of its protocol steps, or null for no
    /// trace.</summary>
    public string? Trace { get; init; }

    /// <summary>Whether the broker checks the invariants of its protocols after every step.</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>The address of the admin port, or null if the admin port is turned off.</summary>
    public IPEndPoint? AdminAddress { get; init; }

    /// <summary>The TLS of the admin port, or null if it has none.</summary>
    internal AdminTls? AdminTls { get; init; }

    /// <summary>Null if the broker stores no secrets among its dynamic settings.</summary>
    internal PasswordEncoder? PasswordEncoder { get; init; }

    /// <summary>The names of the Kafka settings that appear in the broker's configuration file, but have no effect in
    /// this implementation. The broker lists them when it starts.</summary>
    public IReadOnlyList<string> IgnoredKeys { get; init; } = [];

    /// <summary>What the operator should know about the configuration file, one line for each matter.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The known keys of the configuration file with their values. A secret's value is null.</summary>
    internal ImmutableSortedDictionary<string, string?> FileValues { get; init; } =
        ImmutableSortedDictionary<string, string?>.Empty;

    internal EnsembleAccess EnsembleAccess { get; init; } = EnsembleAccess.Anonymous;

    /// <summary>Whether the znodes that the broker creates are protected.</summary>
    internal bool ZooKeeperSetAcl { get; init; }

    /// <summary>Fills in the numbers of replicas that nobody has set, for a cluster that knows so many brokers.
    /// </summary>
    [Rule("CTRL-TOPIC-12")]
    internal BrokerSettings FittedTo(int brokers)
    {
        var factor = Factor(DefaultReplicationFactor ?? Unset, brokers);
        // Whoever asks for several copies expects more brokers.
        var expected = MinInsyncReplicas > 1 ? SafeFactor : Math.Max(brokers, factor);
        return this with
        {
            DefaultReplicationFactor = factor,
            MinInsyncReplicas = MinInSync(MinInsyncReplicas ?? Unset, factor),
            OffsetsTopicReplicationFactor = Factor(OffsetsTopicReplicationFactor ?? Unset, expected),
        };
    }

    /// <summary>Reads the settings from <c>server.properties</c>.</summary>
    /// <exception cref="UserError">Settings are missing or wrong, or ask for a protection that the broker lacks. The
    /// message names them all.</exception>
    public static BrokerSettings From(Properties p) => p.Gather(() => BrokerFile.Read(p));
}
