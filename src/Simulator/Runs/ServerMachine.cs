using System.Net;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;
using Reference.Deterministic.SpecialClients;
using Reference.Deterministic.Watching.Hosts;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;

namespace Reference.Deterministic.Runs;

/// <summary>Simulates a machine that runs the production code of an ensemble server, a broker or a node.</summary>
/// <remarks>The settings make log segments small and snapshots frequent, so that even a short run creates many of both.
/// Idle followers fetch rarely, which speeds up the simulation. Timeouts that detect failures have their default
/// values in a calm run, and are short in others.</remarks>
internal sealed class ServerMachine
{
    public const int SegmentBytes = 8 * 1024, ExpiryCheckMs = 50_000, HurriedRetentionCheckMs = 10_000;

    private const int PeerPort = 2888, RestartUs = 2_000_000, ControllerIds = 10;

    private static readonly StorageLimits AsIfLarge =
        new() { LogsWithoutJournal = 2, OpenFiles = 16, MoveStepBytes = 200, MinLentBytes = 200, MaxLentFiles = 4 };

    private readonly ClusterSimulation _run;
    private readonly Machine _machine;
    private bool _hasDataLogDir, _owesLossReport;

    public ServerMachine(ClusterSimulation run, int machine)
    {
        (_run, Machine) = (run, machine);
        var slownessMs =
            IsBroker ? run.Plan.DiskSlownessMs : (run.Plan.Mix?.EnsembleSlownessMs ?? 0) * Plan.IdOf(machine);
        string[] mounts = IsBroker && run.Plan.HasTwoLogDirs ? ["a", "b"] : [""];
        _machine = new(run.Scheduler, run.Network, machine,
            clock => new(run.Scheduler, clock) { Root = "volume-1", SlownessUs = slownessMs * 1000L, Mounts = mounts });
        Disk.PageCache = new(Clock);
        LogDirs = mounts is [_] ? [Disk] : [.. mounts.Select(mount => new Subfolder(Disk, mount))];
    }

    public int Machine { get; }

    public Clock Clock => _machine.Clock;

    public Disk Disk => _machine.Disk;

    /// <summary>The folders of <see cref="Disk"/> that the server uses.</summary>
    public IDisk[] LogDirs { get; }

    /// <summary>The running process, or null while the server is down.</summary>
    public Process? Process => _machine.Process;

    /// <summary>The checks of the broker's latest process, until it is killed.</summary>
    public BrokerIoChecks? Duties { get; private set; }

    /// <summary>Whether the simulation has corrupted a file of this server. If so, the server may stop and report the
    /// damage.</summary>
    public bool IsCorrupted { get; set; }

    /// <summary>Whether the server has run on a backup. It may then ask to have its newer metadata removed.</summary>
    public bool IsRestored { get; set; }

    /// <summary>The calls for which the disk has reported an error to the running process, which may then stop.
    /// </summary>
    public List<FaultedIoCall> FailedCalls { get; } = [];

    /// <summary>The number of faults that currently keep the server from starting.</summary>
    public int Outages { get; set; }

    public bool IsBroker => Plan.IsBroker(Machine);

    public bool IsNode => _run.Plan.Mix is { Nodes: not RoleLayout.None };

    public bool IsInEnsemble => !IsBroker || _run.Plan.Mix is { Nodes: RoleLayout.Combined };

    /// <summary>Controllers and brokers can't share a <c>node.id</c>.</summary>
    public int Id => Plan.IdOf(Machine) + (IsNode && !IsBroker ? ControllerIds : 0);

    /// <summary>The ensemble servers that this server's config file lists.</summary>
    public ImmutableArray<ServerMachine> Voters { get => field.IsDefault ? _run.EnsembleServers : field; set; }

    /// <summary>Whether this machine runs no ensemble server at present. A combined node is then only a broker.
    /// </summary>
    public bool IsRetired { get; set; }

    public bool ShouldRun => IsBroker || !IsRetired;

    /// <summary>The operator's mistake for which the server may refuse to run, or null.</summary>
    public Misconfiguration? Mistake { get; set; }

