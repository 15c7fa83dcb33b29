using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Reference.Broker.Access;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Logins;
using Reference.Broker.Monitoring;
using Reference.Broker.Partitions;
using Reference.Broker.Quotas;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Broker.Transactions;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

[assembly: InternalsVisibleTo("Reference.Testing")]

namespace Reference.Broker;

/// <summary>Contains functions that create observers for the broker's state machines. An observer sees each step of a
/// state machine, for example to check invariants.</summary>
public sealed record BrokerObservers
{
    public static readonly BrokerObservers None = new();

    public ObserversOf<ControllerSettings, ControllerState> Controller { get; init; } = (_, _) => [];

    public ObserversOf<RegistrarSettings, RegistrarState> Registrar { get; init; } = (_, _) => [];

    public ReplicaObservers Replicas { get; init; } = (_, _) => [];

    public GroupObservers Groups { get; init; } = (_, _) => [];

    /// <summary>Creates the observers of the transaction coordinator for one partition of its log.</summary>
    internal Func<int, TransactionSettings,
        IReadOnlyList<IStepObserver<TransactionsState, TransactionInput, TransactionEffect>>> Transactions
    { get; init; } = (_, _) => [];

    /// <summary>Runs after each batch of work on the event loop of the broker's partitions, for example to flush the
    /// trace file.</summary>
    public Action? AfterBatch { get; init; }

    /// <summary>Receives the broker's id before any observer is created. The settings may have none.</summary>
    public Action<BrokerId>? Identified { get; init; }
}

/// <summary>Creates objects that observe each step of a state machine, for example to check invariants. The broker uses
/// this delegate for two state machines: the controller, and the one that registers the broker in ZooKeeper.</summary>
public delegate IReadOnlyList<IStepObserver<TState, Input, Effect>> ObserversOf<in TSettings, TState>(
    TSettings settings, TState first);

