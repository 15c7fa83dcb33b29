using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Broker.Settings;

/// <summary>A named port of a broker. A client learns the addresses of the listeners that have the same name as the
/// one that it came by.</summary>
/// <param name="Name">The name, in capitals.</param>
/// <param name="Host">A host name, an IP address without brackets, or an empty text for all addresses.</param>
/// <param name="Port">The port, or 0 for any free one.</param>
/// <param name="Advertised">The address by which others reach the listener, or null if the broker tells nobody. Port 0
/// stands for the port that the listener got.</param>
public sealed record BrokerListener(string Name, string Host, int Port, (string Host, int Port)? Advertised)
{
    internal SecurityProtocol Protocol { get; init; }

    /// <summary>Spells an address as the key <c>listeners</c> does.</summary>
    internal static string Spell(string name, string host, int port) =>
        $"{name}://{Addresses.Join(host.Trim('[', ']'), port)}";
}