    /// <summary>Whether the server's steps count as those of the run's cluster.</summary>
    public bool IsWatched { get; set; } = true;

    public bool IsHurried => _run.Plan.Mix is { Focus: not FaultFocus.Calm };

    /// <summary>Whether this ensemble server serves nobody without a login.</summary>
    public bool IsGuarded => IsSecured && Machine == Plan.FourthServer;

    public bool IsObserver => Machine == Plan.FourthServer && _run.Plan.Mix!.Fourth == FourthServerRole.Observer;

    /// <summary>Whether only this server's own settings list it.</summary>
    public bool IsJoiner => Machine == Plan.FourthServer && _run.Plan.Mix!.Fourth == FourthServerRole.Joiner;

    public string PeerAddress => $"{Endpoint.Host}:{PeerPort}";

    public bool IsServing => _machine.IsServing;

    /// <summary>An ensemble server that has lost its disk serves a moment before it can vote again.</summary>
    public bool IsReady => IsServing && _machine.EnsembleServer?.Monitored.WhyNotReady is null;

    /// <summary>What <c>/health</c> would report without asking the event loops.</summary>
    public string? WhyNotHealthy => (_machine.Node?.Monitored ?? _machine.EnsembleServer?.Monitored)?.WhyNotHealthy;

    public string Name => Plan.NameOf(Machine);

    /// <summary>The moment at which the broker has opened its logs, and is about to register.</summary>
    public string CueOfRecovery => $"{Name} has recovered";

    /// <summary>The host and port to which clients connect.</summary>
    public (string Host, int Port) Endpoint => (Network.HostOf(Machine), IsBroker ? 9092 : 2181);

    /// <summary>Where ZooKeeper's clients connect.</summary>
    public string Address => $"{Endpoint.Host}:{(IsNode ? NodeConfig.Port : Endpoint.Port)}";

    /// <summary>Starts the server's simulated process, unless it already runs or a fault keeps it down.</summary>
    public void Start()
    {
        if (Process is not null || Outages > 0 || !ShouldRun) return;
        Log(LogLine.OfRepair, "the process starts");
        FailedCalls.Clear();
        _machine.Start(IsBroker || IsNode ? RunBroker : RunEnsembleServer, OnCrash);
    }

    /// <summary>Asks the process to shut down, like SIGTERM.</summary>
    public void Stop() => _machine.Stop();

    public void Kill(bool losesPower = false)
    {
        if (Duties is not null) _owesLossReport = Duties.OwesLossReport || (losesPower && IsServing);
        Duties = null;
        _machine.Kill(losesPower);
    }

    public void EmptyDisk()
    {
        Log(LogLine.OfFault, "the disk is replaced by an empty one");
        Disk.Erase();
        (IsCorrupted, _hasDataLogDir, _owesLossReport) = (false, false, false);
    }

    public void EmptyOneFolder()
    {
        if (LogDirs.Length == 1)
        {
            EmptyDisk();
            return;
        }
        var folder = LogDirs[_run.Scheduler.Random.Next(LogDirs.Length)];
        Log(LogLine.OfFault, $"the disk of {folder.Root} is replaced by an empty one");
        folder.DeleteFolder("");
        folder.FlushFolder("");
        _owesLossReport = false;
    }

    /// <summary>Ends the role of a server that is no member any more, and deletes its part of the disk.</summary>
    public void Retire()
    {
        IsRetired = true;
        EmptyEnsembleFolder();
    }

    private void EmptyEnsembleFolder()
    {
        if (!IsBroker) EmptyDisk();
        else LogDirs[0].DeleteFolder(FolderSurvey.EnsembleFolder);
        Disk.FlushFolder("");
    }

    private bool IsSecured => _run.Plan.Mix is { IsSecured: true };

    private ClientKinds ExtraClients => (ClientKinds)(_run.Plan.Mix?.Visitors ?? 0);

    private MachineLogger Logs => new(Log) { Failed = e => _run.Crashed(this, e) };

    public void Log(string source, string text) => _run.Log(Machine, source, text);

