using System.Net;
using Reference.Broker.Settings;
using Reference.Chaos;
using Reference.Clients.Kafka;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;
using Reference.Deterministic.Runs;
using Reference.Deterministic.Watching;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Simulation;

/// <summary>The real ensemble servers and brokers of a run, and the faults that a script can inject into
/// them.</summary>
/// <remarks>Timeouts are a few seconds, so that a run reaches them in few steps. All of them are much longer than
/// <see cref="Lateness"/>, which alone can therefore make nobody seem dead.</remarks>
internal sealed class ScenarioCluster
{
    public const string Topic = "orders";
    public const int SessionMs = 5000, LagMs = 2000, SyncLimit = 4, ClientPort = 2181, RecoveryMs = 30_000;

    /// <summary>The values of <see cref="CoyoteCallbackChooser.LateMs"/> that runs with brokers use.</summary>
    public static readonly ImmutableArray<int> Lateness = [0, 10, 100];

    private const int PeerPort = 2888, BrokerPort = 9092, FirstBroker = 4, RetryMs = 100, LastMachine = 9;

    private readonly ScenarioRun _run;
    private readonly List<(int From, int To)> _cuts = [];
    private readonly List<(int From, int To, bool Refuses)> _firewalls = [];
    private readonly EnsembleMonitor _ensembleWatch;
    private readonly PartitionMonitor _partitionWatch;

    public ScenarioCluster(ScenarioRun run, int servers = 3, int brokers = 3, DiskKind disk = DiskKind.Sound)
    {
        _run = run;
        Servers = [.. Enumerable.Range(1, servers).Select(id => run.NewMachine(id, $"server {id}",
            clock => new EnsembleDisk(run.Scheduler, clock, disk, () => Ensemble!.Leads(id))))];
        Brokers = [.. Enumerable.Range(0, brokers).Select(i => run.NewMachine(FirstBroker + i, $"broker {i + 1}"))];
        (Ensemble, Metadata) = (new(run, Servers), new(run));
        _partitionWatch = new(run.Fail);
        _ensembleWatch = new(Enumerable.Range(1, servers), observers: [], run.Fail)
        {
            Committed = server =>
            {
                Metadata.Committed(server);
                _partitionWatch.Committed(server);
            },
        };
        (SnapCount, BrokersFlush) = (run.OneOf(brokers == 0 ? 4 : 30, 1000, 1000), run.Below(2) == 0);
        foreach (var broker in Brokers) broker.Clock.CoarseMs = RetryMs;
    }

    public int TickMs { get; init; } = 500;

    public int SyncTicks { get; init; } = SyncLimit;

    public int BrokerSessionMs { get; init; } = SessionMs;

    /// <summary>Whether brokers flush each record before they acknowledge it.</summary>
    public bool BrokersFlush { get; set; }

    public ImmutableArray<Machine> Servers { get; }

    public ImmutableArray<Machine> Brokers { get; }

    public ZabStepMonitor Ensemble { get; }

    public MetadataView Metadata { get; }

    /// <summary>The ensemble server that serves as leader in the latest epoch, or null.</summary>
    public Machine? EnsembleLeader =>
        Servers.Where(s => s.IsServing && Ensemble.Leads(s.Number)).MaxBy(s => Ensemble.EpochOf(s.Number));

    /// <summary>The leader of the topic's first partition, as the ensemble stores it, or null.</summary>
    public Machine? Leader => MachineOf(Metadata.Partition?.Leader);

    public Machine? Controller => MachineOf(Metadata.Controller);

    private IEnumerable<Machine> All => Servers.Concat(Brokers);

    private int SnapCount { get; }

    public ClusterAccess AccessFrom(Machine client) => new(client.Network, client.Clock,
        [.. Servers.Select(server => (_run.NameOf(server), AddressOf(server)))],
        [.. Brokers.Select(broker => (Network.HostOf(broker.Number), BrokerPort))]);

