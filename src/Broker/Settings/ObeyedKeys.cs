using System.Globalization;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using Reference.Hosting.Tls;
using static Reference.Broker.Settings.BrokerKey;
using static Reference.Kernel.SettingForm;
using static Reference.Replication.ReplicaCounts;

namespace Reference.Broker.Settings;

/// <summary>The keys of <c>server.properties</c> that the broker obeys.</summary>
internal static class ObeyedKeys
{
    private const long Minute = 60_000, Hour = 60 * Minute;
    private const int MaxNameLength = 1000;
    private const string RackSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    /// <summary>The settings of a broker whose file says nothing.</summary>
    public static readonly BrokerSettings Defaults = new()
    {
        BrokerId = -1,
        Listener = ("", 9092),
        Advertised = ("", 9092),
        LogDir = "",
        ZooKeeperConnect = "",
    };

    /// <summary>The keys in the order in which they are applied: a stand-in comes before the key that overrides
    /// it.</summary>
    public static readonly ImmutableArray<BrokerKey> All =
    [
        .. Identity().Concat(Network()).Concat(Topics()).Concat(Replication()).Concat(Logs()).Concat(Groups())
            .Concat(Transactions()).Concat(QuotaKeys.All()).Concat(AuthorizerKeys.All()).Concat(EnsembleLinkKeys.All())
            .Concat(NodeKeys.Rows.Concat(LoginKeys.Table.Rows).Select(row => new BrokerKey(row, null, null)))
            .Select(key => key.Row.Default is null && key.Of?.Invoke(Defaults) is { Length: > 0 } otherwise
                ? key with { Row = key.Row with { Default = otherwise } }
                : key),
    ];

    private static BrokerKey[] Identity() =>
    [
        StandIn("node.id", "broker.id", Int(-1), "-1", (s, n) => s with { BrokerId = (int)n }),
        Number("broker.id", Int(-1), s => s.BrokerId, (s, n) => s with { BrokerId = (int)n },
            "The broker's id. With -1, it takes the id from its data folder, or generates one."),
        Switch("broker.id.generation.enable", s => s.BrokerIdGenerationEnable,
            (s, on) => s with { BrokerIdGenerationEnable = on }, "Whether a broker without an id generates one."),
        Number("reserved.broker.max.id", Int(0), s => s.ReservedBrokerMaxId,
            (s, n) => s with { ReservedBrokerMaxId = (int)n }, "Generated ids are larger than this."),
        new(Setting.Obeyed("broker.rack", null, "The rack. Clients learn it, and replicas are spread over racks.")
            with { Form = Name(), MayBeEmpty = true }, s => s.Rack, (s, v) => s with { Rack = v is "" ? null : v }),
        Joint("zookeeper.connect", s => s.Node is null ? s.ZooKeeperConnect : null,
            "The ensemble, as `host:port,host:port/chroot`. Required without `process.roles`."),
        Number("zookeeper.session.timeout.ms", Int(100), s => s.ZooKeeperSessionTimeoutMs,
            (s, n) => s with { ZooKeeperSessionTimeoutMs = (int)n },
            "After how long a broker that doesn't reach the ensemble counts as dead. It should outlast `syncLimit` "
            + "and a change of server."),
        Number("zookeeper.connection.timeout.ms", Int(100), s => s.ZooKeeperConnectionTimeoutMs,
            (s, n) => s with { ZooKeeperConnectionTimeoutMs = (int)n },
            "How long a starting broker waits for the ensemble."),
        Joint("admin.enableServer", null, "Whether the admin port is open. Not a key of Kafka.", "true"),
        Joint("admin.serverAddress", null, "The address of the admin port. Not a key of Kafka.", "127.0.0.1"),
        Joint("admin.serverPort", null, "The admin port, or 0 for any free one. Not a key of Kafka.", "0"),
        Joint(JaasFile.Key, null, "The JAAS file with the broker's logins. Kafka takes it only as a Java option."),
        .. ConfigProviders.Rows.Select(row => new BrokerKey(row, null, null)),
        .. AdminTls.Rows.Select(row => Joint(row.Name, null, $"{row.Note} Not a key of Kafka.", row.Default)),
    ];

