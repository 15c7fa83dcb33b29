using Reference.Hosting;
using static Reference.Hosting.Setting;

namespace Reference.Ensemble.Settings;

/// <summary>Every key of ZooKeeper 3.9's <c>zoo.cfg</c>, and what an ensemble server does about it.</summary>
/// <remarks>ZooKeeper turns each key that it doesn't know into the system property <c>zookeeper.KEY</c>, so those
/// properties are keys too.</remarks>
internal static class ZooKeeperKeys
{
    public static readonly SettingTable Table =
        new([.. ObeyedKeys(), .. SecurityKeys.All(), .. Protections(), .. MeaninglessKeys()]);

    private static Setting[] ObeyedKeys() =>
    [
        Obeyed("dataDir", null, "The folder for snapshots and epochs, and for the log if there is no `dataLogDir`."),
        Obeyed("dataLogDir", null, "The folder for the transaction log. A log in `dataDir` moves there at the start."),
        Obeyed("clientPort", null, "The port for clients. 0 means any free port."),
        Obeyed("clientPortAddress", "127.0.0.1", "The host name or address for clients. ZooKeeper's default is all."),
        Obeyed("server.*", null, "A member, as `host:port[:electionPort][:role][;[host:]clientPort]`. The first port "
            + "serves for elections too. The role is `participant` or `observer`."),
        Obeyed("peerType", null, "This server's role. If its `server.N` line differs, that decides, with a warning."),
        Obeyed("version", "0", "The version of the members that `/zookeeper/config` shows."),
        Obeyed("dynamicConfigFile", null, "A file with the `server.N` lines. A change of members writes a new one."),
        Obeyed("reconfigEnabled", "false", "Lets servers join, and clients [change the members](../run/members.md)."),
        Obeyed("quorumListenOnAllIPs", "false", "Opens the port for other servers on all addresses, and not only on "
            + "that of the server's own line."),
        Obeyed("standaloneEnabled", "true", "Whether a single server is `standalone`, or a `leader` that can grow."),
        Obeyed("tickTime", $"{ZooCfg.DefaultTickMs}", "The length of a tick, in milliseconds."),
        Obeyed("initLimit", "10",
            "The ticks that a follower has to find its leader, and to synchronize once no more data arrives."),
        Obeyed("syncLimit", "5", "The ticks of silence after which a leader and a follower give each other up."),
        Obeyed("finalizeWait", "-1", "How long a candidate waits for a better one, in milliseconds, up to half of "
            + "`initLimit`. -1 means 200, or a tick if that is less. In ZooKeeper it is a constant."),
        Obeyed("minSessionTimeout", "-1", "The shortest session timeout, in milliseconds. -1 means 2 ticks."),
        Obeyed("maxSessionTimeout", "-1", "The longest session timeout, in milliseconds. -1 means 20 ticks."),
        Obeyed("snapCount", "100000", "The transactions after which the server writes a snapshot, at the latest. "
            + "The default grows in proportion to a snapshot above 64 MiB."),
        Obeyed("autopurge.snapRetainCount", "3", "The snapshots that the server keeps, at least 3."),
        Obeyed("maxClientCnxns", "60", "The connections that one client address may have. 0 means no limit."),
        Obeyed("maxCnxns", "0", "The connections that all clients together may have. 0 means no limit."),
        Obeyed("nio.sessionlessCnxnTimeout", "10000", "The milliseconds that a new client has to ask for a session."),
        Obeyed("jute.maxbuffer", "1048575", "The largest request, in bytes."),
        Obeyed("queuedMaxBytes", $"{ClientMemory.DefaultLimit}", "The memory for the requests and responses of all "
            + "clients, in bytes. The default is capped at a quarter of the memory. ZooKeeper has no such key."),
        Obeyed("4lw.commands.whitelist", null, "The four-letter commands besides `srvr`, or `*` for all.")
            with { MayBeEmpty = true },
        Obeyed("DigestAuthenticationProvider.superDigest", null, "The `user:hash` that has every permission."),
        Obeyed("skipACL", "no", "`yes` gives every client every permission."),
        Obeyed("extendedTypesEnabled", "false", "Lets clients create znodes with a time to live."),
        Obeyed("znode.container.checkIntervalMs", "60000", "How often the leader deletes emptied containers, and "
            + "znodes whose time to live is over."),
        Obeyed("znode.container.maxPerMinute", "10000", "The most of those that it deletes in a minute."),
        Obeyed("znode.container.maxNeverUsedIntervalMs", "0", "The age at which a container that has never had a "
            + "child is deleted. 0 means never."),
        Obeyed("enforceQuota", "false", "Refuses writes that exceed a hard quota. Quotas are counted either way."),
        Obeyed("readonlymode.enabled", "false", "Lets a server without a leader serve reads to clients that allow it, "
            + "and answer `isro`."),
        Obeyed("admin.enableServer", "true", "Whether the server has an admin port."),
        Obeyed("admin.serverAddress", "127.0.0.1", "The host name or address of the admin port."),
        Obeyed("admin.serverPort", "0", "The admin port. 0 means any free port."),
    ];

