using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace Reference.Commands;

/// <summary>Guesses a container's server from its name, if its variables don't tell.</summary>
internal static partial class ContainerName
{
    private const int LookupMs = 1000;

    /// <summary>Returns whether the container is called like a broker or like an ensemble server, or null if neither.
    /// Compose doesn't tell a container its service's name, but that name resolves to the container's address.
    /// </summary>
    public static bool? IsOfBroker()
    {
        if (Usual().Match(Dns.GetHostName()) is { Success: true } host) return host.Groups["broker"].Success;
        var lookups = Array.ConvertAll([Dns.GetHostName(), "zookeeper", "kafka", "broker"], AddressesOfAsync);
        _ = Task.WaitAll(lookups, LookupMs);
        var found = Array.ConvertAll(lookups, lookup => lookup.IsCompletedSuccessfully ? lookup.Result : []);
        var (isEnsemble, isBroker) = (IsOwn(found[1]), IsOwn(found[2]) || IsOwn(found[3]));
        return isEnsemble == isBroker ? null : isBroker;

        bool IsOwn(IPAddress[] addresses) => addresses.Intersect(found[0]).Any(own => !IPAddress.IsLoopback(own));
    }

    private static async Task<IPAddress[]> AddressesOfAsync(string name)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(name);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    [GeneratedRegex("^((?<broker>kafka|broker)|zookeeper|zoo|zk)[-_]?[0-9]*$", RegexOptions.IgnoreCase)]
    private static partial Regex Usual();
}