    private static BrokerKey[] Network() =>
    [
        Joint("listeners",
            s => string.Join(',', s.AllListeners.Select(l => BrokerListener.Spell(l.Name, l.Host, l.Port))),
            "The ports, as `NAME://host:port,…`. Without a host, a listener binds all addresses."),
        Joint("advertised.listeners", s => s.Advertised.Host is "" ? null : string.Join(',',
                from l in s.Listeners
                where l.Advertised is not null
                select BrokerListener.Spell(l.Name, l.Advertised!.Value.Host, l.Advertised.Value.Port)),
            "The addresses that others are told, by default `listeners`. No host stands for the machine's name."),
        Joint("listener.security.protocol.map", null,
            "Pairs `NAME:PROTOCOL`, which say whether a listener uses TLS and SASL.", ListenerReader.DefaultMap),
        Joint("security.inter.broker.protocol", s => s.ProtocolOf(s.InterBrokerListenerName).Name(),
            "Chooses the listener between brokers by its protocol, which must also be its name."),
        Joint("inter.broker.listener.name", s => s.InterBrokerListenerName, "The listener that other brokers use."),
        Joint("control.plane.listener.name", s => s.ControlPlaneListenerName, "The listener that the controller uses."),
        .. ListenerTls.Rows.Select(row => new BrokerKey(row, null, null)),
        Joint(PasswordEncoder.Key, null, "Encrypts the passwords and stores that a running broker is given."),
        Number("max.connections", Int(0), s => s.MaxConnections, (s, n) => s with { MaxConnections = (int)n },
            "The most connections that the broker has open.") with { IsDynamic = true },
        Number("max.connections.per.ip", Int(0), s => s.MaxConnectionsPerIp,
            (s, n) => s with { MaxConnectionsPerIp = (int)n },
            "The most connections from one address.") with { IsDynamic = true },
        new(Setting.Obeyed(ConnectionKeys.Overrides, null, "Pairs `host:number` for hosts with a limit of their own.")
                with { Form = ConnectionKeys.OverridesForm },
            s => string.Join(',', s.MaxConnectionsPerIpOverrides.Select(o => $"{o.Key}:{Spell(o.Value)}")),
            (s, v) => s with { MaxConnectionsPerIpOverrides = ConnectionKeys.ReadOverrides(v) }) { IsDynamic = true },
        Number("connections.max.idle.ms", Long(), s => s.ConnectionsMaxIdleMs,
            (s, n) => s with { ConnectionsMaxIdleMs = Math.Max(n, -1) },
            "After how long the broker closes an idle connection, or -1 for never."),
        Number("socket.request.max.bytes", Int(1024), s => s.SocketRequestMaxBytes,
            (s, n) => s with { SocketRequestMaxBytes = (int)n }, "The size of the largest request."),
        Number("queued.max.bytes", Long(16 * 1024 * 1024), s => s.QueuedMaxBytes,
            (s, n) => s with { QueuedMaxBytes = n },
            "The memory for all requests and responses together. The default is capped at a quarter of the memory. "
            + "Not a key of Kafka."),
        Number("fetch.max.bytes", Int(1024), s => s.FetchMaxBytes, (s, n) => s with { FetchMaxBytes = (int)n },
            "The size of the largest response to a consumer."),
        Number("max.request.partition.size.limit", Int(1), s => s.MaxPartitionsPerPage,
            (s, n) => s with { MaxPartitionsPerPage = (int)n },
            "How many partitions one response to DescribeTopicPartitions may have."),
        Number("max.incremental.fetch.session.cache.slots", Int(0), s => s.FetchSessionSlots,
            (s, n) => s with { FetchSessionSlots = (int)n }, "How many fetch sessions the broker keeps."),
    ];

    private static BrokerKey[] Topics() =>
    [
        Number("num.partitions", Int(1), s => s.NumPartitions, (s, n) => s with { NumPartitions = (int)n },
            "The number of partitions of a topic whose creator names none."),
        Number("default.replication.factor", Int(1, short.MaxValue), s => s.DefaultReplicationFactor ?? SafeFactor,
            (s, n) => s with { DefaultReplicationFactor = (int)n },
            "The same for the number of replicas. If missing, at most one for each known broker."),
        Number("max.partitions.per.topic", Int(1), s => s.MaxPartitionsPerTopic,
            (s, n) => s with { MaxPartitionsPerTopic = (int)n },
            "The most partitions of a topic, and of one request. Not a key of Kafka."),
        Number("max.replicas.per.broker", Int(1), s => s.MaxReplicasPerBroker,
            (s, n) => s with { MaxReplicasPerBroker = (int)n },
            "The most replicas that the controller gives to one broker. Not a key of Kafka."),
        Switch("auto.create.topics.enable", s => s.AutoCreateTopicsEnable,
            (s, on) => s with { AutoCreateTopicsEnable = on }, "Whether asking for a topic creates it."),
        Switch("delete.topic.enable", s => s.DeleteTopicEnable, (s, on) => s with { DeleteTopicEnable = on },
            "Whether topics can be deleted."),
    ];

