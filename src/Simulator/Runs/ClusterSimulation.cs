using System.Text.Json;
using Reference.Chaos;
using Reference.Clients.Kafka;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;
using Reference.Deterministic.SpecialClients;
using Reference.Deterministic.Watching;
using Reference.Hosting;
using Reference.Worlds.Zoo;

namespace Reference.Deterministic.Runs;

/// <summary>Runs one simulated cluster. Clients send requests while faults are injected. Then the cluster must recover,
/// and all data is read back and checked.</summary>
internal sealed class ClusterSimulation
{
    private const short AllReplicas = -1;
    private const int MaxStepsPerMinute = 3_000_000, MinutesToFinish = 15, Probes = 9, MaxLatencyMs = 20;
    private const int RetryMs = 300, SlowLinksMs = 5000, MembersMs = 3000, LongestPauseMs = 4000, ReadingUpMs = 100;
    private const double SlownessTolerance = 1.1;
    private static readonly TimeSpan HealTimeout = TimeSpan.FromSeconds(90), LongestStall = TimeSpan.FromSeconds(20);

    /// <summary>A dead consumer keeps its partitions for a session of 45 s, which begins again when the preferred
    /// replica takes over as coordinator. Its successor then hears of them in its next heartbeat.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(120);

    private readonly List<LogLine> _log = [];
    private readonly List<Minute> _minutes = [];
    private readonly HashSet<string> _answered = [];
    private readonly RunCoverage _reached = new();
    private readonly Dictionary<int, ServerMachine> _byMachine;
    private readonly ClusterAccess _access;
    private readonly Clock _clientClock;
    private Fingerprint _digest = new(seed: 0);
    private long _requests;
    private bool _isOver, _isReadingUp;

    private ClusterSimulation(Plan plan, IReadOnlyList<IoCallSite> places)
    {
        (Plan, Scheduler) = (plan, new(plan.Seed));
        if (plan.Bug is { } bug)
            (Scheduler.Rules, Scheduler.ActiveBugs) =
                (ZooBugs.Find(bug)?.AddTo(Scheduler.Rules) ?? Scheduler.Rules, [bug]);
        Scheduler.LastCounter = plan.Mix?.LastCounter ?? uint.MaxValue;
        if (plan.Mix is { IsSecured: true }) Scheduler.SigningKeys = IdentityProvider.Keys;
        Network = new(Scheduler) { Sent = OnSent, SlowWriteOneIn = plan.Mix is null ? 0 : 16, SlowsRefusals = true };
        Scheduler.Calls = IoFaults = new(this, places);
        Partitions = new(Checker.Report) { Changing = (broker, id) => Triggers.Give(Plan.PerKind + broker, $"{id}") };
        Theorems = new(Checker.Report);
        Transactions = new(Checker.Report, new(Theorems.WhyNoReplicatedLog));
        Coordinators = new(Checker.Report, () => Servers.Any(server => server.Clock.Jumps > 0));
        Servers =
            [.. Plan.MachinesOf(plan.Mix).Select(plan.HostOf).Distinct().Select(host => new ServerMachine(this, host))];
        EnsembleServers = [.. Servers.Where(server => server.IsInEnsemble)];
        _byMachine = Servers.ToDictionary(server => server.Machine);
        var ensemble = EnsembleServers.ToLookup(s => s.IsObserver || s.IsJoiner || !Founders.Contains(s), s => s.Id);
        // With fewer than three voters, a lost disk would stop the ensemble for good.
        if (plan.Mix is { ChangesMembers: true })
            Members = new([.. EnsembleServers.Select(s => s.PeerAddress)], Plan.PerKind, MembersMs, plan.Seed);
        Ensemble = new(ensemble[false], ensemble[true], Checker.Report)
        {
            Committed = (Action<Coordination.ServerState>)Partitions.Committed + Theorems.Committed,
            Starting = Theorems.Starting,
        };
        _clientClock = new(Scheduler);
        _access = new(NetworkOf(NodeConfig.User), _clientClock,
            [.. EnsembleServers.Where(s => !s.IsGuarded).Select(s => (s.Name, s.Address))],
            [.. Brokers.Select(b => b.Endpoint)]);
    }

