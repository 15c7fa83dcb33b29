using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Deterministic.Machines;
using Reference.Deterministic.SpecialClients;
using Reference.Hosting;

namespace Reference.Deterministic.Runs;

/// <summary>
/// Generates the <c>server.properties</c> of simulated nodes with <c>process.roles</c>, and parses it with the
/// production code.
/// </summary>
internal sealed class NodeConfig(ClusterSimulation run)
{
    public const int Port = 9094;

    /// <summary>
    /// The cluster id. The earlier cluster whose disks an operator may mount by mistake has the same id, as happens
    /// with a fixed <c>CLUSTER_ID</c> in a compose file.
    /// </summary>
    public const string Cluster = "simulated";

    /// <summary>The SASL user name of all nodes in a secured run.</summary>
    public const string User = "node";

    private const int ClientId = 99, HurriedSilenceMs = 1200;

    /// <summary>Whether the brokers' config files list only the first controller, as a bootstrap server.</summary>
    private bool HasOneSeed =>
        run.Plan.Mix is { Nodes: RoleLayout.Apart } mix && (mix.HasOperator || run.Plan.Seed % 2 == 0);

    /// <summary>
    /// Converts the settings of a broker with <c>zookeeper.connect</c> into those of a node with <c>process.roles</c>.
    /// </summary>
    public BrokerSettings AddTo(BrokerSettings settings, ServerMachine server)
    {
        var (host, isController) = (server.Endpoint.Host, server.IsInEnsemble && !server.IsRetired);
        var roles = new[] { ("broker", $"PLAINTEXT://{host}:9092"), ("controller", $"CONTROLLER://{host}:{Port}") }
            [(server.IsBroker ? 0 : 1)..(isController ? 2 : 1)];
        var file = Read(settings.BrokerId, User,
            $"process.roles={string.Join(',', roles.Select(role => role.Item1))}",
            $"listeners={string.Join(',', roles.Select(role => role.Item2))}",
            !isController && HasOneSeed ? Seed : "controller.quorum.voters="
                + string.Join(',', server.Voters.Select(voter => $"{voter.Id}@{voter.Address}")),
            server.IsHurried ? $"controller.quorum.fetch.timeout.ms={HurriedSilenceMs}" : "");
        return settings with
        {
            Node = file.Node! with { MetadataDir = settings.LogDir, SnapCount = run.Plan.Mix!.SnapCount },
            OtherLogDirs = [.. server.LogDirs[1..].Select(folder => folder.Root)],
            ZooKeeperSessionTimeoutMs = (server.IsHurried ? settings : file).ZooKeeperSessionTimeoutMs,
            ZooKeeperSetAcl = false,
            EnsembleAccess = file.EnsembleAccess,
            Protocols = settings.Protocols.SetItems(file.Protocols),
            Logins = file.Logins with { Listeners = file.Logins.Listeners.AddRange(settings.Logins.Listeners) },
        };
    }

    /// <summary>
    /// Returns a network through which ZooKeeper clients can use the controller listener, by doing a broker's handshake
    /// first.
    /// </summary>
    public INetwork ForClients(INetwork plain, IClock clock, string user) => new ControllerPortNetwork(plain, () => new(
        Read(ClientId, user, "process.roles=broker", $"listeners=PLAINTEXT://{Network.HostOf(Plan.Clients)}:1", Seed),
        ControllerPort.AsBroker, Cluster, plain, clock, NullLogger.Instance));

    private string Seed => $"controller.quorum.bootstrap.servers={run.EnsembleServers[0].Address}";

    /// <summary>
    /// Builds and parses a node's config file. In a secured run, the file also lets the <see cref="RestrictedUser"/>
    /// log in to the controller listener, which has no authorizer.
    /// </summary>
    private BrokerSettings Read(int id, string user, params string[] lines)
    {
        string[] login =
        [
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
            "listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
                + $"required username=\"{user}\" password=\"{RestrictedUser.Password}\" "
                + $"user_{User}=\"{RestrictedUser.Password}\" "
                + $"user_{RestrictedUser.User}=\"{RestrictedUser.Password}\";",
        ];
        var file = Properties.Parse("server.properties",
            [$"node.id={id}", "controller.listener.names=CONTROLLER", .. lines, .. IsSecured ? login : []]);
        return file.Gather(() => BrokerFile.Read(file, logDir: "data"));
    }

    private bool IsSecured => run.Plan.Mix!.IsSecured;

    /// <summary>Does a broker's handshake on each connection to the controller listener.</summary>
    private sealed class ControllerPortNetwork(INetwork plain, Func<ControllerDialer> newDialer) : INetwork
    {
        private ControllerDialer Dialer => field ??= newDialer();

        public IListener Listen(IPEndPoint endpoint) => plain.Listen(endpoint);

        public Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            (port == Port ? Dialer : plain).ConnectAsync(host, port, cancellation);
    }
}