    private static BrokerKey[] Replication() =>
    [
        OfTopics("min.insync.replicas", (s, v) => s with { MinInsyncReplicas = (int)Parse(v) }),
        OfTopics("unclean.leader.election.enable", (s, v) => s with { UncleanLeaderElectionEnable = v == "true" }),
        Rate("leader.replication.throttled.rate", s => s.LeaderThrottledRate,
            (s, n) => s with { LeaderThrottledRate = n }, "that the broker sends to throttled replicas"),
        Rate("follower.replication.throttled.rate", s => s.FollowerThrottledRate,
            (s, n) => s with { FollowerThrottledRate = n }, "that the broker fetches for its throttled replicas"),
        Rate("replica.alter.log.dirs.io.max.bytes.per.second", s => s.AlterLogDirsRate,
            (s, n) => s with { AlterLogDirsRate = n }, "that the broker copies between its folders"),
        new(Setting.Obeyed("replica.selector.class", null,
                    $"With `{RackSelector}`, consumers read from a replica in their rack.")
                with { Form = OneOf("", RackSelector), MayBeEmpty = true },
            s => s.RackAwareFetch ? RackSelector : null, (s, v) => s with { RackAwareFetch = v == RackSelector }),
        Number("producer.id.expiration.ms", Int(1), s => s.ProducerIdExpirationMs,
            (s, n) => s with { ProducerIdExpirationMs = (int)n },
            "After how long a partition forgets a producer that writes nothing.") with { IsDynamic = true },
        Switch("auto.leader.rebalance.enable", s => s.AutoLeaderRebalanceEnable,
            (s, on) => s with { AutoLeaderRebalanceEnable = on },
            "Whether preferred leaders get their partitions back."),
        Number("leader.imbalance.check.interval.seconds", Int(1, int.MaxValue / 1000),
            s => s.LeaderImbalanceCheckIntervalSeconds,
            (s, n) => s with { LeaderImbalanceCheckIntervalSeconds = (int)n },
            "How often the controller looks for that."),
        Number("leader.imbalance.per.broker.percentage", Int(0, 100), s => s.LeaderImbalancePerBrokerPercentage,
            (s, n) => s with { LeaderImbalancePerBrokerPercentage = (int)n },
            "Which share of a broker's partitions others may lead before the controller acts."),
        Switch("controlled.shutdown.enable", s => s.ControlledShutdownEnable,
            (s, on) => s with { ControlledShutdownEnable = on },
            "Whether a stopping broker hands over its partitions."),
        Number("controlled.shutdown.max.retries", Int(0), s => s.ControlledShutdownMaxRetries,
            (s, n) => s with { ControlledShutdownMaxRetries = (int)n }, "How often it tries to."),
        Number("controlled.shutdown.retry.backoff.ms", Long(0), s => s.ControlledShutdownRetryBackoffMs,
            (s, n) => s with { ControlledShutdownRetryBackoffMs = Clamp(n) },
            "The pause between these tries. Kafka's default is 5000."),
        Number("replica.lag.time.max.ms", Long(1), s => s.ReplicaLagTimeMaxMs,
            (s, n) => s with { ReplicaLagTimeMaxMs = Clamp(n) },
            "How long a follower may lag before it leaves the ISR. Kafka's default is 30000."),
        Number("replica.fetch.wait.max.ms", Int(0), s => s.ReplicaFetchWaitMaxMs,
            (s, n) => s with { ReplicaFetchWaitMaxMs = Clamp(n) }, "How long a follower's fetch waits for records."),
        Number("replica.fetch.max.bytes", Int(0), s => s.ReplicaFetchMaxBytes,
            (s, n) => s with { ReplicaFetchMaxBytes = (int)n },
            "How much a follower fetches of one partition at once. If unset, up to 8 MiB to catch up."),
        Number("replica.fetch.response.max.bytes", Int(0), s => s.ReplicaFetchResponseMaxBytes,
            (s, n) => s with { ReplicaFetchResponseMaxBytes = (int)n }, "The same for all partitions together."),
        Number("replica.high.watermark.checkpoint.interval.ms", Long(1), s => s.HighWatermarkCheckpointIntervalMs,
            (s, n) => s with { HighWatermarkCheckpointIntervalMs = Clamp(n) },
            "How often the high watermarks are written to the disk."),
    ];