    /// <summary>Restarts a server that has crashed because of a full, failing or corrupted disk. A corrupted disk is
    /// emptied first. A crash for any other reason is reported as a bug.</summary>
    private void OnCrash(Exception e)
    {
        Log(LogLine.OfFault, $"the process ends: {e.Message}");
        Kill();
        if (e is CorruptFileException or UserError && IsCorrupted) EmptyDisk();
        else if (e is UserError && IsRestored && e.Message.Contains("older backup", StringComparison.Ordinal))
            EmptyEnsembleFolder();
        else if (e is UserError && Mistake is not null) Mistake.Refusal = e.Message;
        else if (!(e is DiskException disk && (disk.IsFull || FailedCalls.Count > 0 || Disk.ReadOnlyMount is not null)))
            _run.Crashed(this, e);
        _run.Scheduler.After(RestartUs, Start);
    }

    private Task RunEnsembleServer()
    {
        var settings = new EnsembleSettings
        {
            MyId = Id,
            DataDir = Disk.Root,
            ClientAddress = IPEndPoint.Parse(Address),
            CheckInvariants = true,
            Servers = Peers(areObservers: false),
            Observers = Peers(areObservers: true),
            ReadOnlyModeEnabled = _run.Plan.Mix is { HasReadOnlyMode: true },
            SnapCount = _run.Plan.Mix?.SnapCount ?? 300,
            ReconfigEnabled = _run.Members is not null,
            SuperDigest = _run.Members?.SuperDigest,
        };
        if (IsHurried) settings = settings with { TickTime = 300, MinSessionTimeout = 600 };
        if (_run.Plan.Mix is { HasFiveVoters: true } && Id % 2 == 0)
            settings = settings with { RetainedTransactions = 0 };
        if (IsSecured) settings = SecuritySettings.AddTo(settings, IsGuarded);
        settings = SpecialClientRunner.AddLimitsTo(settings, ExtraClients);
        var hooks = NewHooks(settings);
        _hasDataLogDir |= _run.Plan.Mix is { MovesEnsembleLogs: true } && _run.Scheduler.Random.Next(4) == 0;
        if (_hasDataLogDir)
        {
            hooks = hooks with { LogDisk = new Subfolder(Disk, "log") };
            hooks.LogDisk.CreateFolder("");
            settings = settings with { DataLogDir = hooks.LogDisk.Root };
        }
        return _machine.RunEnsembleServer(
            () => EnsembleServer.Open(settings, _machine.Network, Disk, Clock, Logs, hooks));
    }

    private MonitoredServer NewWatch() =>
        new(Name, _machine, _run.Checker, _run.Partitions, () => IsCorrupted || FailedCalls.Count > 0)
        {
            LivesWithFaults = _run.Plan.Mix is { LivesWithFaults: true },
            Transactions = _run.Transactions,
        };

    private EnsembleTestHooks NewHooks(EnsembleSettings settings) => new(!IsWatched ? null!
        : new EnsembleIoChecks(NewWatch(), settings,
            _run.Ensemble.Of(Id, cue => _run.Triggers.Give(Machine, cue), settings.Servers.Keys)),
        () => (ulong)_run.Scheduler.Random.NextInt64());

    private ImmutableSortedDictionary<int, (string, int)> Peers(bool areObservers) =>
        Voters
            .Where(server => server.IsObserver == areObservers && (IsJoiner || !server.IsJoiner))
            .ToImmutableSortedDictionary(server => server.Id, server => (server.Endpoint.Host, PeerPort));