    public Plan Plan { get; }

    public Scheduler Scheduler { get; }

    public Network Network { get; }

    public ImmutableArray<ServerMachine> Servers { get; }

    /// <summary>The machines with an ensemble server, or with the role <c>controller</c>.</summary>
    public ImmutableArray<ServerMachine> EnsembleServers { get; }

    /// <summary>The ensemble servers with which the cluster begins.</summary>
    public ImmutableArray<ServerMachine> Founders =>
        Plan.Mix is { BeginsAlone: true } ? EnsembleServers[..1] : EnsembleServers;

    public NodeConfig NodeConfig => field ??= new(this);

    public SimulatedOperator Operator => field ??= new(this, _access);

    public EnsembleMonitor Ensemble { get; }

    public MemberMover? Members { get; }

    public PartitionMonitor Partitions { get; }

    public ProofAssumptionMonitor Theorems { get; }

    public TransactionProofMonitor Transactions { get; }

    public CoordinatorLoadMonitor Coordinators { get; }

    public ArmedIoFaults IoFaults { get; }

    /// <summary>Null until the clients have started.</summary>
    public LivenessCheck? Survival { get; private set; }

    public StalledBrokerClient Bystander => field ??= new(this, _access);

    public EventTriggers Triggers { get; } = new();

    public Checker Checker { get; } = new(Workload.Producers(AllReplicas));

    public IEnumerable<ServerMachine> Brokers => Servers.Where(server => server.IsBroker);

    private long Acknowledged => Checker.Records.Acknowledged + Checker.Znodes.Acknowledged;

    /// <summary>Returns a function that simulates a <c>Plan</c>, and returns its <c>Outcome</c>. Both are JSON, like
    /// the list of the servers' <c>Place</c>s.</summary>
    public static Func<string, string> Runner(string places)
    {
        var all = JsonSerializer.Deserialize<IoCallSite[]>(places)!;
        return plan =>
            JsonSerializer.Serialize(new ClusterSimulation(JsonSerializer.Deserialize<Plan>(plan)!, all).Run());
    }

    public IReadOnlyList<LogLine> Logged => _log;

    public ServerMachine ServerOn(int machine) => _byMachine[Plan.HostOf(machine)];

    public void Log(int machine, string source, string text) =>
        _log.Add(new(Scheduler.NowUs / 1000, machine, source, text));

    /// <summary>Ends the run, because a server has crashed for a reason that no fault explains.</summary>
    public void Crashed(ServerMachine server, Exception e)
    {
        if (e is InvariantBrokenException) Checker.Report(ProblemKind.BrokenInvariant, $"{server.Name}: {e.Message}");
        else Checker.EndedByItself(server.Name, exitCode: 1, [.. e.ToString().Split('\n').Take(8)]);
        _isOver = true;
    }

    private Outcome Run()
    {
        new Process(Scheduler, "", e => Scheduler.Fail($"a client failed: {e}")).Start(async () =>
        {
            await RunAsync();
            _isOver = true;
        });
        Scheduler.After((Plan.Minutes + MinutesToFinish) * 1000L * Plan.MinuteMs,
            () => Scheduler.Fail($"a client still waits, {MinutesToFinish} minutes after the last fault"));
        return Scheduler.RunOnThreads(() => RuleProbes.Hits.Use(_reached),
            () => _isOver || !Checker.IsClean || Scheduler.Steps > (Plan.Minutes + 1L) * MaxStepsPerMinute, Conclude);
    }

