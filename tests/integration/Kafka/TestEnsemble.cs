using System.Net;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Kafka;

/// <summary>Runs an ensemble of three servers in the process of the tests.</summary>
internal sealed class TestEnsemble : IAsyncDisposable
{
    private const int Size = 3;

    private readonly List<(EnsembleServer Server, FileDisk Disk, Task Running)> _servers = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("ensemble-").FullName;

    public string Connect => string.Join(',', _servers.Select(s => s.Server.ClientAddress));

    /// <summary>The servers, starting with server 1.</summary>
    public IReadOnlyList<EnsembleServer> Servers => [.. _servers.Select(s => s.Server)];

    /// <param name="networkOf">Returns the network of the server with the given id.</param>
    /// <param name="juteMaxBuffer">The size of the largest request that the servers take.</param>
    public static TestEnsemble Start(Func<int, INetwork>? networkOf = null, int juteMaxBuffer = 0xfffff)
    {
        var ensemble = new TestEnsemble();
        var peers = Enumerable.Range(1, Size).ToImmutableSortedDictionary(id => id, _ => ("127.0.0.1", Ports.Free()));
        for (var id = 1; id <= Size; id++)
        {
            var settings = new EnsembleSettings
            {
                MyId = id,
                DataDir = Path.Combine(ensemble._folder, $"{id}"),
                Servers = peers,
                ClientAddress = new(IPAddress.Loopback, 0),
                TickTime = 200,
                InitLimit = 50,
                SyncLimit = 50,
                MinSessionTimeout = 400,
                JuteMaxBuffer = juteMaxBuffer,
            };
            var disk = new FileDisk(settings.DataDir);
            var network = networkOf?.Invoke(id) ?? TcpNetwork.Instance;
            var logs = new ServerLogs($"ensemble server {id}");
            var server = EnsembleServer.Open(settings, network, disk, SystemClock.Instance, logs);
            ensemble._servers.Add((server, disk, server.RunAsync()));
        }
        return ensemble;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (server, _, _) in _servers) server.Stop();
        foreach (var (server, disk, running) in _servers)
        {
            await running;
            server.Dispose();
            disk.Dispose();
        }
        Directory.Delete(_folder, recursive: true);
    }
}