    private static BrokerKey[] Logs() =>
    [
        Joint("log.dir", null, "Applies if `log.dirs` is missing.") with { StandsInFor = "log.dirs" },
        Joint("log.dirs", s => string.Join(',', s.LogDirs),
            "The folders over which the partitions are spread. Required."),
        StandIn("log.roll.hours", "log.roll.ms", Long(1, long.MaxValue / Hour), "168",
            (s, n) => s with { LogRollMs = n * Hour }),
        StandIn("log.roll.jitter.hours", "log.roll.jitter.ms", Int(0), "0",
            (s, n) => s with { LogRollJitterMs = n * Hour }),
        StandIn("log.retention.hours", "log.retention.ms", Long(max: long.MaxValue / Hour), "168",
            (s, n) => s with { LogRetentionMs = n < 0 ? -1 : n * Hour }),
        StandIn("log.retention.minutes", "log.retention.ms", Long(max: long.MaxValue / Minute), null,
            (s, n) => s with { LogRetentionMs = n < 0 ? -1 : n * Minute }),
        StandIn("log.flush.scheduler.interval.ms", "log.flush.interval.ms", Long(0), Spell(long.MaxValue),
            (s, n) => s with { LogFlushIntervalMs = n }),
        OfTopics("cleanup.policy", (s, v) => s with { LogCleanupPolicy = v }),
        OfTopics("compression.type", (s, v) => s with { CompressionType = v }),
        OfTopics("compression.gzip.level", (s, v) => s with { CompressionGzipLevel = (int)Parse(v) }),
        OfTopics("compression.lz4.level", (s, v) => s with { CompressionLz4Level = (int)Parse(v) }),
        OfTopics("compression.zstd.level", (s, v) => s with { CompressionZstdLevel = (int)Parse(v) }),
        OfTopics("delete.retention.ms", (s, v) => s with { LogCleanerDeleteRetentionMs = Parse(v) }),
        OfTopics("file.delete.delay.ms", (s, v) => s with { LogSegmentDeleteDelayMs = Parse(v) }),
        OfTopics("flush.messages", (s, v) => s with { LogFlushIntervalMessages = Parse(v) }, Long(1)),
        OfTopics("flush.ms", (s, v) => s with { LogFlushIntervalMs = Parse(v) }),
        OfTopics("index.interval.bytes", (s, v) => s with { LogIndexIntervalBytes = (int)Parse(v) }),
        OfTopics("max.compaction.lag.ms", (s, v) => s with { LogCleanerMaxCompactionLagMs = Parse(v) }),
        OfTopics("max.message.bytes", (s, v) => s with { MessageMaxBytes = (int)Parse(v) }),
        OfTopics("message.downconversion.enable", (s, v) => s with { LogMessageDownConversion = v == "true" }),
        OfTopics("message.timestamp.after.max.ms", (s, v) => s with { LogMessageTimestampAfterMaxMs = Parse(v) }),
        OfTopics("message.timestamp.before.max.ms", (s, v) => s with { LogMessageTimestampBeforeMaxMs = Parse(v) }),
        OfTopics("message.timestamp.difference.max.ms",
            (s, v) => s with { LogMessageTimestampDifferenceMaxMs = Parse(v) }),
        OfTopics("message.timestamp.type", (s, v) => s with { LogMessageTimestampType = v }),
        OfTopics("min.cleanable.dirty.ratio",
            (s, v) => s with { LogCleanerMinCleanableRatio = double.Parse(v, CultureInfo.InvariantCulture) }),
        OfTopics("min.compaction.lag.ms", (s, v) => s with { LogCleanerMinCompactionLagMs = Parse(v) }),
        OfTopics("preallocate", (s, v) => s with { LogPreallocate = v == "true" }),
        OfTopics("retention.bytes", (s, v) => s with { LogRetentionBytes = Math.Max(Parse(v), -1) }),
        OfTopics("retention.ms", (s, v) => s with { LogRetentionMs = Math.Max(Parse(v), -1) }, Long()),
        OfTopics("segment.bytes", (s, v) => s with { LogSegmentBytes = (int)Parse(v) }),
        OfTopics("segment.index.bytes", (s, v) => s with { LogIndexSizeMaxBytes = (int)Parse(v) }),
        OfTopics("segment.jitter.ms", (s, v) => s with { LogRollJitterMs = Parse(v) }),
        OfTopics("segment.ms", (s, v) => s with { LogRollMs = Parse(v) }),
        Number("log.retention.check.interval.ms", Long(1), s => s.LogRetentionCheckIntervalMs,
            (s, n) => s with { LogRetentionCheckIntervalMs = n }, "How often the broker looks for segments to delete."),
        Switch("log.cleaner.enable", s => s.LogCleanerEnable, (s, on) => s with { LogCleanerEnable = on },
            "Whether the broker compacts logs at all."),
        Number("log.cleaner.backoff.ms", Long(0), s => s.LogCleanerBackoffMs,
            (s, n) => s with { LogCleanerBackoffMs = Math.Max(n, 1) },
            "How often the broker looks for logs to compact.") with { IsDynamic = true },
        Number("log.cleaner.dedupe.buffer.size", Long(), s => s.LogCleanerDedupeBufferSize,
            (s, n) => s with { LogCleanerDedupeBufferSize = Math.Max(n, 1 << 20) },
            "The memory for a compaction's keys, at 24 bytes each. The broker takes at least 1 MiB, and at most a "
            + "quarter of its heap. More keys take more passes.") with { IsDynamic = true },
    ];

