using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Testing;

/// <summary>Makes each server's settings from the cluster's choices and the test's. A server only warns about a key
/// without effect, but nobody reads the log of a test that passes, so here such a key is an error.</summary>
internal static class ServerSettings
{
    public const string PeerListener = "REPLICATION";

    private const int MaxDefaultReplicas = 3, SessionMs = 6000, ControllerIds = 1000;

    private static readonly string[] ChosenByCluster =
    [
        "broker.id", "node.id", "broker.id.generation.enable", "listeners", "advertised.listeners", "log.dir",
        "log.dirs", "listener.security.protocol.map", "inter.broker.listener.name", "control.plane.listener.name",
        "zookeeper.connect", "process.roles", "dataDir", "dataLogDir", "clientPort", "clientPortAddress", "server.*",
        "dynamicConfigFile", "quorumListenOnAllIPs", "admin.enableServer", "admin.serverAddress", "admin.serverPort",
        "secureClientPort", "secureClientPortAddress", "security.inter.broker.protocol", "admin.forceHttps",
        "admin.portUnification", "admin.needClientAuth",
    ];

    private static readonly string[] ChosenForNodes =
        [NodeKeys.ListenerNames, NodeKeys.Voters, NodeKeys.BootstrapServers, NodeKeys.MetadataDir];

    public static BrokerSettings Of(
        BrokerNode broker, List<TestServer> ensemble, TestClusterOptions options, ClusterSecrets? secrets)
    {
        var (replicas, protocol) = (Math.Min(options.Brokers, MaxDefaultReplicas), ProtocolWith(secrets));
        var listeners = $"{PeerListener}://{broker.PeerPort},{protocol}://{broker.ClientPort}";
        string[] link = options.Layout != ClusterLayout.ZooKeeper ? NodeLines(broker, ensemble, options, secrets) :
        [
            $"broker.id={broker.Id}",
            $"zookeeper.connect={string.Join(',', ensemble.OfType<EnsembleNode>().Select(one => one.UndisturbedPort))}",
            $"zookeeper.session.timeout.ms={SessionMs}", MapOf(protocol),
        ];
        string[] lines =
        [
            .. link, $"listeners={listeners}{(broker.ControllerPort is { } own ? $",CONTROLLER://{own}" : "")}",
            $"advertised.listeners={listeners}", $"inter.broker.listener.name={PeerListener}",
            $"default.replication.factor={replicas}", $"offsets.topic.replication.factor={replicas}",
            "offsets.topic.num.partitions=3", "group.initial.rebalance.delay.ms=0", "log.cleaner.backoff.ms=500",
            "log.dirs=test-cluster", "admin.enableServer=false", .. secrets?.BrokerLines ?? [],
        ];
        return Read(nameof(options.BrokerSettings), lines, options.BrokerSettings, BrokerKeys.Table,
            BrokerSettings.From);
    }

    /// <summary>Of the test's settings, a controller gets its own timeouts and the authorizer's keys.</summary>
    public static BrokerSettings Of(
        ControllerOnlyNode controller, List<TestServer> all, TestClusterOptions options, ClusterSecrets? secrets)
    {
        string[] lines =
        [
            .. NodeLines(controller, all, options, secrets), $"listeners=CONTROLLER://{controller.ClientPort}",
            "log.dirs=test-cluster", .. secrets?.BrokerLines ?? [],
        ];
        var given =
            options.BrokerSettings.Where(one => one.Key.Split('.')[0] is "controller" or "authorizer" or "super");
        return Read(nameof(options.BrokerSettings), lines, given.ToDictionary(), BrokerKeys.Table, BrokerSettings.From);
    }