    private static IEnumerable<Setting> Protections() =>
    [
        .. Asking("SASL between servers", IsTrue,
            "quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl")
            .Select(row => row with { Advice = "Use sslQuorum=true instead, with a certificate for each server" }),
        Protection("ensembleAuthName", "a check that clients mean this ensemble", IsSet),
        Protection("DigestAuthenticationProvider.digestAlg", "a password hash other than SHA-1",
            value => value.ToUpperInvariant() is not ("SHA1" or "SHA-1" or "SHA")),
        Protection("audit.enable", "an audit log", IsTrue),
        .. Asking("quorums by groups and weights", IsSet, "group.* weight.*"),
    ];

    private static IEnumerable<Setting> MeaninglessKeys() =>
    [
        .. Because("they are for Java's client", "client.secure fips-mode sasl.* clientCnxnSocket"),
        .. Because("there is no Kerberos",
            "kerberos.* requireKerberosConfig security.auth_to_local kinit jaasLoginRenew"),
        .. Because("servers recognise each other by certificates", "quorum.auth.*"),
        .. Because("an ACL entry admits only the user that it names", "letAnySaslUserDoX"),
        .. Because("old snapshots are deleted after each new one", "autopurge.purgeInterval"),
        .. Because("every write is synced", "forceSync"),
        .. Because("the server sizes and formats its files itself", """
            preAllocSize snapSizeLimitInKb txnLogSizeLimitInKb snapshotSizeFactor snapshot.compression.method
            snapshot.trust.empty serializeLastProcessedZxid.enabled closeSessionTxn.enabled digest.enabled
            """),
        .. Because("the server creates its folders, and an empty one has no vote", "datadir.autocreate db.autocreate"),
        .. Because("writes are batched by load", "flushDelay maxBatchSize maxWriteQueuePollTime"),
        .. Because("queuedMaxBytes and a limit for each connection bound the load", """
            globalOutstandingLimit largeRequestMaxBytes largeRequestThreshold connection_throttle_* request_throttle_*
            request_throttler.shutdownTimeout request_stale_connection_check request_stale_latency_check
            throttled_op_wait_time clientPortListenBacklog
            """),
        .. Because("a quorum is always a majority", "oraclePath"),
        .. Because("an observer joins the leader itself, and keeps a log, like any follower",
            "observerMasterPort observerMaster.sizeLimit observer.* syncEnabled"),
        .. Because("a server uses the first address of a line", "multiAddress.*"),
        .. Because("only the sessions of a read-only server are local",
            "localSessionsEnabled localSessionsUpgradingEnabled"),
        .. Because("the import reads the TTLs of ZooKeeper 3.5.3 by itself", "emulate353TTLNodes"),
        .. Because("the leader always serves clients", "leaderServes"),
        .. Because("keepalive is always on", "tcpKeepAlive clientTcpKeepAlive"),
        .. Because("elections and links are timed by tickTime, initLimit and syncLimit", """
            electionAlg electionPortBindRetry cnxTimeout quorumCnxnTimeoutMs connectToLearnerMasterLimit
            leaderConnectDelayDuringRetryMs fastleader.minNotificationInterval fastleader.maxNotificationInterval
            """),
        .. Because("a follower that is over 1,000 transactions behind a snapshot gets the snapshot",
            "commitLogCount forceSnapshotSync"),
        .. Because("the admin port has the metrics, at /metrics", """
            metricsProvider.* fsync.warningthresholdms pathStats.* messageTracker.* jmx.log4j.* audit.impl.class
            """),
        .. Because("the admin port has its own pages, and none of ZooKeeper's commands", """
            admin.commandURL admin.idleTimeout admin.httpVersion admin.rateLimiterIntervalInMS admin.snapshot.enabled
            admin.restore.enabled IPAuthenticationProvider.usexforwardedfor
            """),
        .. Because("they tune the Java server's threads and caches", """
            serverCnxnFactory nio.* netty.* commitProcessor.* leader.* learner.* quorum.cnxn.threads.size jvm.pause.*
            follower.skipLearnerRequestToNextProcessor forward_learner_requests_to_commit_processor_disabled
            maxResponseCacheSize maxGetChildrenResponseCacheSize watchManagerName watcherCleanThreadsNum
            watcherCleanThreshold watcherCleanIntervalInSeconds maxInProcessingDeadWatchers bitHashCacheSize
            enableEagerACLCheck intBufferStartingSizeBytes jute.maxbuffer.extrasize testingonly.initialZxid
            """),
    ];

    private static IEnumerable<Setting> Asking(string protection, Func<string, bool> asks, string names) =>
        Split(names).Select(name => Protection(name, protection, asks));

    private static IEnumerable<Setting> Because(string why, string names) =>
        Split(names).Select(name => Meaningless(name, why));

    private static string[] Split(string names) => names.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
}
