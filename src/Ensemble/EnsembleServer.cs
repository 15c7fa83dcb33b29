using Microsoft.Extensions.Logging;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Traces;

namespace Reference.Ensemble;

/// <summary>A server of the ensemble. It manages its data folder, its connections to other servers, and its port for
/// clients.</summary>
public sealed class EnsembleServer : IDisposable
{
    private readonly IDisposable _claim;
    private readonly EnsembleStorage _storage;
    private readonly PeerPort _peers;
    private readonly ClientPort _clients;
    private readonly EnsembleLoop _loop;
    private readonly TraceWriter? _trace;

    private EnsembleServer(IDisposable claim, EnsembleSettings settings, INetwork network, IDisk disk, IClock clock,
        ILoggerFactory loggers, Onlooker? onlooker)
    {
        _claim = claim;
        var recovered = Recovery.Run(disk, loggers.CreateLogger("storage"));
        _trace = settings.Trace is { } path ? TraceWriter.At(path) : null;
        _loop = new EnsembleLoop(settings, recovered, clock, _trace, onlooker?.Steps, loggers.CreateLogger("ensemble"));
        _storage = new EnsembleStorage(disk, recovered, settings.SnapRetainCount, _loop.OnPersisted, clock,
            loggers.CreateLogger("storage"));
        _peers =
            Listening(settings.Servers[settings.MyId].Port,
                () => new PeerPort(settings, network, clock, _loop, _loop.OnOpened, loggers.CreateLogger("peers")));
        try
        {
            var portSettings = new ClientPortSettings { Ensemble = settings };
            _clients =
                Listening(settings.ClientAddress.Port,
                    () =>
                    new ClientPort(portSettings, network, clock, _loop, onlooker?.Draw
                        ?? SecureRandom.Next, loggers.CreateLogger("clients")));
        }
        catch (UserError)
        {
            _peers.Dispose();
            throw;
        }
        _loop.Attach(_storage, _clients);
    }

    /// <summary>The address where clients connect.</summary>
    public System.Net.IPEndPoint ClientAddress => _clients.Local;

    /// <summary>The server's current status.</summary>
    public ServerStatus Status => _loop.Status;

    /// <summary>The source of the monitoring data that this server publishes on its admin port.</summary>
    public IMonitored Monitored => _loop;

    /// <summary>Restores the server's state from its data folder, and opens its ports. The server responds to clients
    /// only after <see cref="RunAsync"/> is called.</summary>
    /// <exception cref="UserError">The folder or a port is in use, or the folder belongs to another server.</exception>
    /// <exception cref="CorruptFileException">A file in the data folder is damaged.</exception>
    public static EnsembleServer Open(EnsembleSettings settings, INetwork network, IDisk disk, IClock clock,
        ILoggerFactory loggers) => Open(settings, network, disk, clock, loggers, null);

    /// <inheritdoc cref="Open(EnsembleSettings, INetwork, IDisk, IClock, ILoggerFactory)"/>
    /// <param name="onlooker">A checker that observes every step of the ZAB core and supplies the random numbers, so
    /// that it can repeat a run.</param>
    internal static EnsembleServer Open(EnsembleSettings settings, INetwork network, IDisk disk, IClock clock,
        ILoggerFactory loggers, Onlooker? onlooker)
    {
        var claim = DataFolder.Claim(disk, settings.MyId, settings.Servers.Keys);
        try
        {
            return new(claim, settings, network, disk, clock, loggers, onlooker);
        }
        catch
        {
            claim.Dispose();
            throw;
        }
    }

    /// <summary>Runs the server until <see cref="Stop"/> is called. If an error forces the server to stop, this method
    /// throws the error's exception.</summary>
    public async Task RunAsync()
    {
        var storage = _storage.RunAsync();
        var loop = _loop.RunAsync();
        var ports = Task.WhenAll((Task[])[_peers.RunAsync(), _clients.RunAsync()]);
        var first = await Task.WhenAny((Task[])[storage, loop, ports, _loop.Fault]).ConfigureAwait(false);
        _peers.Dispose();
        _clients.Dispose();
        _loop.Stop();
        await first.ConfigureAwait(false);
        await loop.ConfigureAwait(false);
        _storage.Close();
        await storage.ConfigureAwait(false);
        await ports.ConfigureAwait(false);
    }

    /// <summary>Stops the server cleanly. The server completes its writes and closes its connections.</summary>
    public void Stop() => _loop.Stop();

    /// <inheritdoc/>
    public void Dispose()
    {
        _peers.Dispose();
        _clients.Dispose();
        _storage.Dispose();
        _loop.Dispose();
        _trace?.Dispose();
        _claim.Dispose();
    }

    private static T Listening<T>(int port, Func<T> listen)
    {
        try
        {
            return listen();
        }
        catch (AddressInUseException e)
        {
            throw new UserError($"port {port} is in use: {e.Message}; stop that process, or configure another port");
        }
    }
}

/// <summary>Lets a test observe each step of a server and choose the server's random numbers.</summary>
/// <param name="Steps">Observes every step of the ZAB core.</param>
/// <param name="Draw">Returns 64 random bits.</param>
public sealed record Onlooker(IStepObserver<Zab.NodeState, Zab.Input, Zab.Effect> Steps, Func<ulong> Draw);
