using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Runs an ensemble server from the lines of a <c>zoo.cfg</c>, in the process of the tests.</summary>
internal sealed class ConfiguredServer : IAsyncDisposable
{
    private const int TimeoutMs = 60_000, PollIntervalMs = 5;

    private readonly FileDisk _disk;

    /// <param name="dataDir">The data folder.</param>
    /// <param name="lines">Lines that replace or add to those of a standalone server on a free port.</param>
    public ConfiguredServer(string dataDir, params string[] lines)
        : this(SettingsOf(dataDir, lines))
    {
    }

    public ConfiguredServer(EnsembleSettings settings, INetwork? network = null, IClock? clock = null)
    {
        Settings = settings with { CheckInvariants = true };
        _disk = new(settings.DataDir);
        try
        {
            Server = EnsembleServer.Open(
                Settings, network ?? TcpNetwork.Instance, _disk, clock ?? SystemClock.Instance, Warnings);
        }
        catch
        {
            _disk.Dispose();
            throw;
        }
        Running = Server.RunAsync();
    }

    public EnsembleSettings Settings { get; }

    public EnsembleServer Server { get; }

    public Task Running { get; }

    public Warnings Warnings { get; } = new();

    public IPEndPoint Address => Server.ClientAddress;

    public static EnsembleSettings SettingsOf(string dataDir, params string[] lines) =>
        EnsembleSettings.From(TestSettings.Parse("zoo.cfg",
            [$"dataDir={dataDir}", "clientPort=0", "tickTime=200", "syncLimit=50", "initLimit=50", .. lines]));

    /// <summary>Creates a data folder with the file <c>myid</c>, and returns its path.</summary>
    public static string WithId(string dataDir, object id)
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(dataDir).FullName, "myid"), $"{id}\n");
        return dataDir;
    }

    /// <summary>Returns the message with which a server refuses to start.</summary>
    public static string Refusal(string dataDir, params string[] lines) =>
        Assert.Throws<UserError>(() => new ConfiguredServer(dataDir, lines)).Message;

    public static async Task UntilAsync(Func<bool> holds)
    {
        for (var left = TimeoutMs; !holds(); left -= PollIntervalMs)
        {
            if (left <= 0) throw new TimeoutException("the condition wasn't met in time");
            await SystemClock.Instance.Delay(PollIntervalMs, default);
        }
    }

    public Task ServingAsync() => UntilAsync(() => Server.Status.IsServing);

    public async Task<ZooKeeperClient> ConnectAsync(
        Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change = null)
    {
        await ServingAsync();
        var settings = new ZooKeeperClientSettings { Connect = $"{Address}", SessionTimeoutMs = 20_000 };
        var client = new ZooKeeperClient(
            change?.Invoke(settings) ?? settings, TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(TimeoutMs);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        Server.Stop();
        using (_disk)
        using (Server)
        {
            // A server that fails doesn't wait for its writes, and the test may go on with its folder.
            await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Server.SettleAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Running;
        }
    }
}