    /// <summary>Starts all servers and creates the topic, with three replicas of each partition.</summary>
    public async Task StartAsync(int partitions)
    {
        foreach (var server in Servers) Boot(server);
        await AwaitServing(Servers);
        foreach (var broker in Brokers) Boot(broker);
        await AwaitServing(Brokers);
        using var client = AccessFrom(_run.Clients).NewKafkaClient();
        var topic = new CreatableTopic { Name = Topic, PartitionCount = partitions, ReplicationFactor = 3 };
        while ((await new AdminClient(client).CreateTopicsAsync(topic))[0].Error == ErrorCode.InvalidReplicationFactor)
            await ScenarioRun.Sleep(TickMs);
        await AwaitFullIsr();
        _run.Note(_run.Clients, $"the cluster has started, and {_run.NameOf(EnsembleLeader!)} leads the ensemble");
    }

    public void Boot(Machine machine) => _run.Start(machine, () => Servers.Contains(machine)
        ? machine.RunEnsembleServer(() => Open(machine))
        : machine.RunBroker(BrokerSettingsOf(machine), LogOf(machine), [machine.Disk], own => own with
        {
            Replicas = (id, first) =>
                [.. own.Replicas(id, first), _partitionWatch.Of(BrokerSettingsOf(machine), id, first)],
        }));

    public void Restart(Machine machine)
    {
        if (machine.Process is not null) return;
        _run.Note(machine, "starts again");
        Boot(machine);
    }

    public void Kill(Machine machine, bool losesPower)
    {
        _run.Note(machine, losesPower ? "loses power" : "is killed");
        machine.Kill(losesPower);
        machine.Disk.EndStall();
    }

    /// <summary>Lets a disk finish no flush for a while, or until its process dies.</summary>
    public void Stall(Machine machine, int ms)
    {
        _run.Note(machine, $"its disk stalls for {ms} ms");
        machine.Disk.StallFlushes(Process.Running.Sleep(ms * 1000L));
    }

    public void Stop(Machine machine)
    {
        _run.Note(machine, "is asked to shut down");
        machine.Stop();
    }

    public void Pause(Machine machine)
    {
        _run.Note(machine, "is paused");
        machine.Process?.Pause();
    }

    public void Isolate(Machine machine)
    {
        _run.Note(machine, "is cut off from the network");
        foreach (var other in Enumerable.Range(1, LastMachine).Except([machine.Number]))
        {
            Cut(machine.Number, other);
            Cut(other, machine.Number);
        }
    }

    public void CutFromPeers(Machine server)
    {
        _run.Note(server, "is cut off from the other servers, but not from its clients");
        foreach (var other in Servers.Remove(server))
        {
            Cut(server.Number, other.Number);
            Cut(other.Number, server.Number);
        }
    }

    /// <summary>Holds back what a broker sends to the ensemble, while it still hears from it.</summary>
    public void Mute(Machine broker)
    {
        _run.Note(broker, "its packets to the ensemble are held back");
        foreach (var server in Servers) Cut(broker.Number, server.Number);
    }

    public void Refuse(Machine broker)
    {
        _run.Note(broker, "the other brokers refuse its connections");
        foreach (var other in Brokers.Remove(broker)) Block(broker, other, refuses: true);
    }

    public void Hide(Machine broker)
    {
        _run.Note(broker, "the other brokers' connections to it are dropped");
        foreach (var other in Brokers.Remove(broker)) Block(other, broker, refuses: false);
    }

    public void Sever(Machine broker)
    {
        Hide(broker);
        _run.Note(broker, "so are its own to them");
        foreach (var other in Brokers.Remove(broker)) Block(broker, other, refuses: false);
    }

    /// <summary>Makes the open connections among some machines drop all data for ever. New connections work.</summary>
    public void Deaden(ImmutableArray<Machine> machines)
    {
        foreach (var one in machines)
        {
            _run.Note(one, "its open connections to its peers fall silent");
            foreach (var other in machines.Remove(one)) _run.Network.Deaden(one.Number, other.Number);
        }
    }

    /// <summary>Ends all pauses, and delivers all packets that were held back.</summary>
    public void Repair()
    {
        _run.Note(_run.Clients, "all links work, and nobody is paused");
        foreach (var (from, to) in _cuts) _run.Network.Repair(from, to);
        _cuts.Clear();
        foreach (var (from, to, refuses) in _firewalls) _run.Network.Unblock(from, to, refuses);
        _firewalls.Clear();
        foreach (var machine in All) machine.Process?.Resume();
    }

