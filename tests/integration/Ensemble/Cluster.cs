using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Ensemble;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Runs three ensemble servers in the process of the tests. The servers use real folders and the loopback
/// network.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private const int TimeoutMs = 60_000, PollIntervalMs = 10;

    private readonly Dictionary<int, (EnsembleServer Server, Task Running, FileDisk Disk)> _servers = [];
    private readonly Func<EnsembleSettings, EnsembleSettings> _change;

    public Cluster(Func<EnsembleSettings, EnsembleSettings>? change = null)
    {
        _change = change ?? (s => s);
        var ports = Enumerable.Range(Reference.Commands.LocalCluster.FreePorts(6), 6).ToArray();
        Peers = Enumerable.Range(1, 3).ToImmutableSortedDictionary(id => id, id => ("127.0.0.1", ports[id - 1]));
        ClientAddresses = Enumerable.Range(1, 3)
            .ToImmutableSortedDictionary(id => id, id => new IPEndPoint(IPAddress.Loopback, ports[id + 2]));
        foreach (var id in Peers.Keys) Start(id);
    }

    public TemporaryFolder Folder { get; } = new();

    public Warnings Warnings { get; } = new();

    public ImmutableSortedDictionary<int, (string Host, int Port)> Peers { get; }

    public ImmutableSortedDictionary<int, IPEndPoint> ClientAddresses { get; }

    public IEnumerable<int> RunningIds => _servers.Keys;

    public string Connect => string.Join(",", ClientAddresses.Values);

    public ServerStatus StatusOf(int id) => _servers[id].Server.Status;

    public string? WhyNotHealthy(int id) => _servers[id].Server.Monitored.WhyNotHealthy;

    public void Start(int id)
    {
        var settings = _change(new EnsembleSettings
        {
            MyId = id,
            DataDir = Folder.At($"{id}"),
            Servers = Peers,
            ClientAddress = ClientAddresses[id],
            TickTime = 200,
            InitLimit = 50,
            SyncLimit = 50,
            MinSessionTimeout = 1000,
            CheckInvariants = true,
        });
        var disk = new FileDisk(settings.DataDir);
        var server = EnsembleServer.Open(settings, TcpNetwork.Instance, disk, SystemClock.Instance, Warnings);
        _servers.Add(id, (server, server.RunAsync(), disk));
    }

    public async Task StopAsync(int id)
    {
        _servers[id].Server.Stop();
        await WaitForExitAsync(id);
    }

    public async Task WaitForExitAsync(int id)
    {
        _servers.Remove(id, out var stopping);
        using var disk = stopping.Disk;
        using var server = stopping.Server;
        await stopping.Running.WaitAsync(TimeSpan.FromMilliseconds(TimeoutMs));
    }

    /// <summary>Waits until all running servers serve clients and one server leads. Returns the id of the
    /// leader.</summary>
    public async Task<int> WaitForLeaderAsync()
    {
        await UntilAsync(() => _servers.Keys.All(id => StatusOf(id).IsServing)
            && _servers.Keys.Count(id => StatusOf(id).Mode == ServerMode.Leader) == 1);
        return _servers.Keys.Single(id => StatusOf(id).Mode == ServerMode.Leader);
    }

    /// <summary>Waits until one of the servers has logged a warning that contains the given text.</summary>
    public Task WaitForWarningAsync(string text) =>
        UntilAsync(() => Warnings.Any(w => w.Contains(text, StringComparison.Ordinal)));

    /// <summary>Waits until all running servers have the same data.</summary>
    public Task WaitUntilConvergedAsync() =>
        UntilAsync(() => _servers.Keys.Select(id => StatusOf(id).Service.Hash).Distinct().Count() == 1);

    public async Task<ZooKeeperClient> ConnectClientAsync(int? server = null)
    {
        var connect = server is { } id ? $"{ClientAddresses[id]}" : Connect;
        var client = new ZooKeeperClient(new ZooKeeperClientSettings { Connect = connect, SessionTimeoutMs = 20_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(TimeoutMs);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var id in _servers.Keys.ToArray()) await StopAsync(id);
        Folder.Dispose();
    }

    public static async Task UntilAsync(Func<bool> holds)
    {
        for (var left = TimeoutMs; !holds(); left -= PollIntervalMs)
        {
            if (left <= 0) throw new TimeoutException("the condition wasn't met in time");
            await SystemClock.Instance.Delay(PollIntervalMs, default);
        }
    }
}