    private Task RunBroker()
    {
        var settings = new BrokerSettings
        {
            BrokerId = Id + (Mistake?.IdOffset ?? 0),
            Listener = Endpoint,
            Advertised = Endpoint,
            LogDir = LogDirs[0].Root,
            ZooKeeperConnect = string.Join(',', _run.EnsembleServers.Select(s => s.Address)),
            ZooKeeperConnectionTimeoutMs = 10 * Plan.MinuteMs,
            CheckInvariants = true,
            LogFlushIntervalMessages = _run.Plan.BrokersFlush ? null : long.MaxValue,
            LogSegmentBytes = SegmentBytes,
            LogPreallocate = _run.Plan.Mix is { Preallocates: true },
            OffsetsTopicNumPartitions = 1,
            OffsetsTopicReplicationFactor = Plan.PerKind,
            OffsetsTopicSegmentBytes = SegmentBytes,
            LeaderImbalanceCheckIntervalSeconds = 45,
            ReplicaFetchWaitMaxMs = 8000,
            HighWatermarkCheckpointIntervalMs = 25_000,
            TransactionLogSegmentBytes = SegmentBytes,
            OffsetsRetentionCheckIntervalMs = ExpiryCheckMs,
            TransactionalIdExpirationCheckIntervalMs = ExpiryCheckMs,
            GroupMinSessionTimeoutMs = 1000,
        };
        if (IsHurried)
            settings = settings with
            {
                ZooKeeperSessionTimeoutMs = 2000,
                ReplicaLagTimeMaxMs = 1500,
                ReplicaFetchWaitMaxMs = 700,
                HighWatermarkCheckpointIntervalMs = 5000,
                LeaderImbalanceCheckIntervalSeconds = 10,
                GroupInitialRebalanceDelayMs = 200,
                Consumers = settings.Consumers with
                {
                    Protocol = new() { Timeouts = new(SessionMs: 3000, HeartbeatIntervalMs: 1000) },
                },
                LogRetentionCheckIntervalMs = HurriedRetentionCheckMs,
                TransactionTimeoutCheckIntervalMs = 1000,
                LogCleanerBackoffMs = 5000,
                LogCleanerDedupeBufferSize = 200 * Id,      // a few dozen keys at most, so that passes end early
                LogSegmentDeleteDelayMs = 2000,
            };
        if (_run.Plan.Mix is { HasRacks: true })
            settings = settings with { Rack = $"{Id % 2 + 1}", RackAwareFetch = true };
        settings = SpecialClientRunner.AddLimitsTo(settings, ExtraClients);
        if (IsSecured && IsBroker) settings = SecuritySettings.AddTo(settings);
        if (IsNode) settings = _run.NodeConfig.AddTo(settings, this);
        // Like a container, a node formats its empty folders at each start.
        if (IsNode && (Mistake ?? new()).Cluster is { } cluster)
            new NodeStorage(settings, _machine.FolderAt).Format(cluster, [], []);
        var duties = Duties = new(NewWatch(), settings) { OwesLossReport = Duties?.OwesLossReport ?? _owesLossReport };
        if (IsWatched) Process!.Start(new NodeHealthMonitor(NewWatch(), _machine).RunAsync);
        return _machine.RunBroker(settings, Logs, LogDirs, own => !IsWatched ? own : duties.AddTo(own with
        {
            // Odd topics may lose records by their settings, and come back under the same name.
            Replicas = (id, first) =>
            [
                .. id.Topic.StartsWith(FuzzedRequests.Prefix) ? own.Replicas(id, first)
                    : _run.Triggers.AddTo(Machine,
                        [.. own.Replicas(id, first), _run.Partitions.Of(settings, id, first)]),
                _run.Transactions.OfReplica(Id, id),
                _run.Theorems.Of(Id, id, first),
            ],
            Registrar = (given, first) =>
            {
                _run.Triggers.Give(Machine, CueOfRecovery);
                return own.Registrar(given, first);
            },
            Controller = (given, first) => _run.Triggers.AddTo(Machine, own.Controller(given, first)),
            Groups = (partition, given) => _run.Triggers.AddTo(Machine,
                [.. own.Groups(partition, given), _run.Coordinators.OfGroups(partition)]),
            Transactions = (partition, given) => _run.Triggers.AddTo(Machine,
            [
                .. own.Transactions(partition, given), _run.Coordinators.OfTransactions(partition),
                _run.Transactions.OfCoordinator(Id, partition),
            ]),
        }), Id % 2 == 0 ? null : AsIfLarge, IsInEnsemble ? NewHooks(ControllerNode.EnsembleOf(settings)) : null,
            IsWatched ? duties.Around : null);
    }
}
