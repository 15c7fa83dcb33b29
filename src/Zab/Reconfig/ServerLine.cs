global using LineParser = System.Func<
    System.Collections.Generic.KeyValuePair<Reference.Zab.NodeId, string>, Reference.Zab.Reconfig.ServerLine?>;
using System.Globalization;

namespace Reference.Zab.Reconfig;

/// <summary>A config line <c>server.N=host:port[:electionPort][:role][;[clientHost:]clientPort]</c>.</summary>
/// <param name="Key">The key, spelled as in the config file.</param>
/// <param name="Id">The server's id, N.</param>
/// <param name="Host">The host name or IP address, without the brackets of IPv6.</param>
/// <param name="Port">The quorum port. Our servers also use it for elections.</param>
/// <param name="IsObserver">Whether the role is <c>observer</c>.</param>
/// <param name="Client">The client address after the semicolon, or null if the line has none.</param>
internal sealed partial record ServerLine(
    string Key, long Id, string Host, int Port, bool IsObserver, (string? Host, int Port)? Client) : IFingerprinted
{
    public const string Prefix = "server.";

    /// <summary>The limit exists because a session id has only one byte for the id of its server.</summary>
    public const int MaxMembers = 255;

    public static readonly string TooMany = $"an ensemble has at most {MaxMembers} members";

    /// <summary>The election port. Our servers don't open it, and only show it in <c>/zookeeper/config</c>.</summary>
    public int? ElectionPort { get; init; }

    public NodeId Node => new((int)Id);

    /// <summary>Whether the host stands for all addresses of a machine. Images and operators write a server's own line
    /// so, and it tells no other server where to connect.</summary>
    public bool IsWildcard => Host is "0.0.0.0" or "::";

    /// <summary>The text after the equals sign. A missing client host stays missing, because 0.0.0.0 would override
    /// <c>clientPortAddress</c> and open the port on all interfaces.</summary>
    public string Value => string.Create(CultureInfo.InvariantCulture,
        $"{Join(Host, Port)}:{ElectionPort ?? Port}:{(IsObserver ? "observer" : "participant")}")
        + (Client is var (host, port) ? $";{(host is null ? port : Join(host, port))}" : "");

    /// <summary>The quorum port and the client port as <c>host:port</c>, to detect clashes between servers. Both get
    /// the server's own host, because client hosts such as 0.0.0.0 are the same on every machine.</summary>
    public IEnumerable<string> Endpoints =>
        Client is (_, > 0 and var port) ? [Join(Host, Port), Join(Host, port)] : [Join(Host, Port)];

    /// <summary>Returns the lines of a configuration's voters and observers.</summary>
    public static IEnumerable<ServerLine> AllOf(MemberConfig members, LineParser parse) => members.Addresses
        .Where(a => members.Voters.Contains(a.Key) || members.Observers.Contains(a.Key))
        .Select(parse).OfType<ServerLine>()
        .Select(line => line with { IsObserver = !members.Voters.Contains(line.Node) });

    /// <summary>Returns the data of <c>/zookeeper/config</c>.</summary>
    public static string TextOf(MemberConfig members, LineParser parse) =>
        string.Concat(AllOf(members, parse).Select(line => $"{line}\n")) + $"version={members.Version.Value:x}";

    /// <summary>Formats the line with all its parts, as ZooKeeper's clients expect it in
    /// <c>/zookeeper/config</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{Prefix}{Id}={(Client is (null, var port) ? this with { Client = ("0.0.0.0", port) } : this).Value}");

    private static string Join(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(host.Contains(':') ? $"[{host}]" : host)}:{port}");
}
