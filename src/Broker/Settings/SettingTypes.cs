using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>Gives each setting the type that it has in Kafka, as DescribeConfigs reports it.</summary>
/// <remarks>The allowed values of a setting show whether it is a flag, a number or a text. The lists name the keys for
/// which Kafka is more precise.</remarks>
internal static class SettingTypes
{
    public const sbyte Unknown = 0, Double = 6, List = 7;

    private const sbyte Boolean = 1, Text = 2, Int = 3, Short = 4, Long = 5, Class = 8, Password = 9;

    private static readonly HashSet<string> Longs =
    [
        "connections.max.idle.ms", "connections.max.reauth.ms", "controlled.shutdown.retry.backoff.ms",
        "delegation.token.expiry.check.interval.ms", "delegation.token.expiry.time.ms",
        "delegation.token.max.lifetime.ms", "delete.retention.ms", "file.delete.delay.ms", "flush.messages", "flush.ms",
        "follower.replication.throttled.rate", "leader.imbalance.check.interval.seconds",
        "leader.replication.throttled.rate", "local.retention.bytes", "local.retention.ms", "log.cleaner.backoff.ms",
        "log.cleaner.dedupe.buffer.size", "log.dir.failure.timeout.ms", "log.flush.scheduler.interval.ms",
        "log.initial.task.delay.ms", "log.retention.check.interval.ms", "max.compaction.lag.ms",
        "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.difference.max.ms",
        "metadata.log.max.record.bytes.between.snapshots", "metadata.log.max.snapshot.interval.ms",
        "metadata.log.segment.ms", "metadata.max.retention.bytes", "metadata.max.retention.ms",
        "metrics.sample.window.ms", "min.compaction.lag.ms", "offsets.retention.check.interval.ms", "queued.max.bytes",
        "queued.max.request.bytes", "remote.list.offsets.request.timeout.ms",
        "remote.log.index.file.cache.total.size.bytes",
        "remote.log.manager.copy.max.bytes.per.second", "remote.log.manager.fetch.max.bytes.per.second",
        "remote.log.manager.task.interval.ms", "remote.log.manager.task.retry.backoff.max.ms",
        "remote.log.manager.task.retry.backoff.ms", "replica.alter.log.dirs.io.max.bytes.per.second",
        "replica.high.watermark.checkpoint.interval.ms", "replica.lag.time.max.ms", "retention.bytes", "retention.ms",
        "sasl.kerberos.min.time.before.relogin", "sasl.login.retry.backoff.max.ms", "sasl.login.retry.backoff.ms",
        "sasl.oauthbearer.jwks.endpoint.refresh.ms", "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", "segment.jitter.ms", "segment.ms",
        "server.max.startup.time.ms", "socket.connection.setup.timeout.max.ms", "socket.connection.setup.timeout.ms",
        "unclean.leader.election.interval.ms",
    ];

    private static readonly HashSet<string> Shorts =
    [
        "group.share.max.groups", "group.share.max.size", "offsets.commit.required.acks",
        "offsets.topic.replication.factor", "sasl.login.refresh.buffer.seconds",
        "sasl.login.refresh.min.period.seconds", "transaction.state.log.replication.factor",
    ];

    private static readonly HashSet<string> Lists =
    [
        "cleanup.policy", "controller.quorum.bootstrap.servers", "controller.quorum.voters", "cordoned.log.dirs",
        "follower.replication.throttled.replicas", "group.consumer.assignors", "group.coordinator.rebalance.protocols",
        "kafka.metrics.reporters", "leader.replication.throttled.replicas", "metric.reporters", "process.roles",
        "sasl.enabled.mechanisms", "sasl.kerberos.principal.to.local.rules", "sasl.oauthbearer.expected.audience",
        "ssl.cipher.suites", "ssl.enabled.protocols", "zookeeper.ssl.cipher.suites", "zookeeper.ssl.enabled.protocols",
    ];

    private static readonly HashSet<string> Classes =
    [
        "alter.config.policy.class.name", "client.quota.callback.class", "create.topic.policy.class.name",
        "principal.builder.class", "sasl.client.callback.handler.class", "sasl.login.callback.handler.class",
        "sasl.login.class", "sasl.server.callback.handler.class", "ssl.engine.factory.class",
    ];

    public static sbyte Of(string name, SettingForm? form)
    {
        // A default of topics has the type of the topics' setting.
        name = KnownTopicSetting.All.FirstOrDefault(setting => setting.BrokerName == name)?.Name ?? name;
        if (Longs.Contains(name)) return Long;
        if (Shorts.Contains(name)) return Short;
        if (Lists.Contains(name)) return List;
        if (Classes.Contains(name)) return Class;
        if (Secrets.IsSecret(name)) return Password;
        if (form is null || Allows("any text")) return Text;
        if (Allows("false")) return Boolean;
        if (Allows("5e-1")) return Double;
        return Allows("1") || Allows("1000000") ? Int : Text;

        bool Allows(string value) => form.Read(value) is not null;
    }
}
