using System.Net;
using System.Net.Sockets;
using Reference.Testing.Machines;

namespace Reference.Testing;

/// <summary>Checks and reserves the ports that a test has chosen.</summary>
internal static class ClientPorts
{
    public static void Check(TestClusterOptions options)
    {
        Check(nameof(options.BrokerPorts), options.BrokerPorts, nameof(options.Brokers), options.Brokers);
        Check(nameof(options.EnsemblePorts), options.EnsemblePorts,
            nameof(options.EnsembleServers), options.EnsembleServers);
        if (Chosen(options).CountBy(port => port).FirstOrDefault(port => port.Value > 1) is { Key: > 0 } twice)
            throw new ArgumentException($"Two servers have the port {twice.Key}. Give each its own.", nameof(options));
    }

    /// <summary>Reserves all chosen ports or none. That must precede the search for free ports, which could find one
    /// of these.</summary>
    public static Dictionary<int, Port> Reserve(TestClusterOptions options)
    {
        Dictionary<int, Port> reserved = [];
        foreach (var number in Chosen(options))
        {
            try
            {
                reserved[number] = new(number);
            }
            catch (SocketException e)
            {
                foreach (var port in reserved.Values) port.Dispose();
                var problem = e.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? "is in use. Stop what listens there"
                    : $"can't be opened: {e.Message}. Get the right to open it";
                throw new ArgumentException(
                    $"The port {number} {problem}, or choose another port, or 0 for any.", nameof(options), e);
            }
        }
        return reserved;
    }

    private static IEnumerable<int> Chosen(TestClusterOptions options) =>
        options.BrokerPorts.Concat(options.EnsemblePorts).Where(port => port != 0);

    private static void Check(string option, IList<int> ports, string countOption, int count)
    {
        ArgumentNullException.ThrowIfNull(ports, option);
        if (ports.Count != 0 && ports.Count != count)
            throw new ArgumentException($"{option}.Count is {ports.Count}, but {countOption} is {count}. "
                + "Name one port for each server, or 0 where any will do.", option);
        if (ports.FirstOrDefault(port => port is < 0 or > IPEndPoint.MaxPort) is not 0 and var wrong)
            throw new ArgumentOutOfRangeException(option,
                $"There is no port {wrong}. Choose one from 1 to {IPEndPoint.MaxPort}, or 0 for any.");
    }
}
