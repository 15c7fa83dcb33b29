using System.Globalization;
using System.Text.RegularExpressions;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>Parses the <c>server.N</c> lines of config files, requests and logged configurations.</summary>
internal static partial class ServerLines
{
    private const string Prefix = ServerLine.Prefix;
    private const string HostPattern = @"(?:\[(?<host>[^\]]+)\]|(?<host>[^:\[\]]+))";

    /// <summary>Reads a line of a <c>reconfig</c> request, where the key may be the id alone.</summary>
    /// <exception cref="UserError">The line has another form.</exception>
    public static ServerLine Of(string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]
        ? Parse(Properties.Parse("the request", []), key.Replace(Prefix, "", StringComparison.Ordinal), value)
        : throw new UserError($"'{Properties.Shown(text)}' isn't of the form server.N=host:port:port;clientPort");

    /// <summary>Parses an address from a logged or received configuration. Returns null if it is malformed.</summary>
    public static ServerLine? Stored(KeyValuePair<NodeId, string> address) => OrNull($"{address.Key}={address.Value}");

    public static ServerLine? OrNull(string text)
    {
        try
        {
            return Of(text);
        }
        catch (UserError)
        {
            return null;
        }
    }

    public static IEnumerable<ServerLine> AllOf(MemberConfig members) => ServerLine.AllOf(members, Stored);

    /// <summary>Returns the data of <c>/zookeeper/config</c>.</summary>
    public static string TextOf(MemberConfig members) => ServerLine.TextOf(members, Stored);

    /// <summary>Returns the servers in the data of <c>/zookeeper/config</c>.</summary>
    public static IEnumerable<(int Id, string Host, int Port)> PeersIn(string config) => config.Split('\n')
        .Where(text => text.StartsWith(Prefix, StringComparison.Ordinal)).Select(OrNull).OfType<ServerLine>()
        .Select(line => (line.Node.Value, line.Host, line.Port));

    /// <summary>Returns the valid lines of a file in the order of their ids, and reports the others.</summary>
    public static List<ServerLine> ReadAll(Properties p)
    {
        List<ServerLine> lines = [];
        foreach (var (name, value) in p.WithPrefix(Prefix))
        {
            if (p.Try<ServerLine?>(() => Parse(p, name, value), null) is not { } line) continue;
            if (lines.Find(other => other.Id == line.Id) is { } twin)
                p.Report(line.Key, $"{line.Key} and {twin.Key} name the same server: keep one of them");
            else lines.Add(line);
        }
        return [.. lines.OrderBy(line => line.Id)];
    }

    /// <summary>Reads a plain <c>host:port</c>, or returns null if the text has another form.</summary>
    public static (string Host, int Port)? AddressIn(string text) =>
        ClientPart().Match(text) is var address && IsValid(address, lowestPort: 1) && HostIn(address) is { } host
            ? (host, PortIn(address))
            : null;

    public static long? IdIn(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id) && id >= 0
            ? id
            : null;

    private static ServerLine Parse(Properties p, string name, string value)
    {
        var key = Prefix + name;
        var id = IdIn(name) ?? throw p.Invalid(key, value, "named server.N, where N is a whole number of at least 0");
        var halves = value.Split(';', 2, StringSplitOptions.TrimEntries);
        var addresses = halves[0].Split('|');
        var peer = Peer().Match(addresses[0]);
        var client = halves is [_, [_, ..] rest] ? ClientPart().Match(rest) : null;
        if (!IsValid(peer, lowestPort: 1) || client is not null && !IsValid(client, lowestPort: 0))
            throw p.Invalid(key, value, "host:port:electionPort, with ports up to 65535 and an IPv6 address in "
                + "brackets. It may go on with :participant or :observer, and with ;clientPort or ;host:clientPort");
        if (addresses.Length > 1) p.Warn(key, $"{key} has several addresses, and this server uses only the first");

        var isObserver = peer.Groups["role"].Value.Equals("observer", StringComparison.OrdinalIgnoreCase);
        return new(key, id, HostIn(peer)!, PortIn(peer), isObserver,
            client is null ? null : (HostIn(client), PortIn(client)))
        {
            ElectionPort = int.TryParse(peer.Groups["election"].Value, CultureInfo.InvariantCulture, out var second)
                ? second
                : null,
        };
    }

    private static bool IsValid(Match address, int lowestPort) =>
        address.Success && PortIn(address) >= lowestPort && PortIn(address) <= ushort.MaxValue
        && (HostIn(address) is not { } host || Addresses.IsHost(host));

    private static string? HostIn(Match address) =>
        address.Groups["host"] is { Success: true } host ? host.Value : null;

    private static int PortIn(Match address) => int.Parse(address.Groups["port"].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex("^" + HostPattern + ":(?<port>[0-9]{1,5})(?::(?<election>[0-9]{1,5}))?"
        + "(?::(?<role>participant|observer))?:?$", RegexOptions.IgnoreCase)]
    private static partial Regex Peer();

    [GeneratedRegex("^(?:" + HostPattern + ":)?(?<port>[0-9]{1,5})$")]
    private static partial Regex ClientPart();
}
