using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Reference.Hosting;

/// <summary>Reads and writes the hosts of configuration files: host names, IPv4 addresses and IPv6 addresses.</summary>
internal static class Addresses
{
    private const int MaxNameLength = 253;

    /// <summary>Returns the one address on which a server listens for a host. As in Java, a name with several addresses
    /// stands for its first IPv4 address, if it has one. The empty host stands for all addresses.</summary>
    /// <remarks>Only a name other than <c>localhost</c> needs the name service, which blocks the thread.</remarks>
    /// <exception cref="UserError">The text isn't a host, or the name has no address.</exception>
    public static IPAddress Resolve(string host)
    {
        if (host.Length == 0) return IPAddress.IPv6Any;
        if (IPAddress.TryParse(host, out var ip)) return ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;
        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)) return IPAddress.Loopback;
        if (!IsHost(host)) throw new UserError("the host is neither a host name nor an IP address: correct it");
        try
        {
            return Dns.GetHostAddresses(host).OrderBy(a => a.AddressFamily != AddressFamily.InterNetwork).First();
        }
        catch (Exception e) when (e is SocketException or ArgumentException or InvalidOperationException)
        {
            throw new UserError($"the host {host} has no address ({e.Message}): correct it, or use an IP address");
        }
    }

    /// <summary>Returns whether a host stands for a machine's address, among others. All loopback addresses are one
    /// machine's.</summary>
    public static bool Names(string host, IPAddress machine)
    {
        try
        {
            if (!IsHost(host)) return false;
            return Array.Exists(IPAddress.TryParse(host, out var ip) ? [ip] : Dns.GetHostAddresses(host),
                one => one.Equals(machine) || (IPAddress.IsLoopback(one) && IPAddress.IsLoopback(machine)));
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>Returns the name that an address claims for itself, or else the address. Whoever owns the address
    /// chooses that name, so confirm it with <see cref="Names"/>.</summary>
    public static string NameOf(IPAddress machine)
    {
        try
        {
            return Dns.GetHostEntry(machine).HostName;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return $"{machine}";
        }
    }

    /// <summary>Returns whether a text has the form of a host name or of an IP address without brackets.</summary>
    public static bool IsHost(string text) => text.Length is > 0 and <= MaxNameLength && (text.Contains(':')
        ? text[0] != '[' && IPAddress.TryParse(text, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6
        : text.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_'));

    /// <summary>Returns <c>host:port</c>, with brackets around an IPv6 address.</summary>
    public static string Join(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(host.Contains(':') ? $"[{host}]" : host)}:{port}");
}
