using Microsoft.Extensions.Logging;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.ClientProtocol;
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
    private const int VeilKeyBytes = 32;

    private readonly ServerFolders _folders;
    private readonly BroadcastHost _host;
    private readonly ClientPort _clients;
    private readonly EnsembleLoop _loop;
    private readonly OwnLine? _ownLine;
    private readonly TraceWriter? _trace;

    private EnsembleServer(ServerFolders folders, EnsembleSettings settings, INetwork network, IClock clock,
        ILoggerFactory loggers, EnsembleTestHooks? hooks)
    {
        _folders = folders;
        var recovered = folders.Recover(loggers.CreateLogger("storage"));
        try
        {
            settings = EarlierLines.AddTo(settings, folders.Disk);
            BroadcastLoop.CheckFolder(settings, recovered.Durable, loggers.CreateLogger("ensemble"));
            folders.Remember(settings, recovered.Durable);
        }
        catch
        {
            recovered.Log.Dispose();
            throw;
        }
        _trace = settings.Trace is { } path ? TraceWriter.Create(path) : null;
        _trace?.Veil = new(
            hidesAll: settings.Security.IsOn || settings.SuperDigest is not null, SecureRandom.Bytes(VeilKeyBytes));
        _loop = new EnsembleLoop(settings, recovered, clock, _trace, hooks?.Steps, loggers.CreateLogger("ensemble"));
        if (hooks is not null) _loop.Broadcast.NewId = hooks.NextRandom();
        _host = new(_loop.Broadcast, settings, folders.Disk, recovered, network, clock, loggers);
        var (log, audit) = (loggers.CreateLogger("clients"), new AuditLog(loggers, clock));
        _host.Peers.Audit = audit;
        _loop.LacksCertificate = _host.Peers.LacksCertificate;
        try
        {
            var portSettings =
                new ClientPortSettings { Ensemble = settings, ConnectTimeoutMs = settings.SessionlessCnxnTimeout };
            var nextRandom = hooks?.NextRandom ?? SecureRandom.Next;
            _clients = BroadcastHost.OpenPort(settings.ClientAddress.Port,
                () => new ClientPort(portSettings, network, clock, _loop, nextRandom, log, audit));
        }
        catch (UserError)
        {
            _host.Dispose();
            throw;
        }
        _loop.Attach(_loop.Broadcast.Storage, _clients);
        if (_loop.Broadcast.AllowsChanges)
            _loop.Broadcast.ApplyMembers =
                (_ownLine = new(settings, _clients, network, loggers.CreateLogger("ensemble"))).Run;
        else if (settings.ReconfigEnabled) log.LogWarning("reconfigEnabled has no effect: {Why}", settings.WhyFixed);
        if (_clients.PlainAddress is { } plain) log.LogInformation("listening for clients on {Address}", plain);
        if (SecureClientAddress is { } tls) log.LogInformation("listening for clients with TLS on {Address}", tls);
        if (settings.IsBehindController) return;
        foreach (var warning in
            ExposedPorts.Warnings(settings.Security, _clients.PlainAddress, SecureClientAddress, _host.Peers.Local))
            log.LogWarning("{Warning}", warning);
    }

    /// <summary>The address where clients connect.</summary>
    public System.Net.IPEndPoint ClientAddress => _clients.Local;

    /// <summary>The address of <c>secureClientPort</c>, or null if the server has none.</summary>
    public System.Net.IPEndPoint? SecureClientAddress => _clients.SecureAddress;

    /// <summary>The server's current status.</summary>
    public ServerStatus Status => _loop.Status;

    /// <inheritdoc cref="EnsembleLoop.LeaderId"/>
    internal int? LeaderId => _loop.LeaderId;

    /// <inheritdoc cref="EnsembleLoop.Leadership"/>
    internal QuorumProgress? Leadership => _loop.Leadership;

    /// <summary>The source of the monitoring data that this server publishes on its admin port.</summary>
    public IMonitored Monitored => _loop;

    /// <summary>Restores the server's state from its data folder, and opens its ports. The server responds to clients
    /// only after <see cref="RunAsync"/> is called.</summary>
    /// <exception cref="UserError">A folder or a port is in use, an address is wrong, or a folder belongs to another
    /// server, to Apache ZooKeeper or to a newer release.</exception>
    /// <exception cref="CorruptFileException">A file in the data folder is damaged.</exception>
    public static EnsembleServer Open(EnsembleSettings settings, INetwork network, IDisk disk, IClock clock,
        ILoggerFactory loggers) => Open(settings, network, disk, clock, loggers, null);

    /// <inheritdoc cref="Open(EnsembleSettings, INetwork, IDisk, IClock, ILoggerFactory)"/>
    /// <param name="hooks">Lets a test observe every step of ZAB and supply the random numbers, so that the test can
    /// repeat a run.</param>
    internal static EnsembleServer Open(EnsembleSettings settings, INetwork network, IDisk disk, IClock clock,
        ILoggerFactory loggers, EnsembleTestHooks? hooks)
    {
        var folders = new ServerFolders(settings, disk, loggers.CreateLogger("storage"), hooks?.LogDisk);
        try
        {
            return new(folders, settings, network, clock, loggers, hooks);
        }
        catch
        {
            folders.Dispose();
            throw;
        }
    }

    /// <summary>Runs the server until <see cref="Stop"/> is called. If an error forces the server to stop, this method
    /// throws the error's exception at once, and its last writes may go on (<see cref="SettleAsync"/>).</summary>
    public Task RunAsync() => _host.RunAsync(_ownLine is null ? _clients.RunAsync : ServeAsync, _clients.Dispose);

    /// <summary>Stops the server cleanly. The server completes its writes and closes its connections.</summary>
    public void Stop() => _loop.Stop();

    /// <summary>After <see cref="RunAsync"/> has ended or failed, waits until the server no longer writes to its
    /// folder. After that and <see cref="Dispose"/>, the folder can be opened again or deleted.</summary>
    public async Task SettleAsync()
    {
        await _host.SettleAsync().ConfigureAwait(false);
        if (_ownLine is not null) await _ownLine.Done.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _host.ClosePort();
        _clients.Dispose();
        _host.Dispose();
        _trace?.Dispose();
        _folders.Dispose();
    }

    private async Task ServeAsync()
    {
        await _clients.RunAsync().ConfigureAwait(false);
        await _ownLine!.Done.ConfigureAwait(false);
    }
}

/// <summary>Lets a test observe each step of a server and choose the server's random numbers.</summary>
/// <param name="Steps">Observes every step of the ZAB state machine.</param>
/// <param name="NextRandom">Returns 64 random bits.</param>
public sealed record EnsembleTestHooks(
    IStepObserver<Zab.NodeState, Zab.Input, Zab.Effect> Steps, Func<ulong> NextRandom)
{
    /// <summary>Stands for the folder <c>dataLogDir</c>.</summary>
    internal IDisk? LogDisk { get; init; }
}
