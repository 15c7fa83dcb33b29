using System.Net;

namespace Reference.Hosting;

/// <summary>Reads the settings of the admin port. Brokers and ensemble servers both use ZooKeeper's names for these
/// settings.</summary>
public static class AdminSettings
{
    private const string AddressKey = "admin.serverAddress";

    /// <summary>Returns the address of the admin port, or null if the admin port is turned off.</summary>
    /// <remarks>By default, the operating system chooses a free port, so that several servers can share a
    /// machine.</remarks>
    public static IPEndPoint? Read(Properties p)
    {
        var (host, port) = (p.Text(AddressKey, "127.0.0.1"), p.Int("admin.serverPort", 0, 0, 65535));
        if (!p.Bool("admin.enableServer", true)) return null;
        if (AddressOf(host) is { } address) return new(address, port);
        p.Report(p.Invalid(AddressKey, host, "an IP address, or a host name that has one"));
        return null;
    }

    private static IPAddress? AddressOf(string host)
    {
        if (host is ['[', .. var inner, ']']) host = inner;
        try
        {
            return Addresses.IsHost(host) ? Addresses.Resolve(host) : null;
        }
        catch (UserError)
        {
            return null;
        }
    }
}
