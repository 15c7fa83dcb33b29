using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Broker.Settings;

/// <summary>Reads the keys that describe a broker's listeners, and checks them against each other as Kafka
/// does.</summary>
internal sealed class ListenerReader(Properties p, BrokerFile.Objection objection)
{
    public const string DefaultMap = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";

    private const string Bound = "listeners", Told = "advertised.listeners", Map = "listener.security.protocol.map";
    private const string InterBroker = "inter.broker.listener.name", ControlPlane = "control.plane.listener.name";
    private const string ByProtocol = "security.inter.broker.protocol", Plain = "PLAINTEXT";
    private const int MaxNameLength = 255;

    private sealed record Address(string Name, string Host, int Port);

    public BrokerSettings Read(BrokerSettings settings)
    {
        var protocols = ReadProtocols();
        var bound = ReadAddresses(Bound, "PLAINTEXT://:9092");
        var told = p.Find(Told) is null ? bound : ReadAddresses(Told, "");
        if (settings.Node is { } roles) AddControllerProtocols(roles, protocols, bound ?? []);
        foreach (var listener in bound ?? []) CheckProtocol(listener.Name, protocols);
        if (bound is null || told is null) return settings;

        CheckPorts(bound);
        if (settings.Node is { } node)
        {
            settings = ReadController(settings, node, bound, told, protocols);
            (bound, told) = (bound.FindAll(IsBrokers), told.FindAll(IsBrokers));
            if (node.IsBroker && told.Count == 0)
                p.Report(Told, $"a broker needs a listener besides the controller's, in {Bound} and {Told}");
            if (!node.IsBroker || told.Count == 0) return settings;

            bool IsBrokers(Address address) => !node.ListenerNames.Contains(address.Name);
        }
        foreach (var stray in told.ExceptBy(bound.Select(b => b.Name), t => t.Name))
            p.Report(Told,
                $"{Told} names {stray.Name}, but {Bound} has only {Names(bound)}: add it there, or remove it");
        var interBroker = ReadName(InterBroker, ReadInterBrokerProtocol(), told);
        var controlPlane = ReadName(ControlPlane, null, told);
        if (controlPlane == interBroker)
            p.Report(ControlPlane, $"{ControlPlane} must differ from the listener between brokers, {interBroker}");
        if (p.Find(InterBroker) is not null && p.Find(ByProtocol) is not null)
            p.Report(InterBroker, $"only one of {InterBroker} and {ByProtocol} may be set");
        else if (p.Find(ByProtocol) is not null && protocols?.GetValueOrDefault(interBroker!) is { } has
            && has != interBroker)
            p.Report(ByProtocol, $"{ByProtocol} asks for {interBroker}, but {Map} gives that listener {has}");

        var all = bound.Select(b => new BrokerListener(b.Name, b.Host, b.Port,
            told.Find(t => t.Name == b.Name) is { } t ? (HostToTell(t), t.Port) : null)).ToList();
        if (all.Find(l => l.Name == interBroker) is not { Advertised: { } advertised } first) return settings;
        return settings with
        {
            InterBrokerListenerName = first.Name,
            Listener = (first.Host, first.Port),
            Advertised = advertised,
            OtherListeners = [.. all.Where(l => l != first)],
            ControlPlaneListenerName = controlPlane,
            Protocols = settings.Protocols.SetItems(ProtocolsOf(all.Select(l => l.Name), protocols)),
        };
    }

    private static ImmutableSortedDictionary<string, SecurityProtocol> ProtocolsOf(
        IEnumerable<string> names, Dictionary<string, string>? protocols) => names.ToImmutableSortedDictionary(
        name => name, name => SecurityProtocols.Parse(protocols?.GetValueOrDefault(name) ?? Plain)!.Value);

    /// <summary>As in Kafka, the controller's listener is plaintext by default only if nothing else is protected.
    /// </summary>
    private void AddControllerProtocols(NodeSettings node, Dictionary<string, string>? protocols, List<Address> bound)
    {
        var isPlain = p.Find(Map) is null && !bound.Exists(a => a.Name != Plain && protocols!.ContainsKey(a.Name));
        foreach (var name in node.ListenerNames.Where(name => protocols?.ContainsKey(name) == false))
        {
            if (!isPlain)
                p.Report(NodeKeys.ListenerNames, $"{Map} gives the controller's listener {name} no protocol: add one");
            protocols![name] = Plain;
        }
    }

    private BrokerSettings ReadController(BrokerSettings settings, NodeSettings node, List<Address> bound,
        List<Address> told, Dictionary<string, string>? protocols)
    {
        var own = bound.FindAll(address => node.ListenerNames.Contains(address.Name));
        if (node.IsController && !own.Exists(address => address.Name == node.ListenerNames[0]))
            p.Report(Bound, $"a controller needs its listener in {Bound}, such as {node.ListenerNames[0]}://:9093");
        else if (!node.IsController && own.Count > 0)
            p.Report(Bound, $"{Bound} has {Names(own)}, but this node is no controller: correct {NodeKeys.Roles}");
        else if (!node.IsBroker && own.Count < bound.Count)
            p.Report(Bound, $"{Bound} has {Names(bound.Except(own))}, but this node is no broker: correct "
                + NodeKeys.Roles);

        var ofControllers = ProtocolsOf(node.ListenerNames, protocols);
        var listeners = own.Select(a =>
            new BrokerListener(a.Name, a.Host, a.Port, Advertised(a.Name)) { Protocol = ofControllers[a.Name] });
        return settings with { Node = node with { Listeners = [.. listeners] }, Protocols = ofControllers };

        (string, int)? Advertised(string name) => told.Find(t => t.Name == name) is { } t ? (t.Host, t.Port) : null;
    }

