using System.Text.RegularExpressions;
using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Commands;

public sealed partial class LocalCluster
{
    /// <summary>The keys that give each server its own id, addresses and folders.</summary>
    private static readonly string[] OwnKeys =
    [
        "broker.id", "node.id", "listeners", "advertised.listeners", "log.dir", "log.dirs", "zookeeper.connect",
        "dataDir", "dataLogDir", "clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress",
        "server.1", "server.2", "server.3", "admin.serverPort",
    ];

    private static readonly string[] ShortTimeouts =
        ["initLimit=67", "syncLimit=7", "zookeeper.session.timeout.ms=1000", "zookeeper.session.timeout.ms=3000"];

    private readonly bool _isPatient;

    /// <summary>A broker gives each ensemble server a third of this time to connect, and a process's first TLS
    /// handshake is slow.</summary>
    private int BrokerSessionMs => _isPatient ? 18_000 : Secrets is null ? 1000 : 3000;

    private string ClientPortKey => Secrets is null ? "clientPort" : "secureClientPort";

    private static SettingTable KeysOf(ClusterProcess process) =>
        process.Kind == ServerKind.Broker ? BrokerKeys.Table : ZooKeeperKeys.Table;

    private void Override(string assignment)
    {
        if (assignment.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } key, _])
            throw new UserError("--override must be followed by one argument of the form key=value");
        if (OwnKeys.Contains(key))
            throw new UserError($"--override {key}: this key differs from server to server, or follows from --dir, "
                + "--ports and --ensemble-ports. Use these options, or edit a server's file in the folder");
        var knowing = _processes.Where(process => KeysOf(process).Find(key) is not null).ToList();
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
            var myId = Path.Combine(process.DataFolders[0], "myid");
            if (process.Kind == ServerKind.Ensemble && !File.Exists(myId)) File.WriteAllText(myId, $"{process.Id}\n");
            var lines = process.Kind == ServerKind.Ensemble ? EnsembleLines(process) : BrokerLines(process);
            EditableFile.Write(
                process.Configuration, [.. lines, $"admin.serverPort={process.AdminPort}"], WasOurs, isSecret: false);
            RefuseOtherPort(process);
        }
    }

    private string[] EnsembleLines(ClusterProcess server) =>
    [
        "tickTime=150", $"initLimit={(_isPatient ? 400 : 67)}", $"syncLimit={(_isPatient ? 67 : 7)}",
        "maxClientCnxns=0", "maxSessionTimeout=40000", PropertiesSyntax.Line("dataDir", server.DataFolders[0]),
        $"{ClientPortKey}={server.Port}", $"{ClientPortKey}Address=127.0.0.1", "4lw.commands.whitelist=*",
        .. Secrets?.EnsembleLines ?? [],
        .. Ensemble.Select(member => $"server.{member.Id}=127.0.0.1:{member.Port + PeerPortOffset}"),
    ];

    private string[] BrokerLines(ClusterProcess broker) =>
    [
        $"broker.id={broker.Id}", $"listeners={(Secrets is null ? "PLAINTEXT" : "SASL_SSL")}://{broker.Address}",
        PropertiesSyntax.Line("log.dirs", string.Join(',', broker.DataFolders)),
        $"zookeeper.connect={EnsembleAddresses}",
        // The connection timeout is long, because nothing restarts a broker that gives up on the ensemble.
        "zookeeper.connection.timeout.ms=600000", $"zookeeper.session.timeout.ms={BrokerSessionMs}",
        "default.replication.factor=3", "min.insync.replicas=2", "group.initial.rebalance.delay.ms=0",
        .. Secrets is null ? [] : Secrets.BrokerLines.Prepend("security.inter.broker.protocol=SASL_SSL"),
    ];

    /// <summary>Recognizes the lines that depend on the options by their form: one address for each server, or one
    /// folder of the cluster's.</summary>
    private static bool WasOurs(string line) => ShortTimeouts.Contains(line.TrimEnd()) || ClusterSecrets.NamesFile(line)
        || OursByForm().IsMatch(line);

    [GeneratedRegex(@"^(listeners=\w+://127\.0\.0\.1:\d+|\w+PortAddress=127\.0\.0\.1"
        + @"|(zookeeper\.connect|server\.\d)=(,?127\.0\.0\.1:\d+)+|[\w.]+Port=\d+"
        + @"|(log\.dirs|dataDir)=[^,]+-\d[\\/]+data)\r?$")]
    private static partial Regex OursByForm();

    /// <summary>Otherwise the cluster would wait for a server at an address where none listens.</summary>
    private void RefuseOtherPort(ClusterProcess process)
    {
        var file = Properties.ReadFile(process.Configuration);
        var key = process.Kind == ServerKind.Broker ? "listeners" : ClientPortKey;
        if (!file.List(key, "").Any(address => address.Split(':')[^1] == $"{process.Port}"))
            throw new UserError($"{file.PlaceOf(key)} lacks the port {process.Port}, at which the cluster looks for "
                + $"{process.Name}: correct the line, or choose other ports with {PortOptionOf(process)}");
    }
}
