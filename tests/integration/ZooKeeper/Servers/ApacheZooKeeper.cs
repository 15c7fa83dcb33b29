using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Reference.Testing.Machines;

namespace Reference.Integration.ZooKeeper.Servers;

/// <summary>The ZooKeeper servers that a test uses: either this repository's ensemble or Apache ZooKeeper.</summary>
internal interface IServers : IAsyncDisposable
{
    /// <summary>The addresses of the servers, in the form <c>host:port,host:port</c>.</summary>
    string Connect { get; }

    /// <summary>Stops all servers, and starts them again. The servers keep their data.</summary>
    Task RestartAsync();
}

/// <summary>Runs a server of Apache ZooKeeper 3.8, which must be installed on this machine.</summary>
internal sealed class ApacheZooKeeper : IServers
{
    public const string SnappyJar = "/usr/share/java/snappy-java.jar";

    private static readonly string[] Jars = ["/usr/share/java/zookeeper.jar", "/usr/share/java/slf4j-nop.jar"];

    private readonly string _folder = Directory.CreateTempSubdirectory("apache-zookeeper-").FullName;
    private readonly int _port = Ports.Free();
    private Process? _process;

    /// <summary>TLS needs three of Netty's jars that Debian's ZooKeeper doesn't name.</summary>
    public static string ClassPath => string.Join(':', Jars.Append(SnappyJar).Concat(
        from name in (string[])["codec", "resolver", "transport-native-unix-common"]
        select $"/usr/share/java/netty-{name}.jar"));

    /// <summary>Null if Apache ZooKeeper is installed. Otherwise, a message that says what is missing.</summary>
    public static string? SkipReason
    {
        get
        {
            if (Array.TrueForAll(Jars, File.Exists))
                return File.Exists("/usr/bin/java") ? null : "Java isn't installed";

            var missing = string.Join(", ", Jars.Where(j => !File.Exists(j)));
            return $"Apache ZooKeeper isn't installed: {missing} is missing";
        }
    }

    public string Connect => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port}");

    public string DataDir => Path.Combine(_folder, "data");

    /// <summary>The system properties of the next start, each as <c>name=value</c>.</summary>
    public string[] SystemProperties { get; set; } = [];

    public static async Task<ApacheZooKeeper> StartAsync(string[]? systemProperties = null, params string[] lines)
    {
        var server = new ApacheZooKeeper { SystemProperties = systemProperties ?? [] };
        await File.WriteAllTextAsync(Path.Combine(server._folder, "zoo.cfg"),
            string.Create(CultureInfo.InvariantCulture, $"""
            tickTime=200
            dataDir={server._folder}/data
            clientPort={server._port}
            clientPortAddress=127.0.0.1
            admin.enableServer=false
            {string.Join('\n', lines)}
            4lw.commands.whitelist=*

            """));
        await server.LaunchAsync();
        return server;
    }

    public async Task RestartAsync()
    {
        await KillAsync();
        await LaunchAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task LaunchAsync()
    {
        var start =
            new ProcessStartInfo("/usr/bin/java") { RedirectStandardOutput = true, RedirectStandardError = true };
        string[] arguments =
        [
            "-Xmx256m", "-XX:TieredStopAtLevel=1", "-Dzookeeper.extendedTypesEnabled=true",
            "-Dzookeeper.enforceQuota=true", "-Dznode.container.checkIntervalMs=100",
            .. SystemProperties.Select(property => $"-D{property}"),
            "-cp", ClassPath,
            "org.apache.zookeeper.server.quorum.QuorumPeerMain", Path.Combine(_folder, "zoo.cfg"),
        ];
        foreach (var argument in arguments) start.ArgumentList.Add(argument);
        _process = Process.Start(start)!;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await FourLetters.WaitUntilServingAsync(_port);
    }

    public async Task KillAsync()
    {
        if (_process is not { } process) return;
        _process = null;
        using (process)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }
}

/// <summary>Finds free ports for the servers that tests start.</summary>
internal static class Ports
{
    private static readonly ConcurrentQueue<Port> Reserved = [];

    /// <summary>Returns a free port. It stays reserved, so that the system gives it to no other socket while its
    /// server is down.</summary>
    public static int Free()
    {
        var port = new Port();
        Reserved.Enqueue(port);
        port.Lend();
        return port.Endpoint.Port;
    }
}

/// <summary>Sends ZooKeeper's four-letter commands, such as <c>ruok</c>, to a server.</summary>
internal static class FourLetters
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60), ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Sends a four-letter command, such as <c>ruok</c>, and returns the server's response.</summary>
    /// <exception cref="OperationCanceledException">The server didn't respond in time.
    /// While Apache ZooKeeper starts, it may accept a connection and never respond.</exception>
    public static async Task<string> AskAsync(int port, string word)
    {
        using var limit = new CancellationTokenSource(ResponseTimeout);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, limit.Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(word), limit.Token);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync(limit.Token);
    }

    /// <summary>Waits until a server reports that it serves clients.</summary>
    public static async Task WaitUntilServingAsync(int port)
    {
        var started = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                if ((await AskAsync(port, "srvr")).Contains("Mode: ", StringComparison.Ordinal)) return;
            }
            catch (Exception e)
                when (e is SocketException or IOException or OperationCanceledException && started.Elapsed < Limit)
            {
                // The server is still starting.
            }

            if (started.Elapsed > Limit)
                throw new TimeoutException($"the server at port {port} doesn't serve clients after {Limit}");
            await Task.Delay(50);
        }
    }
}