    private Outcome Conclude()
    {
        if (!_isOver && Checker.IsClean)
            Scheduler.Fail($"a process seems to spin: the run has taken {Scheduler.Steps} steps");

        var theorems = Theorems.Conclude() with { Transactions = Transactions.Coverage.Counts };
        var problem = Enum.GetValues<ProblemKind>().Where(kind => Checker.Count(kind) > 0).Select(kind => $"{kind}")
            .FirstOrDefault() ?? (Scheduler.Failure is null ? null : "Aborted");
        return new(Plan, problem, [.. Checker.Findings.Append(Scheduler.Failure).OfType<string>()], _digest.Value,
            Scheduler.Steps, _minutes, problem is null ? [] : [.. _log])
        {
            SimulatedMs = Scheduler.NowUs / 1000,
            Theorems = theorems with { ZabSteps = Ensemble.Steps, ZabStepsWithDuties = Ensemble.StepsWithDuties },
            Branches = _reached.Branches,
            Covered = [.. _reached.Names.Union(_answered).Union(Ensemble.CatchUps)
                .Union(IoFaults.Called).Union(IoFaults.Hits).Order(StringComparer.Ordinal)],
        };
    }

    private async Task RunAsync()
    {
        if (Plan.Mix is { BeginsAlone: true }) await Operator.JoinStandaloneServersAsync();
        if (Plan.Faults.Any(f =>
                f.Procedure is OperatorProcedure.MountEarlierFolder or OperatorProcedure.GrowOntoEarlierFolder))
            await Operator.RunEarlierClusterAsync();
        await Operator.FoundAsync();
        if (!await AwaitRecovery()) return;
        var injector = new ClusterFaultInjector(this);
        var pace = PaceOf(injector);
        var work = new Workload(_access, AllReplicas, pace, Plan.Seed, Checker)
        {
            TransactsAndMoves = Plan.Mix is { Focus: not FaultFocus.Ensemble },
            SparesLeaders = Plan.Mix is { LivesWithFaults: true },
            LogFolders = [.. Brokers.Take(1).SelectMany(broker => broker.LogDirs).Select(folder => folder.Root)],
            Misbehaves = true,
            Members = Members,
            Protocols = Plan.Mix?.Protocols ?? GroupProtocols.Classic,
        };
        await work.StartAsync();
        await work.AwaitProgress(HealTimeout, default);
        if (Plan.Mix is { LivesWithFaults: true, Shape: not ClusterShape.NoBrokers } || Plan.HasTwoLogDirs)
            await Bystander.CreateTopicAsync();
        (Survival, IoFaults.MayHit) = (new(this, _access, work), injector.Calls.MayHit);
        var context = NewVisit();
        var special = NewSpecialClients(context);
        await special.StartAsync();
        if (Plan.Mix is { HasSlowLinks: true }) Process.Running.Start(SlowDownLinks);
        _clientClock.CoarseMs = Plan.Mix is null ? pace.ZnodeMs : Brokers.Any() ? RetryMs : RetryMs / 3;
        if (Plan.Mix is { Focus: FaultFocus.Calm })
        {
            Process.Running.Start(() => WatchOutages(injector, "record", () => Checker.Records.Acknowledged));
            Process.Running.Start(() => WatchOutages(injector, "change of a znode", () => Checker.Znodes.Acknowledged));
        }
        while (_minutes.Count < Plan.Minutes) await RunMinute(injector, work);
        (_clientClock.CoarseMs, Network.DistancesMs) = (0, []);
        if (!await AwaitRecovery()) return;
        var healedUs = Scheduler.NowUs;
        await Substitutes.ForTask.WhenAll((Task[])[special.FinishAsync(HealTimeout), Stop(work)]);
        await ReadBack(work);
        if (Brokers.Any())
        {
            await CheckIdleLatency();
            using var client = _access.NewKafkaClient();
            await new MetadataPropagationCheck(context, client).CheckAsync(Partitions);
            if (((ClientKinds)(Plan.Mix?.Visitors ?? 0)).HasFlag(ClientKinds.FaultyProducer))
                await PipelineOrderCheck.CheckAsync(context, client);
        }
        if (Plan is { Mix.EndsInOverload: true, DiskSlownessMs: 0 })
            await new OverloadCheck(this, _access, _reached).RunAsync();
        await new LeakCheck(this, _access).RunAsync(healedUs);
        if (Plan.Disasters is [_, ..] disasters) await new RecoveryDrill(this, _access).RunAsync(disasters);
    }

