using System.Text.RegularExpressions;
using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Commands;

public sealed partial class LocalCluster
{
    private const string AdminPortKey = "admin.serverPort";

    /// <summary>The keys that give each server its own id, addresses and folders.</summary>
    private static readonly string[] OwnKeys =
    [
        "broker.id", "node.id", "listeners", "advertised.listeners", "log.dir", "log.dirs", "zookeeper.connect",
        "process.roles",
        "dataDir", "dataLogDir", "clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress",
        AdminPortKey,
    ];

    private static readonly string[] ShortTimeouts =
        ["initLimit=67", "syncLimit=7", "zookeeper.session.timeout.ms=1000", "zookeeper.session.timeout.ms=3000"];

    private static readonly string[] BrokerDefaults =
        ["default.replication.factor=3", "group.initial.rebalance.delay.ms=0"];

    private readonly bool _isPatient;

    /// <summary>A broker gives each ensemble server a third of this time to connect, and a process's first TLS
    /// handshake is slow.</summary>
    private int BrokerSessionMs => _isPatient ? 18_000 : Secrets is null ? 1000 : 3000;

    private string Protocol => Secrets is null ? "PLAINTEXT" : "SASL_SSL";

    private string ClientPortKey => Secrets is null ? "clientPort" : "secureClientPort";

    private static SettingTable KeysOf(ClusterProcess process) =>
        process.ReadsZooCfg ? ZooKeeperKeys.Table : BrokerKeys.Table;