    private static BrokerKey[] Groups() =>
    [
        Number("group.min.session.timeout.ms", Int(0), s => s.GroupMinSessionTimeoutMs,
            (s, n) => s with { GroupMinSessionTimeoutMs = Clamp(n) },
            "The shortest session that a member may ask for."),
        Number("group.max.session.timeout.ms", Int(1), s => s.GroupMaxSessionTimeoutMs,
            (s, n) => s with { GroupMaxSessionTimeoutMs = (int)n }, "The longest session that a member may ask for."),
        Number("group.initial.rebalance.delay.ms", Int(0), s => s.GroupInitialRebalanceDelayMs,
            (s, n) => s with { GroupInitialRebalanceDelayMs = (int)n }, "How long a new group waits for more members."),
        Number("group.max.size", Int(1), s => s.GroupMaxSize, (s, n) => s with { GroupMaxSize = (int)n },
            "The most members of a classic group."),
        .. ConsumerSettings.Keys(),
        Number("offsets.topic.num.partitions", Int(1), s => s.OffsetsTopicNumPartitions,
            (s, n) => s with { OffsetsTopicNumPartitions = (int)n }, "The partitions of `__consumer_offsets`."),
        Number("offsets.topic.replication.factor", Int(1, short.MaxValue),
            s => s.OffsetsTopicReplicationFactor ?? SafeFactor,
            (s, n) => s with { OffsetsTopicReplicationFactor = (int)n },
            "The replicas of `__consumer_offsets`. If missing, fewer if the known brokers and "
            + "`default.replication.factor` are both fewer, "
            + "unless `min.insync.replicas` is above 1."),
        Number("offsets.topic.segment.bytes", Int(14), s => s.OffsetsTopicSegmentBytes,
            (s, n) => s with { OffsetsTopicSegmentBytes = (int)n }, "The `segment.bytes` of `__consumer_offsets`."),
        Number("offsets.retention.minutes", Long(1, long.MaxValue / Minute), s => s.OffsetsRetentionMs / Minute,
            (s, n) => s with { OffsetsRetentionMs = n * Minute },
            "How long a group without members keeps its offsets."),
        Number("offsets.retention.check.interval.ms", Long(1), s => s.OffsetsRetentionCheckIntervalMs,
            (s, n) => s with { OffsetsRetentionCheckIntervalMs = n }, "How often the broker looks for such offsets."),
        Number("offsets.commit.timeout.ms", Int(1), s => s.OffsetsCommitTimeoutMs,
            (s, n) => s with { OffsetsCommitTimeoutMs = (int)n }, "How long a commit waits for the replicas."),
        Number("offset.metadata.max.bytes", Int(0), s => s.OffsetMetadataMaxBytes,
            (s, n) => s with { OffsetMetadataMaxBytes = (int)n },
            "The size of the longest note on a committed offset."),
    ];

