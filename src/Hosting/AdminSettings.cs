using System.Net;

namespace Reference.Hosting;

/// <summary>Reads the settings of the admin port. Brokers and ensemble servers both use ZooKeeper's names for these
/// settings.</summary>
public static class AdminSettings
{
    /// <summary>Returns the address of the admin port, or null if the admin port is turned off.</summary>
    /// <remarks>By default, the operating system chooses a free port, so that several servers can share a
    /// machine.</remarks>
    public static IPEndPoint? Read(Properties p)
    {
        var (address, port) = (p.Text("admin.serverAddress", "127.0.0.1"), p.Int("admin.serverPort", 0, 0, 65535));
        if (!IPAddress.TryParse(address, out var ip)) throw p.Invalid("admin.serverAddress", address, "an IP address");
        return p.Bool("admin.enableServer", true) ? new(ip, port) : null;
    }
}