    /// <summary>Ends all faults, after which everything must work again.</summary>
    public async Task HealAsync()
    {
        Repair();
        _run.Operations.LateMs = 0;
        await _run.Eventually("HOST-STOP", "a server that is asked to shut down ends", RecoveryMs,
            () => !All.Any(machine => machine is { Process: not null, IsStopping: true }));
        foreach (var machine in All) Restart(machine);
        await AwaitServing([.. All]);
        if (!Brokers.IsEmpty) await AwaitFullIsr();
        _run.Reach("healed");
    }

    public long?[] Registrations() => [.. Brokers.Select(IdOf).Select(Metadata.RegistrationOf)];

    public static int IdOf(Machine broker) => broker.Number - FirstBroker + 1;

    private static string AddressOf(Machine server) => $"{Network.HostOf(server.Number)}:{ClientPort}";

    private Machine? MachineOf(BrokerId? broker) => broker?.Value is > 0 and var id ? Brokers[id - 1] : null;

    private Task AwaitServing(ImmutableArray<Machine> machines) => _run.Eventually("HOST-HEAL",
        "without faults, all servers serve, and the ensemble is in one epoch", RecoveryMs,
        () => machines.All(machine => machine.IsServing) && Ensemble.IsInOneEpoch);

    private Task AwaitFullIsr() => _run.Eventually("HOST-HEAL",
        "without faults, there is a controller, and all replicas are in sync", RecoveryMs,
        () => Controller is not null && Leader is not null && Metadata.Partition!.Isr.Count == 3);

    private void Cut(int from, int to)
    {
        _cuts.Add((from, to));
        _run.Network.Cut(from, to);
    }

    private void Block(Machine from, Machine to, bool refuses)
    {
        _firewalls.Add((from.Number, to.Number, refuses));
        _run.Network.Block(from.Number, to.Number, refuses);
    }

    private MachineLogger LogOf(Machine machine) =>
        new((source, text) => _run.Log(machine, source, text)) { Failed = e => _run.Crashed(machine, e) };

    private EnsembleServer Open(Machine machine)
    {
        var settings = new EnsembleSettings
        {
            MyId = machine.Number,
            DataDir = machine.Disk.Root,
            Servers = Servers.ToImmutableSortedDictionary(s => s.Number, s => (Network.HostOf(s.Number), PeerPort)),
            ClientAddress = IPEndPoint.Parse(AddressOf(machine)),
            TickTime = TickMs,
            SyncLimit = SyncTicks,
            SnapCount = SnapCount,
            MinSessionTimeout = 2 * TickMs,
            CheckInvariants = true,
        };
        var steps = Ensemble.Of(machine.Number, _ensembleWatch.Of(machine.Number, took: _ => { }));
        return EnsembleServer.Open(settings, machine.Network, machine.Disk, machine.Clock, LogOf(machine),
            new(steps, SecureRandom.Next));
    }

    private BrokerSettings BrokerSettingsOf(Machine machine) => new()
    {
        BrokerId = IdOf(machine),
        Listener = (Network.HostOf(machine.Number), BrokerPort),
        Advertised = (Network.HostOf(machine.Number), BrokerPort),
        LogDir = machine.Disk.Root,
        ZooKeeperConnect = string.Join(',', Servers.Select(AddressOf)),
        ZooKeeperSessionTimeoutMs = BrokerSessionMs,
        ZooKeeperConnectionTimeoutMs = 10 * RecoveryMs,
        CheckInvariants = true,
        OffsetsTopicReplicationFactor = 3,
        LogFlushIntervalMessages = BrokersFlush ? null : long.MaxValue,
        ReplicaLagTimeMaxMs = LagMs,
        ReplicaFetchWaitMaxMs = LagMs / 3,
        OffsetsTopicNumPartitions = 1,
        GroupMinSessionTimeoutMs = 1000,
        GroupInitialRebalanceDelayMs = 0,
    };
}