    public static EnsembleSettings Of(
        EnsembleNode server, List<TestServer> all, TestClusterOptions options, ClusterSecrets? secrets)
    {
        var port = secrets is null ? "clientPort" : "secureClientPort";
        string[] lines =
        [
            "dataDir=test-cluster", $"{port}Address=127.0.0.1", $"{port}={server.ClientPort.Endpoint.Port}",
            // The servers don't use the port for elections, but the line must name one.
            .. all.Select(other => $"server.{other.Id}={other.PeerPort}:{other.Id}"),
            "tickTime=500", "initLimit=40", "maxSessionTimeout=60000", "maxClientCnxns=0", "4lw.commands.whitelist=*",
            "admin.enableServer=false", .. secrets?.EnsembleLines ?? [],
        ];
        return Read(nameof(options.EnsembleSettings), lines, options.EnsembleSettings, ZooKeeperKeys.Table,
            file => EnsembleSettings.From(file, server.Id));
    }

    /// <summary>Says that a key is unknown, and lists those that exist.</summary>
    public static string Unknown(string key, IReadOnlyList<string> known) =>
        $"There is no setting {Properties.Shown(key)}. "
        + (SettingTable.Nearest(key, known) is (var nearest, true) ? $"Did you mean {nearest}? " : "")
        + $"The settings are: {string.Join(", ", known.Order(StringComparer.Ordinal))}.";

    private static string ProtocolWith(ClusterSecrets? secrets) => secrets is null ? "PLAINTEXT" : "SASL_SSL";

    private static string MapOf(string protocol) =>
        $"listener.security.protocol.map={PeerListener}:{protocol},{protocol}:{protocol}";

    private static string[] NodeLines(
        TestServer node, List<TestServer> controllers, TestClusterOptions options, ClusterSecrets? secrets)
    {
        ArgumentNullException.ThrowIfNull(options.BrokerSettings);
        if (options.BrokerSettings.Keys.FirstOrDefault(key =>
            ChosenForNodes.Contains(key) || key.StartsWith("zookeeper.", StringComparison.Ordinal)) is { } unused)
            throw new ArgumentException(
                $"Remove {Properties.Shown(unused)}: the cluster connects its nodes itself.", nameof(options));
        var roles =
            node is not BrokerNode ? "controller" : node.ControllerPort is null ? "broker" : "broker,controller";
        var voters = controllers.Select(one => $"{IdOf(one)}@{one.ControllerPort ?? one.ClientPort}");
        return
        [
            $"{NodeKeys.Roles}={roles}", $"node.id={IdOf(node)}", $"{NodeKeys.Voters}={string.Join(',', voters)}",
            $"{NodeKeys.ListenerNames}=CONTROLLER",
            $"{MapOf(ProtocolWith(secrets))},CONTROLLER:{ProtocolWith(secrets)}",
            $"broker.session.timeout.ms={SessionMs}", secrets is null ? "" : "sasl.mechanism.controller.protocol=PLAIN",
        ];

        static int IdOf(TestServer server) => server.Id + (server is BrokerNode ? 0 : ControllerIds);
    }

    private static T Read<T>(string option, string[] lines, IDictionary<string, string> given, SettingTable table,
        Func<Properties, T> read)
    {
        ArgumentNullException.ThrowIfNull(given, option);
        var file = Properties.Parse(option, lines);
        foreach (var (key, value) in given)
        {
            if (Objection(key, value, table) is { } objection) throw new ArgumentException(objection, option);
            file.Override($"{key}={value}");
        }
        try
        {
            return read(file);
        }
        catch (UserError e)
        {
            throw new ArgumentException(e.Message.Replace(" (--override)", "", StringComparison.Ordinal), option);
        }
    }

    private static string? Objection(string key, string? value, SettingTable table) => table.Find(key) switch
    {
        null => Unknown(key,
            [.. table.Rows.Where(r => r.Treatment == Treatment.Obeyed).Select(r => r.Name).Except(ChosenByCluster)]),
        var row when ChosenByCluster.Contains(row.Name) => $"Remove {Properties.Shown(key)}: the cluster chooses ids, "
            + "addresses and folders itself, and opens no admin ports. For ports, set BrokerPorts or EnsemblePorts.",
        { Treatment: Treatment.Meaningless } row => $"Remove {Properties.Shown(key)}, which has no effect: {row.Note}.",
        { MayBeEmpty: false } when string.IsNullOrWhiteSpace(value) => $"{Properties.Shown(key)} has no value.",
        _ => null,
    };
}
