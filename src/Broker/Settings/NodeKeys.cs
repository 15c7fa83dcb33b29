using System.Globalization;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Jaas;
using static Reference.Kernel.SettingForm;

namespace Reference.Broker.Settings;

/// <summary>The KRaft-style config keys. <see cref="ListenerReader"/> parses the controller listeners with all other
/// listeners.</summary>
internal static class NodeKeys
{
    public const string Roles = "process.roles", ListenerNames = "controller.listener.names";
    public const string Voters = "controller.quorum.voters", BootstrapServers = "controller.quorum.bootstrap.servers";
    public const string MetadataDir = "metadata.log.dir";

    private const string WithoutBroker = "brokers decide this, so set them there";

    private static readonly Setting Silence = Time("controller.quorum.fetch.timeout.ms", "2000",
        "After how long controllers go on without one that is silent.");

    private static readonly Setting Session = Time("broker.session.timeout.ms", "9000",
        "After how long a broker that doesn't reach the controllers counts as dead.");

    private static readonly Setting Start = Time("initial.broker.registration.timeout.ms", "60000",
        "How long a starting broker waits for the controllers.");

    public static readonly ImmutableArray<Setting> Rows =
    [
        Setting.Obeyed(Roles, "", "`broker`, `controller` or both, in a [file for KRaft](../run/kraft.md).")
            with { MayBeEmpty = true },
        Setting.Obeyed(ListenerNames, null, "The listeners of controllers. Nodes connect to the first."),
        Setting.Obeyed(Voters, "", "The controllers, as `1@host:port,…`."),
        Setting.Obeyed(BootstrapServers, "", "Controllers as `host:port,…`, if formatting names the voters."),
        Setting.Obeyed(MetadataDir, null, "The folder of a controller's data, by default the first of `log.dirs`."),
        Silence, Session, Start,
    ];

    /// <summary>The prefixes of the other keys that apply to a controller-only node.</summary>
    private static readonly string[] OfControllers =
    [
        "node.id", "broker.id", "log.dir", "listener", "advertised.listeners", "ssl.", "sasl.", "connection.", "admin.",
        "authorizer.", "super.users", "config.providers", JaasFile.Key,
    ];

    /// <summary>Returns null if the file has no <c>process.roles</c>.</summary>
    public static NodeSettings? Read(Properties p, BrokerSettings settings)
    {
        var (roles, names) = (p.List(Roles, ""), p.List(ListenerNames, ""));
        if (roles.Count == 0)
        {
            if (names.Count > 0) p.Report(ListenerNames, $"{ListenerNames} needs {Roles}: add that, or remove this");
            return null;
        }
        if (roles.Any(role => role is not ("broker" or "controller")) || roles.Distinct().Count() < roles.Count)
            p.Report(p.Invalid(Roles, p.Text(Roles, ""), "broker, controller or broker,controller"));
        if (names.Count == 0)
            p.Report(Roles, $"{Roles} needs {ListenerNames}, the controllers' listener, such as CONTROLLER");
        if (settings.BrokerId < 0) p.Report(Roles, $"{Roles} needs node.id, a number that no other node has");

        var node = new NodeSettings(roles.Contains("broker"), roles.Contains("controller"),
            [.. names.Select(name => name.ToUpperInvariant()).DefaultIfEmpty("CONTROLLER").Distinct()])
        {
            Voters = Voter.ParseAll(p.List(Voters, "")),
            BootstrapServers = [.. p.List(BootstrapServers, "").Select(Voter.AddressIn).OfType<(string, int)>()],
            ControllersKey = p.Find(Voters) is null ? BootstrapServers : Voters,
            MetadataDir = p.Folder(MetadataDir) ?? "",
            SilenceMs = TimeOf(p, Silence),
        };
        CheckControllers(p, node, settings.BrokerId);
        if (!node.IsBroker && p.Find("authorizer.class.name") is not null)
            p.Warn("authorizer.class.name", "this authorizer guards only the controller's listener. Brokers check all "
                + "requests of clients, so they need authorizer.class.name too");
        return node;
    }

    /// <summary>Derives a broker's ZooKeeper connection settings from the KRaft-style keys.</summary>
    public static BrokerSettings Link(Properties p, BrokerSettings settings, NodeSettings node) => settings with
    {
        Node = node,
        BrokerIdGenerationEnable = false,
        ZooKeeperConnect = node.Connect,
        ZooKeeperSessionTimeoutMs = TimeOf(p, Session),
        ZooKeeperConnectionTimeoutMs = TimeOf(p, Start),
        EnsembleAccess = EnsembleAccess.Anonymous,
    };

    /// <summary>Returns why a key has no effect with these roles, or null.</summary>
    public static string? WhyUnused(string key, NodeSettings? node)
    {
        if (Rows.Any(row => row.Name == key))
            return node is null && key != Roles ? $"they apply only with {Roles}"
                : node is { IsController: false } && (key == MetadataDir || key == Silence.Name)
                    ? "this node is no controller"
                : node is { IsBroker: false } && (key == Session.Name || key == Start.Name) ? WithoutBroker
                : null;
        if (node is null) return null;
        if (key.StartsWith("zookeeper.", StringComparison.Ordinal)
            || key is "broker.id.generation.enable" or "reserved.broker.max.id")
            return $"they apply only without {Roles}";
        return node.IsBroker || OfControllers.Any(start => key.StartsWith(start, StringComparison.Ordinal))
            ? null
            : WithoutBroker;
    }

    private static void CheckControllers(Properties p, NodeSettings node, int id)
    {
        if (p.Find(Voters) is { } voters && node.Voters.IsEmpty) p.Report(p.Invalid(Voters, voters, Voter.ListForm));
        else if (node.BootstrapServers.Length < p.List(BootstrapServers, "").Count)
            p.Report(p.Invalid(BootstrapServers, p.Text(BootstrapServers, ""), "a list such as host-1:9093"));
        else if (node.Controllers.IsEmpty)
            p.Report(Roles, $"{Roles} needs {Voters}, such as 1@localhost:9093, or {BootstrapServers}");
        else if (node is { IsBroker: true, IsController: false } && node.Voters.Any(voter => voter.Id == id))
            p.Report(Voters, $"{Voters} names node {id}, which is no controller: correct node.id or {Roles}");
    }

    private static Setting Time(string name, string otherwise, string meaning) =>
        Setting.Obeyed(name, otherwise, meaning) with { Form = Int(100) };

    private static int TimeOf(Properties p, Setting row) =>
        int.Parse(p.Find(row.Name, row.Form!) ?? row.Default!, CultureInfo.InvariantCulture);
}
