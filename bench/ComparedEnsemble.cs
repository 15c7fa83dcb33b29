using System.Diagnostics;
using Reference.Commands;

namespace Reference.Bench;

/// <summary>Three ensemble servers, ours or Apache's, started from the same configuration.</summary>
internal sealed class ComparedEnsemble : IDisposable
{
    private const int Size = 3;

    private readonly string _folder;
    private readonly string[] _command;
    private readonly int _firstPort = LocalCluster.FreePorts(3 * Size);
    private readonly Process?[] _servers = new Process?[Size];

    /// <param name="folder">A new folder for the servers' data.</param>
    /// <param name="command">A program and its arguments, to which the path of <c>zoo.cfg</c> is added.</param>
    public ComparedEnsemble(string folder, params string[] command)
    {
        (_folder, _command) = (folder, command);
        var members = Ids.Select(id => $"server.{id}=127.0.0.1:{PortOf(id) + Size}:{PortOf(id) + 2 * Size}");
        foreach (var id in Ids)
        {
            var data = Directory.CreateDirectory(Path.Combine(folder, $"{id}")).FullName;
            File.WriteAllText(Path.Combine(data, "myid"), $"{id}\n");
            File.WriteAllLines(ConfigurationOf(id),
            [
                "tickTime=2000", "initLimit=10", "syncLimit=5", $"dataDir={data}", $"clientPort={PortOf(id)}",
                "clientPortAddress=127.0.0.1", "maxClientCnxns=0", "admin.enableServer=false", .. members,
            ]);
        }
    }

    public static IEnumerable<int> Ids => Enumerable.Range(1, Size);

    public double Megabytes => Ids.Sum(MegabytesOf);

    public double MegabytesOf(int id)
    {
        var server = _servers[id - 1]!;
        server.Refresh();
        return server.WorkingSet64 / 1e6;
    }

    public string AddressOf(int id) => $"127.0.0.1:{PortOf(id)}";

    /// <summary>Starts the servers that don't run, and returns the leader's id once all three serve.</summary>
    public async Task<int> ServeAsync()
    {
        foreach (var id in Ids) _servers[id - 1] ??= Start(id);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        for (; ; await Task.Delay(50, timeout.Token))
        {
            var modes = await Task.WhenAll(Ids.Select(id => ClusterProbe.ModeOf("127.0.0.1", PortOf(id))));
            if (!modes.Contains(null) && modes.Contains("leader")) return Array.IndexOf(modes, "leader") + 1;
        }
    }

    public void Kill(int id)
    {
        using var server = Interlocked.Exchange(ref _servers[id - 1], null);
        server?.Kill();
        server?.WaitForExit();
    }

    /// <summary>Kills the servers at the same moment, as a power failure does.</summary>
    public void KillAll()
    {
        foreach (var server in _servers) server?.Kill();
        foreach (var id in Ids) Kill(id);
    }

    public void Dispose()
    {
        KillAll();
        Directory.Delete(_folder, recursive: true);
    }

    private int PortOf(int id) => _firstPort + id - 1;

    private string ConfigurationOf(int id) => Path.Combine(_folder, $"zoo-{id}.cfg");

    private Process Start(int id)
    {
        string[] arguments = [.. _command[1..], ConfigurationOf(id)];
        var server = Process.Start(new ProcessStartInfo(_command[0], arguments) { RedirectStandardOutput = true })!;
        server.BeginOutputReadLine();
        return server;
    }
}