    internal void Override(string assignment)
    {
        if (assignment.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } key, _])
            throw new UserError("--override must be followed by one argument of the form key=value");
        if (OwnKeys.Contains(key) || key.StartsWith("server.", StringComparison.Ordinal))
            throw new UserError($"--override {key}: this key differs from server to server, or follows from --dir, "
                + "--ports and --ensemble-ports. Use these options, or edit a server's file in the folder");
        // The ensemble ignores whole families of keys, which include many a misspelt key of the brokers.
        var knowing = _processes.FindAll(process =>
            KeysOf(process).Find(key) is not (null or { IsPattern: true, Treatment: Treatment.Meaningless }));
        // It also refuses group.*, its family for quorums, under which the brokers' keys of consumer groups fall.
        if (knowing.FindAll(process => !KeysOf(process).Find(key)!.IsPattern) is [_, ..] naming) knowing = naming;
        var names = _processes.SelectMany(process => KeysOf(process).Rows).Select(row => row.Name);
        if (knowing is [])
            throw new UserError($"--override {Printable.Of(key)}: neither brokers nor ensemble servers know this key."
                + Misspelling.Hint(key, names));
        foreach (var process in knowing) process.Overrides = [.. process.Overrides, "--override", assignment];
    }

    private void WriteSettings()
    {
        foreach (var process in _processes)
        {
            Directory.CreateDirectory(process.DataFolders[0]);
            if (process.IsNode)
            {
                File.WriteAllLines(process.Configuration,
                    [.. NodeLines(process), $"{AdminPortKey}={process.AdminPort}"]);
                continue;
            }
            var myId = Path.Combine(process.DataFolders[0], "myid");
            if (process.Kind == ServerKind.Ensemble && !File.Exists(myId)) File.WriteAllText(myId, $"{process.Id}\n");
            var lines = process.Kind == ServerKind.Ensemble ? EnsembleLines(process) : BrokerLines(process);
            if (process.Launcher.Count > 0) lines = [.. lines, $"admin.serverAddress={process.Host}"];
            EditableFile.Write(process.Configuration,
                [.. lines, $"{AdminPortKey}={process.Port + AdminPortOffset}"],
                line => WasOurs(line.TrimEnd(), process), isSecret: false);
            TakeEdits(process, Properties.ReadFile(process.Configuration));
        }
    }

    private string[] EnsembleLines(ClusterProcess server) =>
    [
        "tickTime=150", $"initLimit={(_isPatient ? 400 : 67)}", $"syncLimit={(_isPatient ? 67 : 7)}",
        "maxClientCnxns=0", "maxSessionTimeout=40000", PropertiesSyntax.Line("dataDir", server.DataFolders[0]),
        $"{ClientPortKey}={server.Port}", $"{ClientPortKey}Address={server.Host}", "4lw.commands.whitelist=*",
        .. Secrets?.EnsembleLines ?? [],
        .. IsReconfigured(server) ? [] : Ensemble.Select(member => $"server.{member.Id}={PeerAddressOf(member)}"),
    ];

    internal string PeerAddressOf(ClusterProcess server) => $"{server.Host}:{PeerPortOf(server)}";

    private static bool IsReconfigured(ClusterProcess server) =>
        File.Exists(server.Configuration) && Properties.ReadFile(server.Configuration).Find(DynamicFile.Key) is { };

    private string[] BrokerLines(ClusterProcess broker) =>
    [
        $"broker.id={broker.Id}", $"listeners={Protocol}://{broker.Address}",
        PropertiesSyntax.Line("log.dirs", string.Join(',', broker.DataFolders)),
        $"zookeeper.connect={EnsembleAddresses}",
        // The connection timeout is long, because nothing restarts a broker that gives up on the ensemble.
        "zookeeper.connection.timeout.ms=600000", $"zookeeper.session.timeout.ms={BrokerSessionMs}",
        .. BrokerDefaults,
        .. Secrets is null ? [] : Secrets.BrokerLines.Prepend("security.inter.broker.protocol=SASL_SSL"),
    ];

    /// <summary>Recognizes the lines that depend on the options by their form: one address for each server, or one
    /// folder of the cluster's.</summary>
    private static bool WasOurs(string line, ClusterProcess process) =>
        line.Split('=') is [AdminPortKey, var text] && int.TryParse(text, out var port)
            ? Regex.IsMatch(File.ReadAllText(process.Configuration), $@"[=:]{port - AdminPortOffset}\b")
            : ShortTimeouts.Contains(line) || ClusterSecrets.NamesFile(line) || OursByForm().IsMatch(line);

    [GeneratedRegex(@"^(listeners=\w+://127\.0\.0\.1:\d+|(c|secureC)lientPort(=\d+|Address=127\.0\.0\.1)"
        + @"|(zookeeper\.connect|server\.[123])=(,?127\.0\.0\.1:\d+)+"
        + @"|(log\.dirs|dataDir)=[^,]+(broker|ensemble)-\d[\\/]+data)$")]
    private static partial Regex OursByForm();

    /// <summary>An edited line no longer follows the options. With other ports, the cluster would wait for a server
    /// where none listens, and a copy of its folder would run on the original's data.</summary>
    private void TakeEdits(ClusterProcess process, Properties file)
    {
        var isBroker = process.Kind == ServerKind.Broker;
        DemandOneOf(isBroker ? "listeners" : ClientPortKey, [process]);
        if (isBroker) DemandOneOf("zookeeper.connect", [.. Ensemble]);
        if (int.TryParse(file.Find(AdminPortKey), out var port) && port is > 0 and <= ushort.MaxValue)
            process.AdminPort = port;

        var (key, own) = (isBroker ? "log.dirs" : "dataDir", process.DataFolders[0]);
        var named = file.Folders(key);
        if (!named.Contains(own) && Directory.EnumerateDirectories(own).Any() && named.FirstOrDefault(folder =>
            folder.EndsWith(Path.Combine(process.Name, "data"), StringComparison.Ordinal)) is { } other)
            throw new UserError($"{file.PlaceOf(key)} names {other}, but {process.Name} has data in {own}: correct "
                + "the line, or remove that data");

        void DemandOneOf(string key, ClusterProcess[] servers)
        {
            var ports = file.List(key, "").Select(address => address.Split(':')[^1].Split('/')[0]);
            if (!ports.Intersect(servers.Select(server => $"{server.Port}")).Any())
                throw new UserError($"{file.PlaceOf(key)} lacks the port {servers[0].Port} of {servers[0].Name}: "
                    + $"correct the line, or choose other ports with {PortOptionOf(servers[0])}");
        }
    }
}
