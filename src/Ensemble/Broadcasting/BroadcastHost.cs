using Microsoft.Extensions.Logging;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;

namespace Reference.Ensemble.Broadcasting;

/// <summary>Gives a <see cref="BroadcastLoop"/> its storage and its port for other servers, and runs the three
/// together.</summary>
internal sealed class BroadcastHost : IDisposable
{
    private readonly BroadcastLoop _loop;
    private readonly EnsembleStorage _storage;
    private readonly PeerPort _peers;
    private Task _storing = Task.CompletedTask, _looping = Task.CompletedTask;

    /// <exception cref="UserError">The port is in use, or this machine doesn't have the server's address.</exception>
    public BroadcastHost(BroadcastLoop loop, EnsembleSettings settings, IDisk disk, Recovered recovered,
        INetwork network, IClock clock, ILoggerFactory loggers)
    {
        _loop = loop;
        loop.Storage = _storage =
            new(disk, recovered, settings.SnapRetainCount, loop.OnPersisted, clock, loggers.CreateLogger("storage"))
            {
                IdStored = loop.OnIdStored,
                KeepsHeadroom = settings.IsBehindController,
            };
        loop.CommitNote = new(disk);
        _peers = OpenPort(loop.PeerAddress?.Port ?? 0,
            () => new PeerPort(settings, network, clock, loop, loop.OnOpened, loggers.CreateLogger("peers"),
                loop.AllowsChanges, loop.PeerAddress)
            {
                PingLoop = loop.PingAsync,
                CallFailed = loop.OnCallFailed,
                OwnOrigin = () => loop.Origin,
            });
        loop.KeepLinks = _peers.Follow;
    }

    public PeerPort Peers => _peers;

    /// <summary>Runs until the loop is stopped. If an error forces the server to stop, this method throws it at once,
    /// and doesn't wait for the disk.</summary>
    /// <param name="serve">Serves the service's clients, until it is told to stop.</param>
    /// <param name="stopServing">Tells it to stop.</param>
    public async Task RunAsync(Func<Task> serve, Action stopServing)
    {
        _storing = _storage.RunAsync();
        _looping = _loop.RunAsync();
        var ports = Tasks.AllOrFirstFailureAsync([_peers.RunAsync(), serve()]);
        var first = await Task.WhenAny((Task[])[_storing, _looping, ports, _loop.Fault]).ConfigureAwait(false);
        ClosePort();
        stopServing();
        _loop.Stop();
        await first.ConfigureAwait(false);
        await _looping.ConfigureAwait(false);
        _loop.ResetEarlyCrashes();
        _storage.Close();
        await _storing.ConfigureAwait(false);
        await _loop.LastSnapshot.ConfigureAwait(false);     // it deletes files, which the next server may be reading
        await ports.ConfigureAwait(false);
    }

    /// <summary>After <see cref="RunAsync"/> has ended or failed, waits until nothing writes to the folder. Otherwise
    /// a process that lives on could disturb the next server in that folder.</summary>
    public async Task SettleAsync()
    {
        // Unlike a plain await, WhenAny doesn't throw the failure that RunAsync has already reported.
        await Task.WhenAny((Task[])[_looping]).ConfigureAwait(false);
        _storage.Close();
        await Task.WhenAny((Task[])[_storing]).ConfigureAwait(false);
        await _loop.LastSnapshot.ConfigureAwait(false);
    }

    /// <summary>Closes all links to other servers, and opens no new ones.</summary>
    public void ClosePort() => _peers.Dispose();

    public void Dispose()
    {
        ClosePort();
        _storage.Dispose();
        _loop.CommitNote.Dispose();
        _loop.Dispose();
    }

    public static T OpenPort<T>(int port, Func<T> listen)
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