    /// <param name="user">The login at the controllers' port, if the run has one.</param>
    private INetwork NetworkOf(string user) => Servers[0].IsNode
        ? NodeConfig.ForClients(Network.Of(Plan.Clients), _clientClock, user)
        : Network.Of(Plan.Clients);

    private ClientContext NewVisit() => new(_access, new(Plan.Seed), Checker, _answered)
    {
        IsSecured = Plan.Mix is { IsSecured: true },
        Guarded = Servers.FirstOrDefault(server => server.IsGuarded) is { } guarded
            ? _access with { Servers = [(guarded.Name, guarded.Address)] } : null,
        UserAtControllers = Servers[0].IsNode ? NetworkOf(RestrictedUser.User) : null,
        BrokerClocks = [.. Brokers.Select(broker => broker.Clock)],
        HasStalls = Plan is { HasTwoLogDirs: true, Mix.StallsDiskThreads: true },
        AwaitCue = Triggers.AwaitAsync,
        Stretch = Stretched,
    };

    private SpecialClientRunner NewSpecialClients(ClientContext context) =>
        new(context, (ClientKinds)(Plan.Mix?.Visitors ?? 0) | (context.IsSecured ? ClientKinds.Users : 0)
            | (Plan.HasDefaultTopics && Brokers.Any() ? ClientKinds.MinIsrOneProducer : 0));

    private long Stretched(long ms) => Math.Max(ms, Math.Min(ms * (Plan.Mix?.Leisure ?? 1), LongestPauseMs));

    private Pace PaceOf(ClusterFaultInjector injector) => Plan.Mix is { } mix
        ? mix.ToPace() with
        {
            Leisure = mix.Leisure,
            Stretch = ms => _isReadingUp ? Math.Min(ms, ReadingUpMs) : Stretched(ms),
        }
        // The time at which topics change shifts from minute to minute, so that some changes coincide with faults.
        : new(RecordsPerSecond: 10, ZnodeMs: 400, PollMs: 500, TopicMs: 64_000)
        {
            MaxStayMs = 3 * Plan.MinuteMs,
            // Most bugs need a request in flight during a fault, so the clients are busiest when a fault begins.
            Stretch = ms => _minutes.Count < Plan.Minutes ? Math.Clamp(injector.UntilBurstMs, ms, 20 * ms) : ms,
        };

    /// <summary>Injects a minute's faults. The minute ends once the cluster has recovered, which spares the run the
    /// idle rest.</summary>
    private async Task RunMinute(ClusterFaultInjector injector, Workload work)
    {
        var (requests, acknowledged, sprung) = (_requests, Acknowledged, IoFaults.Sprung);
        var faults = Plan.Faults.Where(fault => fault.AtMs / Plan.MinuteMs == _minutes.Count).ToList();
        var minute = Process.Running.Sleep(Plan.Mix is null || faults is [] ? Plan.MinuteMs * 1000L : 0);
        await injector.InjectAsync(faults);
        foreach (var writer in Plan.Mix is null ? [] : await work.AwaitProgress(LongestStall, default))
            Checker.NotHealed($"{writer} has no acknowledgement {LongestStall.TotalSeconds} s after the last fault");
        await minute;
        _minutes.Add(new(faults.Count(fault => fault.Trap is null) + IoFaults.Sprung - sprung, _requests - requests,
            Acknowledged - acknowledged));
        if (injector.IsDataMissing && await FindProblem() is null) injector.Recovered();
    }

    private async Task SlowDownLinks()
    {
        for (; _minutes.Count < Plan.Minutes; await Process.Running.Sleep(SlowLinksMs * 1000L))
            Network.DistancesMs = [.. Enumerable.Range(0, Plan.FifthServer + 1)
                .Select(machine => machine == Plan.Clients ? 0 : Scheduler.Random.Any(0, 0, 4, 30))];
    }

    /// <summary>Checks that the cluster stays available while a majority of each kind of server is healthy.</summary>
    private async Task WatchOutages(ClusterFaultInjector injector, string what, Func<long> acknowledged)
    {
        for (var (count, stalled) = (acknowledged(), 0); _minutes.Count < Plan.Minutes; count = acknowledged())
        {
            await Process.Running.Sleep(1_000_000);
            stalled = acknowledged() == count && injector.IsSurvivable ? stalled + 1 : 0;
            if (stalled > LongestStall.TotalSeconds)
                Checker.NotHealed($"no {what} was acknowledged for {stalled} s, although majorities were healthy");
        }
    }

