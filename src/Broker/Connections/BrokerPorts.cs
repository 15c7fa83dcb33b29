using System.Net;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Endpoint = Reference.Replication.Controllers.Endpoint;

namespace Reference.Broker.Connections;

/// <summary>The open ports of a broker's listeners.</summary>
/// <param name="Bound">The address on which each listener listens, by name.</param>
/// <param name="Advertised">The addresses for the registration. The one for other brokers comes first.</param>
internal sealed record BrokerPorts(ImmutableDictionary<string, IPEndPoint> Bound, ImmutableArray<Endpoint> Advertised)
{
    /// <summary>Makes the server listen on the address of each listener.</summary>
    /// <exception cref="UserError">An address can't be used.</exception>
    public static BrokerPorts Open(KafkaServer server, ImmutableArray<BrokerListener> listeners)
    {
        var bound = listeners.ToImmutableDictionary(listener => listener.Name, listener => Open(server, listener));
        var advertised = ImmutableArray.CreateBuilder<Endpoint>();
        foreach (var listener in listeners)
            if (listener.Advertised is var (host, port))
                advertised.Add(new(listener.Name, listener.Protocol.Name(), host.Trim('[', ']'),
                    port == 0 ? bound[listener.Name].Port : port));
        return new(bound, advertised.ToImmutable());
    }

    /// <summary>Returns the address of a host that the given setting names.</summary>
    /// <exception cref="UserError">The host has no address.</exception>
    public static IPAddress AddressOf(string host, string setting)
    {
        try
        {
            return Addresses.Resolve(host.Trim('[', ']'));
        }
        catch (UserError e)
        {
            throw new UserError($"{setting}: {e.Message}");
        }
    }

    private static IPEndPoint Open(KafkaServer server, BrokerListener listener)
    {
        if (listener.Protocol.UsesTls() && server.Tls?.Listeners.IsUsedBy(listener.Name) != true)
            throw new InvalidOperationException($"the listener {listener.Name} needs TLS, but has no stores");
        if (listener.Protocol.UsesSasl() && !server.Logins.ContainsKey(listener.Name))
            throw new UserError($"{SettingOf(listener)} uses SASL, but has no mechanisms: set sasl.enabled.mechanisms");
        return Open(listener, address => server.Listen(address, listener.Name));
    }

    private static string SettingOf(BrokerListener listener) =>
        $"listeners={BrokerListener.Spell(listener.Name, listener.Host, listener.Port)}";

    /// <exception cref="UserError">The listener's address can't be used.</exception>
    public static T Open<T>(BrokerListener listener, Func<IPEndPoint, T> listen)
    {
        var setting = SettingOf(listener);
        var address = new IPEndPoint(AddressOf(listener.Host, setting), listener.Port);
        try
        {
            return listen(address);
        }
        catch (AddressInUseException)
        {
            throw new UserError(
                $"port {listener.Port} of {setting} is in use by another process. Stop it, or choose another port");
        }
        catch (UserError e)
        {
            throw new UserError($"{setting}: {e.Message}");
        }
    }
}