    /// <summary>Kafka takes the name of the protocol between brokers for the name of their listener.</summary>
    private string ReadInterBrokerProtocol()
    {
        var value = p.Text(ByProtocol, Plain);
        if (SecurityProtocols.Parse(value) is { } protocol) return protocol.Name();
        p.Report(p.Invalid(ByProtocol, value, $"one of {string.Join(", ", SecurityProtocols.Names)}"));
        return Plain;
    }

    /// <summary>Returns the protocol of each listener name, or null if the map is malformed.</summary>
    private Dictionary<string, string>? ReadProtocols()
    {
        var protocols = new Dictionary<string, string>();
        foreach (var pair in p.List(Map, DefaultMap))
        {
            if (pair.ToUpperInvariant().Split(':', StringSplitOptions.TrimEntries)
                is [var name, (Plain or "SSL" or "SASL_PLAINTEXT" or "SASL_SSL") and var protocol])
            {
                protocols[name] = protocol;
                continue;
            }
            p.Report(p.Invalid(Map, p.Text(Map, ""), "a list of pairs such as INTERNAL:PLAINTEXT, with the protocols "
                + "PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL"));
            return null;
        }
        return protocols;
    }

    /// <summary>Returns the addresses of a key, or null if they are malformed.</summary>
    private List<Address>? ReadAddresses(string key, string otherwise)
    {
        var items = p.List(key, otherwise);
        var addresses = items.Select(Parse).OfType<Address>().ToList();
        if (addresses.Count == 0 || addresses.Count < items.Count)
            p.Report(p.Invalid(key, p.Text(key, ""),
                "a list of listeners such as PLAINTEXT://host:9092, each with a port from 0 to 65535"));
        else if (addresses.DistinctBy(a => a.Name).Count() < addresses.Count)
            p.Report(p.Invalid(key, p.Text(key, ""), "a list in which each listener has a name of its own"));
        else return addresses;
        return null;
    }

    private static Address? Parse(string text)
    {
        if (text.Split("://") is not [{ Length: > 0 and <= MaxNameLength } name, var rest]) return null;
        if (!name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')) return null;
        var colon = rest.LastIndexOf(':');
        if (colon < 0) return null;
        var host = rest[..colon] is ['[', .. var inner, ']'] ? inner : rest[..colon];
        return (host.Length == 0 || Addresses.IsHost(host))
            && ushort.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                ? new(name.ToUpperInvariant(), host, port)
                : null;
    }

    private void CheckProtocol(string name, Dictionary<string, string>? protocols)
    {
        if (protocols?.ContainsKey(name) == false)
            p.Report(Bound,
                $"{Bound} has the listener {name}, but {Map} gives it no protocol: add {name}:{Plain} there");
    }

    /// <summary>Two listeners can share a port only if one has an IPv4 address and the other an IPv6 address.</summary>
    private void CheckPorts(List<Address> bound)
    {
        foreach (var same in bound.Where(a => a.Port != 0).GroupBy(a => a.Port).Where(g => g.Count() > 1))
        {
            var families = same.Select(a => IPAddress.TryParse(a.Host, out var ip) ? ip.AddressFamily : 0).ToList();
            if (families is [not 0 and var one, not 0 and var other] && one != other) continue;
            p.Report(Bound,
                $"{Bound} gives the port {same.Key} to {Names(same)}: each listener needs a port of its own");
        }
    }

    private string? ReadName(string key, string? otherwise, List<Address> told)
    {
        var name = p.Find(key)?.ToUpperInvariant() ?? otherwise;
        if (name is null || told.Exists(t => t.Name == name)) return name;
        if (p.Find(key) is { } value)
            p.Report(p.Invalid(key, value, $"one of the advertised listeners: {Names(told)}"));
        else if (key == InterBroker && p.Find(ByProtocol) is not null)
            p.Report(ByProtocol, $"{ByProtocol} needs an advertised listener named {name}, but has only {Names(told)}");
        else
            p.Report(key, $"{key} is missing, and no advertised listener is named {name}: choose from {Names(told)}");
        return name;
    }

    private string HostToTell(Address address)
    {
        if (address.Host.Length == 0) return MachineName();
        if (!IPAddress.TryParse(address.Host, out var ip) || ip.GetAddressBytes().Any(b => b != 0)) return address.Host;
        var isGiven = p.Find(Told) is not null;
        var key = isGiven ? Told : Bound;
        var fault = $"the listener {address.Name} would advertise {address.Host}, which no client can reach: set "
            + $"{Told}={address.Name}://HOST:{address.Port}, or leave out the host to advertise the machine's name";
        if (ip.AddressFamily == AddressFamily.InterNetworkV6)
        {
            p.Warn(key, fault);     // Kafka starts with it, and it works for clients on the same machine.
            return address.Host;
        }
        objection(key, fault);
        return isGiven ? address.Host : "127.0.0.1";
    }

    /// <summary>Returns the machine's full name if it has one, like Java's <c>getCanonicalHostName</c>.</summary>
    private string MachineName()
    {
        var name = Dns.GetHostName();
        try
        {
            return Dns.GetHostEntry(name).HostName;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            p.Warn(Bound, $"the broker advertises the machine's name {Properties.Shown(name)}, which has no address "
                + $"here. If others can't resolve it either, set {Told}");
            return name;
        }
    }

    private static string Names(IEnumerable<Address> addresses) => string.Join(", ", addresses.Select(a => a.Name));
}