/// <summary>Runs a complete broker. The broker stores partitions and serves clients. It can also become the cluster's
/// controller.</summary>
/// <param name="settings">The settings from the broker's file.</param>
/// <param name="network">The network that the broker uses.</param>
/// <param name="disk">The first log directory.</param>
/// <param name="clock">The clock that the broker uses.</param>
/// <param name="logs">Creates the loggers of the broker's parts.</param>
/// <param name="observers">Observers for the broker's protocol steps.</param>
public sealed partial class KafkaBroker(BrokerSettings settings, INetwork network, IDisk disk, IClock clock,
    ILoggerFactory logs, BrokerObservers observers) : IAsyncDisposable
{
    private const int ShutdownAnswerMs = 5000, MinProbeRoundMs = 1000, PeerResponseMs = 3000;

    private readonly ILogger _log = logs.CreateLogger("broker");
    private readonly AuditLog _audit = new(logs, clock);
    private readonly CancellationTokenSource _closing = new();
    private readonly List<Task> _running = [];
    private readonly ElectionCounter _elections = new();
    private LogDirs? _dirs;
    private EnsembleSession? _session;
    private BrokerCluster? _cluster;
    private LogFolders? _folders;
    private HostedPartitions? _partitions;
    private GroupHost? _groups;
    private TransactionHost? _transactions;
    // A marker waits for replication, so verifications have connections of their own.
    private PeerRequests? _markerLinks, _verificationLinks;
    private QuotaAccounts? _quotas;
    private ControllerHost? _controller;
    private RegistrarHost? _registrar;
    private ProducerIds? _producerIds;
    private KafkaServer? _server;
    private Task? _failed;
    private bool _registered;

    /// <summary>The disks of <see cref="BrokerSettings.OtherLogDirs"/>. By default, the broker opens those folders in
    /// the file system.</summary>
    public IReadOnlyList<IDisk>? OtherDisks { get; init; }

    /// <summary>The network for the session with the ensemble, if it differs from the broker's.</summary>
    internal INetwork? EnsembleNetwork { get; init; }

    /// <summary>The broker's id. If the settings have none, it is −1 until the broker has started.</summary>
    public int Id => settings.BrokerId;

    /// <summary>The address on which the broker listens for other brokers, or null if the broker hasn't started
    /// yet.</summary>
    public IPEndPoint? Endpoint => Endpoints.GetValueOrDefault(settings.InterBrokerListenerName);

    /// <summary>The address on which each listener listens, by name. Empty until the broker has started.</summary>
    public ImmutableDictionary<string, IPEndPoint> Endpoints { get; private set; } = [];

    /// <summary>The object that provides the broker's status to the admin port. While the broker is starting, the
    /// object reports only how far the startup has come.</summary>
    public IMonitored Monitored { get; private set; } =
        new StartingBroker(settings.BrokerId, "connecting to the ensemble");

    /// <summary>The clock of the group coordinators, if a test moves it without the broker's other timeouts.</summary>
    internal IClock? GroupClock { get; init; }

    /// <summary>Lets a test stand between the connections and the handler of their requests.</summary>
    internal Func<IRequestHandler, IRequestHandler> Intercept { get; init; } = handler => handler;

    internal StorageLimits Storage { get; init; } = new();

    /// <summary>The parts that a test looks into. They exist once the broker has started.</summary>
    internal BrokerParts Parts => new(_cluster!, _session!, _controller!, _partitions!, _groups!);

    private LogDirs Dirs => _dirs ??= new(disk, settings, OtherDisks, Storage);

    /// <summary>Starts the broker and registers it in ZooKeeper. The task completes when the broker can serve
    /// clients.</summary>
    /// <exception cref="UserError">The broker can't start, and the message tells the operator what to do.</exception>
    /// <exception cref="CorruptFileException">A log is damaged.</exception>
    public async Task StartAsync()
    {
        try
        {
            await StartPartsAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            throw new UserError($"the broker can't use the ensemble at zookeeper.connect={settings.ZooKeeperConnect}: "
                + EnsembleTroubles.Explain(e));
        }
    }

    private async Task StartPartsAsync()
    {
        LockLogDir();
        var check = await JoinEnsemble().ConfigureAwait(false);
        Monitored = new StartingBroker(settings.BrokerId, "opening its logs");
        await OpenLogs(check.Topics).ConfigureAwait(false);
        await LoadAclsAsync().ConfigureAwait(false);
        var logins = await OpenLoginsAsync().ConfigureAwait(false);
        var endpoints = Listen(logins);
        await Register(check.Cluster, endpoints).ConfigureAwait(false);
        _session!.CheckLaterSessions((check with { Cluster = _cluster!.ClusterId }).BeforeSessionAsync);
        _log.LogInformation("broker {Id} of cluster {Cluster} serves clients at {Endpoints}",
            settings.BrokerId, _cluster.ClusterId, string.Join(", ", endpoints));
    }

    /// <summary>This task fails if an error stops the broker. After a regular shutdown, the task completes
    /// normally.</summary>
    public Task Failed => _failed ??= WatchAsync();

    /// <summary>Flushes the logs and stops the broker. With <c>controlled.shutdown.enable</c>, a registered broker
    /// first asks the controller to choose new leaders for its partitions.</summary>
    public async Task StopAsync()
    {
        if (settings.ControlledShutdownEnable && _cluster is not null && _cluster.SelfEpoch != BrokerEpoch.Unknown)
            await HandOverLeadership().ConfigureAwait(false);
        await DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Stops the broker, but doesn't ask the controller to choose new leaders for the broker's
    /// partitions.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_closing.IsCancellationRequested) return;
        await _closing.CancelAsync().ConfigureAwait(false);
        _server?.Dispose();
        _controller?.Close();
        _registrar?.Close();
        if (_partitions is { Completion.IsFaulted: false }) await _partitions.Close().ConfigureAwait(false);
        _groups?.Close();
        _markerLinks?.Dispose();
        _verificationLinks?.Dispose();
        if (_session is not null) await _session.DisposeAsync().ConfigureAwait(false);
        _producerIds?.Dispose();
        _dirs?.Dispose();
    }

    /// <summary>Locks the log directories, unless this broker has already locked them.</summary>
    /// <exception cref="UserError">Another process uses a log directory.</exception>
    public void LockLogDir() => Dirs.Lock();

    /// <summary>Settles the broker's id, and connects to the ensemble. Returns the check that the ensemble has
    /// passed.</summary>
    private async Task<ClusterCheck> JoinEnsemble()
    {
        var meta = Dirs.ReadMeta();
        if (settings.BrokerId >= 0) Dirs.CheckOwner(settings.BrokerId);
        else if (meta is not null) settings = settings with { BrokerId = meta.BrokerId };
        else if (!settings.BrokerIdGenerationEnable)
            throw new UserError("the broker has no id. Set broker.id, or broker.id.generation.enable=true");
        string[] topics = [.. Dirs.Partitions.Select(p => p.Topic).Distinct()];
        var check = new ClusterCheck(Dirs.Roots, settings.ZooKeeperConnect, meta?.ClusterId, topics);
        var ensemble = new EnsembleStart(settings, EnsembleNetwork ?? network, clock, logs.CreateLogger("ensemble"));
        _session = ensemble.NewSession();
        var id = await ensemble.OpenAsync(_session, check, _closing.Token).ConfigureAwait(false);
        settings = settings with { BrokerId = id };
        observers.Identified?.Invoke(new(id));
        _cluster = new(settings, _session, network, clock, logs.CreateLogger("cluster"), _closing.Token)
        {
            ClusterId = meta?.ClusterId ?? "",
        };
        return check;
    }

    private async Task OpenLogs(IEnumerable<string> topics)
    {
        await _cluster!.Configs.ReadBroker().ConfigureAwait(false);
        await _cluster.Configs.ReadUncached(topics).ConfigureAwait(false);
        await _cluster.Entities.RefreshAsync().ConfigureAwait(false);
        var log = logs.CreateLogger("log");
        var assigned = Dirs.NeedsAssignment ? await _cluster.ReadAssigned().ConfigureAwait(false) : [];
        _folders = LogFolders.Open(
            Dirs, clock, topic => LogSettings.Of(_cluster.ConfigOf(topic)), BootId.Read(), log, assigned);
        foreach (var folder in _folders.All) folder.LogsWithoutJournal = Storage.LogsWithoutJournal;
        _partitions = new(settings, _folders, _cluster, clock, logs.CreateLogger("partitions"), observers.Replicas,
            observers.AfterBatch);
        foreach (var pool in Dirs.Pools) _partitions.Watch(pool.Failed);
        _groups = new(settings, _partitions, GroupClock ?? clock, logs.CreateLogger("groups"), observers.Groups);
        var controller = ControllerSettingsOf(settings) with { FoldersIgnoreCase = Dirs.IgnoresCase };
        _controller = new(
            controller,
            () => new(Random.Shared.Next(), Random.Shared.Next()),
            _cluster.Connect, network, clock, logs.CreateLogger("controller"),
            [_elections, .. observers.Controller(controller, ControllerState.Initial)])
        {
            ControlPlane = settings.ControlPlaneListenerName,
            Dialer = _cluster.Dialer,
        };
        _cluster.Configs.Changed += FollowDefaults;
        FollowDefaults();

        void FollowDefaults() => _controller.FollowDefaults(() =>
            new(_cluster.Settings.MinInsyncReplicas, _cluster.Settings.UncleanLeaderElectionEnable));
    }

    /// <summary>Opens the broker's ports, and returns the addresses to advertise.</summary>
    private ImmutableArray<Endpoint> Listen(ImmutableDictionary<string, LoginDesk> logins)
    {
        var dispatch = new RequestDispatch(StartHandlers());
        var log = logs.CreateLogger("port");
        var memory = new ClientMemory(settings.QueuedMaxBytes, "queued.max.bytes", clock, log);
        var guarded = Guard(new MutationGate(dispatch, _quotas!, _cluster!), dispatch);
        // These quotas stand before the check of rights, so that refused requests count too.
        var handler = Intercept(new QuotaGate(guarded, _quotas!, clock));
        _server =
            new(network, handler, settings.SocketRequestMaxBytes, settings.ConnectionsMaxIdleMs, memory, clock, log)
            {
                Tls = (_cluster!.Tls, _audit),
                Logins = logins,
                Limits = NewConnectionLimits(),
            };
        (Endpoints, var advertised) = BrokerPorts.Open(_server, settings.Listeners);
        return advertised;
    }

    private RequestTable StartHandlers()
    {
        var (cluster, partitions, controller) = (_cluster!, _partitions!, _controller!);
        var topics = new TopicCreation(settings, cluster, controller, clock, _log);
        _producerIds = new(cluster);
        var groups = new GroupApis(settings, cluster, _groups!, topics);
        var acls = new AclRequests(_acls, _acls is null ? null : new(_acls, clock, _closing.Token));
        // A program that hosts a broker and brings its own loggers also decides their levels.
        var loggers = logs is LogLevels levels ? new LoggerRequests(settings.BrokerId, levels) : null;
        var transactions = StartTransactions(topics);
        _quotas = new(settings.Quotas, clock, _audit);
        _quotas.Follow(cluster);
        var inner = new InnerHandlers(partitions.Operators, partitions.Contacts, transactions, _transactions!, acls,
            new CredentialRequests(cluster.Entities), new QuotaRequests(cluster, _quotas), loggers);
        return new(cluster, partitions, controller, topics, new ConfigDescription(settings, cluster),
            new ConfigAlteration(settings, cluster, partitions.OnClusterChanged), _producerIds, groups,
            new ConsumerZnodes(cluster), new ControllerOrders(cluster, partitions, controller, _log), inner);
    }

    private TransactionApis StartTransactions(TopicCreation topics)
    {
        _markerLinks = new(_cluster!, clock, settings.OffsetsCommitTimeoutMs + (long)PeerResponseMs);
        _verificationLinks = new(_cluster!, clock, PeerResponseMs);
        var markers = new MarkerSender(_cluster!, _groups!, _markerLinks);
        _transactions = new(_groups!.Loop, markers, GroupClock ?? clock, observers.Transactions.Invoke);
        var lookup = new CoordinatorLookup(_cluster!, topics);
        var apis = new TransactionApis(_cluster!, _transactions, _producerIds!, lookup, _verificationLinks);
        _partitions!.Verifier = apis.VerifyAsync;
        return apis;
    }

    private ConnectionLimits NewConnectionLimits()
    {
        ConnectionLimits.CheckHosts(settings);
        var rates = new ConnectionRates(() => _cluster!.Settings, _quotas!, clock, _audit);
        return new(() => _cluster!.Settings, rates, _audit);
    }

    /// <summary>Starts all parts of the broker, and waits for its first registration.</summary>
    private async Task Register(string? cluster, ImmutableArray<Endpoint> endpoints)
    {
        var waitMs = 2 * settings.ZooKeeperSessionTimeoutMs;
        await BrokerIdentity.AwaitFreeAddressesAsync(_cluster!, endpoints, waitMs, clock, _closing.Token)
            .ConfigureAwait(false);
        var registration =
            new RegistrarSettings(_cluster!.Self, endpoints, Dirs.RegistrationName, LogDirs.NewId(), waitMs)
            {
                Rack = settings.Rack,
            };
        var unregistered = RegistrarState.Start(cluster, _folders!.TailKept, _folders.Lost);
        RegistrationEvents events = new(Join, OnRegistered, OnUnregistered, _folders.MarkTailKept);
        _registrar = new(registration, unregistered, events, clock, logs.CreateLogger("registration"),
            observers.Registrar(registration, unregistered));
        _running.AddRange(
        [
            _groups!.RunAsync(), _controller!.RunAsync(), _registrar.RunAsync(),
            _partitions!.Completion, _session!.Faulted, _cluster.Background.Failed, _server!.RunAsync(),
        ]);
        Monitored =
            new BrokerMonitor(_cluster, _session, _partitions, _groups, _controller, _elections, _registrar, _server)
            {
                Transactions = _transactions,
                Audit = _audit,
                Acls = _acls,
                Quotas = _quotas,
                Disks = WatchDisks(),
            };
        _session.Add(_registrar.Listener);
        _cluster.Configs.Changed += _partitions.OnClusterChanged;
        _session.Add(new ConfigWatch(_cluster, _partitions.OnClusterChanged));
        await await Task.WhenAny([_registrar.FirstRegistration, Failed]).ConfigureAwait(false);
    }

    private void Join(string cluster)
    {
        Dirs.Join(settings.BrokerId, cluster);
        _cluster!.ClusterId = cluster;
    }

    /// <summary>Stores the new broker epoch after this broker has registered in ZooKeeper. The first call also starts
    /// the broker's controller state machine, which requires a registered broker.</summary>
    private void OnRegistered(BrokerEpoch epoch)
    {
        _cluster!.SelfEpoch = epoch;
        if (!_registered) _session!.Add(_controller!.Listener);
        _registered = true;
    }

    /// <summary>Makes the broker refuse the commands of all controllers until the broker is registered again.
    /// Meanwhile, the broker still leads and follows the same partitions.</summary>
    /// <remarks>If another broker leads a partition by now, the ensemble refuses this broker's ISR writes. Followers
    /// refuse its leader epoch.</remarks>
    private void OnUnregistered() => _cluster!.SelfEpoch = BrokerEpoch.Unknown;

    private async Task WatchAsync()
    {
        if (_running.Count == 0) return;
        var ended = await Task.WhenAny([.. _running]).ConfigureAwait(false);
        if (_closing.IsCancellationRequested) return;
        await ended.ConfigureAwait(false);
        throw new InvalidOperationException("a part of the broker has ended, although the broker isn't stopping");
    }

    /// <summary>Asks the controller to make other brokers the leaders of this broker's partitions. If all attempts
    /// fail, the broker stops anyway.</summary>
    private async Task HandOverLeadership()
    {
        for (var attempt = 1; attempt <= settings.ControlledShutdownMaxRetries; attempt++)
        {
            try
            {
                var response = await AskForShutdown().ConfigureAwait(false);
                if (response is { Error: Wire.Protocol.ErrorCode.None, Remaining.Length: 0 }) return;
                _log.LogInformation("controlled shutdown: {Error}; this broker still leads {Count} partitions",
                    response.Error, response.Remaining.Length);
            }
            catch (IOException e)
            {
                _log.LogInformation("controlled shutdown: the request to the controller failed: {Reason}", e.Message);
            }
            await clock.Delay(settings.ControlledShutdownRetryBackoffMs, default).ConfigureAwait(false);
        }
    }

    private async Task<ControlledShutdownResponse> AskForShutdown()
    {
        using var connection = await _cluster!.Connect(new(_cluster.View.Controller), default).ConfigureAwait(false);
        var answer = connection.Send(Apis.ControlledShutdown,
            new ControlledShutdownRequest { BrokerId = settings.BrokerId, BrokerEpoch = _cluster.SelfEpoch.Value });
        using var timer = new CancellationTokenSource();
        if (await Task.WhenAny([answer, clock.Delay(ShutdownAnswerMs, timer.Token)]).ConfigureAwait(false) != answer)
            throw new IOException($"the controller doesn't respond within {ShutdownAnswerMs} ms");
        await timer.CancelAsync().ConfigureAwait(false);
        return await answer.ConfigureAwait(false);
    }

    private static ControllerSettings ControllerSettingsOf(BrokerSettings settings) =>
        new(new BrokerId(settings.BrokerId))
        {
            DefaultPartitions = settings.NumPartitions,
            MaxPartitions = settings.MaxPartitionsPerTopic,
            MaxReplicasPerBroker = settings.MaxReplicasPerBroker,
            DefaultReplicationFactor = settings.DefaultReplicationFactor,
            MinInsyncReplicas = settings.MinInsyncReplicas,
            UncleanLeaderElection = settings.UncleanLeaderElectionEnable,
            DeleteTopics = settings.DeleteTopicEnable,
            AutoLeaderRebalance = settings.AutoLeaderRebalanceEnable,
            LeaderImbalanceCheckMs = settings.LeaderImbalanceCheckIntervalSeconds * 1000,
            ProbeRoundMs = Math.Max(MinProbeRoundMs, settings.ReplicaLagTimeMaxMs / (Controller.PatientRounds + 1)),
            LeaderImbalancePercent = settings.LeaderImbalancePerBrokerPercentage,
        };
}