    /// <summary>Waits until all servers accept clients and all replicas are in sync. Returns false after a
    /// timeout.</summary>
    public async Task<bool> AwaitRecovery(Func<bool>? isSuperseded = null)
    {
        var end = _access.Clock.NowMs + HealTimeout.TotalMilliseconds;
        string? trouble;
        while ((trouble = await FindProblem()) is not null && _access.Clock.NowMs < end)
        {
            await _access.Clock.Delay(500, default);
            if (isSuperseded?.Invoke() == true) return false;
        }
        if (trouble is not null) Checker.NotHealed($"after {HealTimeout.TotalSeconds} s without faults, {trouble}");
        return trouble is null;
    }

    /// <summary>Returns a reason why the cluster hasn't recovered, or null if it has.</summary>
    public async Task<string?> FindProblem()
    {
        if (Servers.FirstOrDefault(s => s.ShouldRun && !s.IsReady) is { } down) return $"{down.Name} doesn't serve";
        if (Servers.SelectMany(s => s.FailedCalls).FirstOrDefault(call => call.StoresRecords && call.Server.IsServing)
            is { } failed)
            return $"{failed.Server.Name} still serves, although {failed}";
        foreach (var broker in Brokers)
        {
            using var client = (_access with { Brokers = [broker.Endpoint] }).NewKafkaClient();
            try
            {
                var metadata = await client.RefreshAsync(null);
                metadata.Topics = [.. metadata.Topics.Where(topic => !topic.Name.StartsWith(FuzzedRequests.Prefix))];
                if (Readback.OutOfSync(broker.Name, metadata) is [var first, ..]) return first;
            }
            catch (IOException e)
            {
                return e.Message;
            }
        }
        return null;
    }

    private async Task Stop(Workload work)
    {
        Log(Plan.Clients, LogLine.OfRepair, "all replicas are in sync, so the clients read everything back");
        _isReadingUp = true;
        foreach (var writer in await work.AwaitProgress(HealTimeout, default))
            Checker.NotHealed($"{writer} gets no acknowledgement, although all servers run");
        foreach (var client in await work.StopAsync(StopTimeout))
            Checker.NotHealed($"{client} still waits for a response, {StopTimeout.TotalSeconds} s after it stopped");
    }

    private async Task ReadBack(Workload work)
    {
        var readback = new Readback(_access, Checker);
        await readback.CheckAllAsync(work);
        foreach (var broker in Brokers) readback.CheckFiles(broker.Name, broker.LogDirs);
    }

    /// <summary>Checks that an idle cluster acknowledges records quickly. A delay suggests that a server's event loop
    /// wasn't woken for new work. In a busy cluster, other requests would wake the loop and hide such a bug.</summary>
    private async Task CheckIdleLatency()
    {
        using var client = _access.NewKafkaClient();
        using var producer = new Producer(client, new() { Acks = AllReplicas, LingerMs = 0 });
        List<long> times = [];
        while (times.Count < Probes)
        {
            var began = _access.Clock.NowMs;
            await producer.SendAsync(Workload.Plain, null, [], partition: 0);
            times.Add(_access.Clock.NowMs - began);
        }
        var median = times.Order().ElementAt(Probes / 2);
        var maxMs = MaxLatencyMs + (int)(Plan.DiskSlownessMs * SlownessTolerance);
        if (median > maxMs)
            Checker.NotHealed($"the idle cluster needs {median} ms to acknowledge a record, but the network and the "
                + $"disks explain at most {maxMs} ms: a server sleeps although it has work");
    }

    private void OnSent(int machine, byte[] bytes)
    {
        if (machine == Plan.Clients) _requests++;
        _digest.Add(Scheduler.NowUs);
        _digest.Add((long)Crc32C.Of(bytes));
    }
}