    private static BrokerKey[] Transactions() =>
    [
        Number("transaction.state.log.num.partitions", Int(1), s => s.TransactionLog.Partitions,
            (s, n) => s with { TransactionLogPartitions = (int)n },
            "The partitions of `__transaction_state`. If missing, those of `__consumer_offsets`."),
        Number("transaction.state.log.replication.factor", Int(1, short.MaxValue), s => s.TransactionLog.Replicas,
            (s, n) => s with { TransactionLogReplicationFactor = (int)n },
            "The replicas of `__transaction_state`. If missing, those of `__consumer_offsets`."),
        Number("transaction.state.log.min.isr", Int(1), s => s.TransactionLog.MinIsr,
            (s, n) => s with { TransactionLogMinIsr = (int)n },
            "The `min.insync.replicas` of `__transaction_state`. If missing, 1 with fewer than three replicas."),
        Number("transaction.state.log.segment.bytes", Int(14), s => s.TransactionLogSegmentBytes,
            (s, n) => s with { TransactionLogSegmentBytes = (int)n }, "The `segment.bytes` of `__transaction_state`."),
        Number("transaction.max.timeout.ms", Int(1), s => s.TransactionMaxTimeoutMs,
            (s, n) => s with { TransactionMaxTimeoutMs = (int)n }, "The longest timeout that a producer may ask for."),
        Number("transaction.abort.timed.out.transaction.cleanup.interval.ms", Int(1),
            s => s.TransactionTimeoutCheckIntervalMs, (s, n) => s with { TransactionTimeoutCheckIntervalMs = (int)n },
            "How often the broker aborts transactions that have been open too long, or that hang."),
        Number("transactional.id.expiration.ms", Int(1), s => s.TransactionalIdExpirationMs,
            (s, n) => s with { TransactionalIdExpirationMs = n }, "How long an unused transactional id is kept."),
        Number("transaction.remove.expired.transaction.cleanup.interval.ms", Int(1),
            s => s.TransactionalIdExpirationCheckIntervalMs,
            (s, n) => s with { TransactionalIdExpirationCheckIntervalMs = (int)n },
            "How often the broker looks for such ids."),
        Switch("transaction.partition.verification.enable", s => s.TransactionPartitionVerificationEnable,
            (s, on) => s with { TransactionPartitionVerificationEnable = on },
            "Whether a leader asks the coordinator before a transaction's first batch.") with { IsDynamic = true },
    ];

    public static BrokerKey Number(string name, SettingForm form, Func<BrokerSettings, long> of,
        Func<BrokerSettings, long, BrokerSettings> with, string meaning) =>
        new(Setting.Obeyed(name, null, meaning) with { Form = form }, s => Spell(of(s)), (s, v) => with(s, Parse(v)));

    private static BrokerKey Rate(string name, Func<BrokerSettings, long> of,
        Func<BrokerSettings, long, BrokerSettings> with, string which) =>
        Number(name, Long(0), of, with, $"The most bytes a second {which}.") with { IsDynamic = true };

    private static BrokerKey Switch(string name, Func<BrokerSettings, bool> of,
        Func<BrokerSettings, bool, BrokerSettings> with, string meaning) =>
        new(Setting.Obeyed(name, null, meaning) with { Form = Flag }, s => Spell(of(s)),
            (s, v) => with(s, v == "true"));

    private static BrokerKey StandIn(string name, string main, SettingForm form, string? otherwise,
        Func<BrokerSettings, long, BrokerSettings> with)
    {
        var row = Setting.Obeyed(name, otherwise, $"Applies if `{main}` is missing.") with { Form = form };
        return new(row, null, (s, v) => with(s, Parse(v))) { StandsInFor = main };
    }

    /// <summary>A key that is read together with others.</summary>
    private static BrokerKey Joint(
        string name, Func<BrokerSettings, string?>? of, string meaning, string? otherwise = null) =>
        new(Setting.Obeyed(name, otherwise, meaning), of, null);

    /// <summary>The key that gives a topic setting its default.</summary>
    private static BrokerKey OfTopics(
        string name, Func<BrokerSettings, string, BrokerSettings> with, SettingForm? form = null)
    {
        var topic = KnownTopicSetting.All.First(setting => setting.Name == name);
        form ??= topic.Row.Form!;
        var row = Setting.Obeyed(topic.BrokerName, null, $"The default of `{name}`.")
            with
        { Form = form, MayBeEmpty = form.Read("") is not null };
        return new(row, s => topic.Of(TopicSettings.Of(s)), with) { IsDynamic = true };
    }

    /// <summary>Every Metadata response contains the name, so one that doesn't fit would harm all clients.</summary>
    private static SettingForm Name() =>
        new($"a name of at most {MaxNameLength} characters", value => value.Length <= MaxNameLength ? value : null);

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    /// <summary>Kafka allows times of 0 and of 64 bits where timers need a positive number of 32.</summary>
    private static int Clamp(long ms) => (int)Math.Clamp(ms, 1, int.MaxValue);
}
