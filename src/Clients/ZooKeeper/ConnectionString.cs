using System.Globalization;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Clients.ZooKeeper;

/// <summary>The addresses of an ensemble's servers, and the znode that the client uses as its root. The text form is
/// <c>host:port,host:port/chroot</c>.</summary>
public sealed record ConnectionString(ImmutableArray<(string Host, int Port)> Servers, Chroot Chroot)
{
    private const int DefaultPort = 2181;

    /// <summary>Parses a connection string such as <c>host:port,host:port/chroot</c>.</summary>
    /// <exception cref="UserError">The text doesn't have this form.</exception>
    public static ConnectionString Parse(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var chroot = slash < 0 ? "" : text[slash..].TrimEnd('/');
        if (chroot.Contains("//", StringComparison.Ordinal)) throw Invalid(text, "has an empty name in its chroot");
        var servers = ImmutableArray.CreateBuilder<(string Host, int Port)>();
        var hosts = slash < 0 ? text : text[..slash];
        foreach (var server in hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = server.LastIndexOf(':');
            if (colon < 0 || server.EndsWith(']'))
            {
                servers.Add((server.Trim('[', ']'), DefaultPort));
                continue;
            }

            if (!int.TryParse(server.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                || port is 0 or > 65535)
                throw Invalid(text, $"has no valid port in \"{server}\"");
            servers.Add((colon == 0 ? "localhost" : server[..colon].Trim('[', ']'), port));
        }

        if (!servers.All(server => Addresses.IsHost(server.Host)))
            throw Invalid(text, "has a host that is neither a host name nor an IP address");
        if (chroot.Length > 0 && !Paths.IsValid(chroot)) throw Invalid(text, "has a chroot that isn't a valid path");
        if (servers.Count == 0) throw Invalid(text, "names no server");
        return new(servers.DrainToImmutable(), new Chroot(chroot));
    }

    private static UserError Invalid(string text, string why) =>
        new($"the ensemble's address \"{text}\" {why}: write host:port,host:port and, if needed, /chroot at the end");
}

/// <summary>The znode that a client uses as its root (<c>/</c>). If the path is empty, the client uses the ensemble's
/// own root.</summary>
/// <remarks>The client doesn't create this znode.</remarks>
public readonly record struct Chroot(string Path)
{
    /// <summary>Converts a path that is relative to the client's root znode to the full path on the server.</summary>
    public string ToServerPath(string path) => Path.Length == 0 ? path : path == "/" ? Path : Path + path;

    /// <summary>Converts a full path on the server to the path that is relative to the client's root znode.</summary>
    public string ToClientPath(string? path)
    {
        if (path is null) throw new MalformedFrameException("a reply contains a null path");
        if (Path.Length == 0 || !path.StartsWith(Path, StringComparison.Ordinal)) return path;
        return path.Length == Path.Length ? "/" : path[Path.Length..];
    }
}
