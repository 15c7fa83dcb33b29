using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;

namespace Reference.Integration.ZooKeeper.Servers;

/// <summary>Runs this repository's ensemble servers in the process of the tests.</summary>
internal sealed class OwnEnsemble : IServers
{
    private readonly string _folder = Directory.CreateTempSubdirectory("own-ensemble-").FullName;
    private readonly ImmutableArray<EnsembleSettings> _settings;
    private readonly List<(EnsembleServer Server, FileDisk Disk, Task Running)> _running = [];

    private OwnEnsemble(int members)
    {
        var servers = Enumerable.Range(1, members)
            .ToImmutableSortedDictionary(id => id, _ => ("127.0.0.1", Ports.Free()));
        _settings = [.. servers.Keys.Select(id => new EnsembleSettings
        {
            MyId = id,
            DataDir = Path.Combine(_folder, id.ToString(CultureInfo.InvariantCulture)),
            Servers = servers,
            ClientAddress = new IPEndPoint(IPAddress.Loopback, Ports.Free()),
            TickTime = 200,
            InitLimit = 50,
            SyncLimit = 50,
            MinSessionTimeout = 400,
            MaxSessionTimeout = 4000,
            Whitelist = ["*"],
            ExtendedTypesEnabled = true,
            EnforceQuota = true,
            ContainerCheckIntervalMs = 100,
        })];
    }

    public string Connect => string.Join(',', _settings.Select(s => s.ClientAddress));

    public static async Task<OwnEnsemble> StartAsync(int members = 3)
    {
        var ensemble = new OwnEnsemble(members);
        await ensemble.OpenAsync();
        return ensemble;
    }

    public async Task RestartAsync()
    {
        await CloseAsync();
        await OpenAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task OpenAsync()
    {
        foreach (var settings in _settings)
        {
            Directory.CreateDirectory(settings.DataDir);
            var disk = new FileDisk(settings.DataDir);
            var server = EnsembleServer.Open(
                settings, TcpNetwork.Instance, disk, SystemClock.Instance, NullLoggerFactory.Instance);
            _running.Add((server, disk, server.RunAsync()));
        }

        foreach (var settings in _settings) await FourLetters.WaitUntilServingAsync(settings.ClientAddress.Port);
    }

    private async Task CloseAsync()
    {
        foreach (var (server, _, _) in _running) server.Stop();
        foreach (var (server, disk, running) in _running)
        {
            await running;
            server.Dispose();
            disk.Dispose();
        }

        _running.Clear();
    }
}
