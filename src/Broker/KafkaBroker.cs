using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Groups;
using Reference.Broker.Monitoring;
using Reference.Broker.Nodes;
using Reference.Broker.Partitions;
using Reference.Broker.Quotas;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Broker.Transactions;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker;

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
    private readonly ILogger _log = logs.CreateLogger("broker");
    private readonly AuditLog _audit = new(logs, clock);
    private readonly CancellationTokenSource _closing = new();
    private readonly List<Task> _running = [];
    private readonly ElectionCounter _elections = new();
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogDirs? _dirs;
    private EnsembleSession? _session;
    private ControllerDialer? _toControllers;
    private BrokerCluster? _cluster;
    private FeatureWatch? _features;
    private LogFolders? _folders;
    private HostedPartitions? _partitions;
    private MissedDeletions? _missedDeletions;
    private GroupHost? _groups;
    private TransactionHost? _transactions;
    private CoordinatorLookup? _lookup;
    // A marker waits for replication, so verifications have connections of their own.
    private PeerRequests? _markerLinks, _verificationLinks;
    private QuotaAccounts? _quotas;
    private ControllerHost? _controller;
    private RegistrarHost? _registrar;
    private ProducerIds? _producerIds;
    private KafkaServer? _server;
    private Task? _failed;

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

    /// <inheritdoc cref="KafkaServer.InterceptLogin"/>
    internal LoginInterceptor? InterceptLogin { get; init; }

    /// <summary>Returns why the controller role of the same node isn't healthy, or null.</summary>
    internal Func<string?> ControllerTrouble { get; set; } = () => null;

    internal StorageLimits Storage { get; init; } = new();

    /// <summary>Which folders are full or offline. The settings must not name the offline ones.</summary>
    internal FolderStates FolderStates { get; init; } = FolderStates.Unchecked;

    /// <summary>The parts that a test looks into. They exist once the broker has started.</summary>
    internal BrokerParts Parts =>
        new(_cluster!, _session!, _controller!, _partitions!, _groups!, _transactions!, _lookup!);

    private LogDirs Dirs => _dirs ??= new(disk, settings, OtherDisks, Storage) { States = FolderStates };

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
            throw new UserError($"the broker can't use the ensemble at {settings.EnsembleKey}="
                + $"{settings.ZooKeeperConnect}: " + EnsembleTroubles.Explain(e));
        }
    }

    private async Task StartPartsAsync()
    {
        LockLogDir();
        var check = await JoinEnsemble().ConfigureAwait(false);
        await (_features = new(_cluster!, _log)).StartAsync(_session!).ConfigureAwait(false);
        Monitored = new StartingBroker(settings.BrokerId, "opening its logs");
        await OpenLogs(check.Topics).ConfigureAwait(false);
        _missedDeletions = new(_cluster!, _partitions!.Orders, clock, _log);
        var roster = new KnownBrokersWatch(_cluster!, _controller!.FollowRoster, clock, _log);
        var caughtUp = Task.WhenAll(
            [_missedDeletions.StartAsync(_session!, _closing.Token), roster.StartAsync(_session!, _closing.Token)]);
        await await Task.WhenAny([caughtUp, _partitions.Completion, _cluster!.Background.Failed]).ConfigureAwait(false);
        await LoadAclsAsync().ConfigureAwait(false);
        var logins = await OpenLoginsAsync().ConfigureAwait(false);
        var endpoints = Listen(logins);
        await Register(check.Cluster, endpoints).ConfigureAwait(false);
        if (!_registered.Task.IsCompleted) return;      // The broker was stopped while it waited for its id.
        _session!.CheckLaterSessions((check with { Cluster = _cluster!.ClusterId }).BeforeSessionAsync);
        await check.RememberAsync(_session.Client).ConfigureAwait(false);
        await await Task.WhenAny([roster.EnterAsync(), Failed]).ConfigureAwait(false);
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
            await new LeadershipHandover(settings, _cluster, clock, _log).RunAsync().ConfigureAwait(false);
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
        Presence.Inbox.Close();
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
    private async Task<ClusterIdCheck> JoinEnsemble()
    {
        var meta = Dirs.ReadMeta();
        if (settings.BrokerId >= 0) Dirs.CheckOwner(settings.BrokerId);
        else if (meta is not null) settings = settings with { BrokerId = meta.BrokerId };
        else if (!settings.BrokerIdGenerationEnable)
            throw new UserError("the broker has no id. Set broker.id, or broker.id.generation.enable=true");
        string[] topics = [.. Dirs.Partitions.Select(p => p.Topic).Distinct()];
        var check = new ClusterIdCheck(Dirs.Roots, settings.ZooKeeperConnect, meta?.ClusterId, topics)
        {
            Key = settings.EnsembleKey,
            Broker = settings.BrokerId,
            Surveys = Dirs.Surveys,
        };
        var log = logs.CreateLogger("ensemble");
        if (settings.Node is not null)
            _toControllers = new(settings, ControllerPort.AsBroker,
                meta?.ClusterId ?? throw NodeStorage.NotFormatted(Dirs.Roots), EnsembleNetwork ?? network, clock, log);
        _toControllers?.Known.KeepIn(disk);
        var ensemble = _toControllers is null
            ? new EnsembleStart(settings, EnsembleNetwork ?? network, clock, log)
            : new(settings, _toControllers, clock, log, _toControllers.Known.Unlisted);
        _session = ensemble.NewSession();
        var id = await ensemble.OpenAsync(_session, check, _closing.Token).ConfigureAwait(false);
        settings = settings with { BrokerId = id };
        observers.Identified?.Invoke(new(id));
        _cluster = new(settings, _session, network, clock, logs.CreateLogger("cluster"), _closing.Token)
        {
            ClusterId = meta?.ClusterId ?? "",
        };
        if (_toControllers is not null)
            _cluster.Background.Run(_toControllers.Known.FollowAsync(_session, _closing.Token));
        return check;
    }

    private async Task OpenLogs(IEnumerable<string> topics)
    {
        await _cluster!.Configs.ReadBroker().ConfigureAwait(false);
        await _cluster.Configs.ReadUncached(topics).ConfigureAwait(false);
        await _cluster.Entities.RefreshAsync().ConfigureAwait(false);
        var log = logs.CreateLogger("log");
        var assigned = Dirs.NeedsAssignment ? await _cluster.ReadAssigned().ConfigureAwait(false) : [];
        foreach (var found in Dirs.Surveys) RestoredFolder.Prepare(found, log);
        _folders = LogFolders.Open(
            Dirs, clock, topic => LogSettings.Of(_cluster.ConfigOf(topic)), BootId.Read(), log, assigned);
        foreach (var folder in _folders.All) folder.Limits = Storage;
        _partitions = new(settings, _folders, _cluster, clock, logs.CreateLogger("partitions"), observers.Replicas,
            observers.AfterBatch, GroupClock);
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
            ReadRegistered = () => Registrations.TryReadLatestIdsAsync(_session!.Client),
        };
        _cluster.Configs.Changed += _ => FollowDefaults();
        FollowDefaults();

        void FollowDefaults() => _controller.FollowDefaults(() =>
            new(_cluster.Settings.MinInsyncReplicas ?? ReplicaCounts.Unset,
                _cluster.Settings.UncleanLeaderElectionEnable));
    }

    private async Task WatchAsync()
    {
        if (_running.Count == 0) return;
        var ended = await Task.WhenAny([.. _running]).ConfigureAwait(false);
        if (_closing.IsCancellationRequested) return;
        await ended.ConfigureAwait(false);
        throw new InvalidOperationException("a part of the broker has ended, although the broker isn't stopping");
    }

    internal static ControllerSettings ControllerSettingsOf(BrokerSettings settings) =>
        new(new BrokerId(settings.BrokerId))
        {
            DefaultPartitions = settings.NumPartitions,
            MaxPartitions = settings.MaxPartitionsPerTopic,
            MaxReplicasPerBroker = settings.MaxReplicasPerBroker,
            DefaultReplicationFactor = settings.DefaultReplicationFactor ?? ReplicaCounts.Unset,
            MinInsyncReplicas = settings.MinInsyncReplicas ?? ReplicaCounts.Unset,
            UncleanLeaderElection = settings.UncleanLeaderElectionEnable,
            DeleteTopics = settings.DeleteTopicEnable,
            AutoLeaderRebalance = settings.AutoLeaderRebalanceEnable,
            LeaderImbalanceCheckMs = settings.LeaderImbalanceCheckIntervalSeconds * 1000,
            ProbeRoundMs = ControllerSettings.ProbeRoundMsFor(settings.ReplicaLagTimeMaxMs),
            LeaderImbalancePercent = settings.LeaderImbalancePerBrokerPercentage,
        };
}
