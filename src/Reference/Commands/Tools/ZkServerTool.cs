using System.Net;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Jaas;

namespace Reference.Commands;

/// <summary>ZooKeeper's script <c>zkServer.sh</c>.</summary>
internal static class ZkServerTool
{
    public static Task<int> RunAsync(string[] arguments)
    {
        var (folder, rest) = arguments is ["--config", var given, ..]
            ? (given, arguments[2..])
            : (Environment.GetEnvironmentVariable("ZOOCFGDIR"), arguments);
        return rest switch
        {
            ["status", .. var more] => StatusAsync(FileOf(folder, more.FirstOrDefault())),
            ["start-foreground", .. var more] => StartTools.StartEnsembleAsync(FileOf(folder, more.FirstOrDefault())),
            _ => throw new UserError("Usage: zkServer.sh [--config <conf-dir>] {start-foreground|status} [<file>]"),
        };
    }

    /// <summary>Returns the file that the user names, or null if the image's rules decide. The usual images write a
    /// <c>zoo.cfg</c> from their variables and ours doesn't, so that file may be missing.</summary>
    private static string? FileOf(string? folder, string? name)
    {
        const string Usual = "zoo.cfg";
        if (folder is null or "" && name is null) return null;
        var found = Array.Find([Path.Combine(folder ?? "/conf", name ?? Usual), name], File.Exists);
        return found is not null || Path.GetFileName(name ?? Usual) == Usual
            ? found
            : throw new UserError(Printable.Of($"{name}: there is no such file"));
    }

    /// <summary>Asks with <c>srvr</c>, which every server answers, whatever its list of four-letter words.</summary>
    private static async Task<int> StatusAsync(string? path)
    {
        var plan = path is null ? EnsembleImage.Plan(Container.OfProcess()) : null;
        var file = plan?.OpenConfig() ?? Properties.ReadFile(path!);
        Screen.Error(Printable.Of($"Using config: {path ?? "the container's"}"));
        JavaSettings.AddToEnsemble(file, Environment.GetEnvironmentVariable);
        var own = EnsembleSettings.From(file, plan?.Id).ClientAddress;
        var isSecure = file.Find("secureClientPort") == $"{own.Port}";
        var isAny = own.Address.Equals(IPAddress.Any) || own.Address.Equals(IPAddress.IPv6Any);
        var host = isAny || own.Address.Equals(IPAddress.Loopback) ? "localhost" : $"{own.Address}";
        Screen.Line($"Client port found: {own.Port}. Client address: {host}. "
            + $"Client SSL: {(isSecure ? "true" : "false")}.");

        var tls = isSecure ? new StoredCluster(host, null, 0).Settings.Tls : null;
        if (isSecure && tls is null)
            Screen.Line("This port needs -Dzookeeper.client.secure=true and the stores in CLIENT_JVMFLAGS.");
        // TLS needs the host name for the certificate. Plaintext uses the IP address, to avoid a DNS lookup.
        var answer = await ClusterProbe.FourLetterWord(tls?.Over(TcpNetwork.Instance) ?? TcpNetwork.Instance,
            isSecure ? host : $"{(isAny ? IPAddress.Loopback : own.Address)}", own.Port, "srvr", default);
        var mode = ClusterProbe.ValueOf(answer, "Mode: ");
        Screen.Line(mode is null ? "Error contacting service. It is probably not running." : $"Mode: {mode}");
        return mode is null ? ExitCodes.Failure : ExitCodes.Success;
    }
}
