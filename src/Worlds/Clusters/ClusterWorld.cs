using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>A small simulation of a Kafka cluster with one partition. The brokers run the real code of replicas and
/// controllers, and share a simulated ensemble.</summary>
/// <remarks>The ensemble executes each session's requests in order, with arbitrary delays. Responses and watch events
/// arrive at once, because delaying a response has the same effect as delaying the next request. A broker registers in
/// one step. A controller's request to a broker may arrive at any time, even after its connection has broken. The
/// simulation has no clocks. The session of a stopped broker may expire at any time. Sessions of running brokers expire
/// only a limited number of times. Such a broker continues as before until it notices the expiry.</remarks>
public sealed partial record ClusterWorld : IWorld<ClusterWorld>, IDiffersFromServers
{
    // The kinds of moves. The numbers below 17 belong to IsrWorld.
    private const int Serve = 17, NoticeExpiry = 18, Expire = 19, ExpireOrphan = 20, Restart = 21, Arrive = 22,
        Break = 23, Retry = 24, Refuse = 25, Store = 26, Delete = 27, Create = 28, RemoveController = 29, Forge = 30,
        DiskLoss = 31, Reassign = 32, ReassignByZnode = 33, Cancel = 34;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        .. IsrWorld.Kinds,
        "store serves", "hears of its session's end", "!session expires", "session of the dead ends", "start again",
        "order arrives", "!connection breaks", "retry", "connection refused", "store takes ISR", "delete topic",
        "create topic", "!operator clears the seat", "!forged order", "!disk forgets", "move partition",
        "move partition by znode", "cancel move",
    ];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
        [.. IsrWorld.Goals, "a second term", "two that believe they are controller",
            "an order of an earlier term refused", "an order for an earlier life refused", "registered again",
            "leaderless", "deleted", "a forged order refused", "a disk forgot records", "moved",
            "moved under a later controller", "a move cancelled"];

    private static readonly int FirstGoal = IsrWorld.Goals.Count;

    private static readonly PartitionId Partition = new("t", 0);

    [NotInFingerprint("the same in every state of a run")]
    private ClusterSetup _setup;
    [NotInFingerprint("it is only a cache")]
    private readonly ClusterCaches _caches;
    private ReplicaHalf _replicas;
    private ImmutableArray<Part<ClusterBroker>> _brokers; // updated from _now at the end of each move
    [NotInFingerprint("after a move, _brokers contains the same states")]
    private ImmutableArray<ClusterBroker> _now;
    private Part<StoreView> _store;
    [NotInFingerprint("after a move, _store contains the same data")]
    private MetadataStore _stored;
    private ImmutableArray<RequestInFlight> _requests = [];
    private int _expiries, _breaks, _deletions, _removals, _forgeries, _diskLosses, _reassignments;
    private Breach? _broken;
    private ulong _reached;
    private ImmutableArray<string> _trail = [];

    private ClusterWorld(ClusterSetup setup, ClusterCaches caches, IsrWorld replicas)
    {
        (_setup, _caches, _replicas) = (setup, caches, new(replicas));
        _store = caches.Stores.Of(new(MetadataStore.Empty));
        _stored = MetadataStore.Empty;
        _brokers = [.. Enumerable.Range(0, setup.Partition.Brokers)
            .Select(_ => caches.Brokers.Of(ClusterBroker.Start(null, tailKept: true)))];
        _now = [.. _brokers.Select(b => b.Value)];
    }

    /// <summary>Creates a healthy cluster in which all brokers are registered. The first broker is the leader of the
    /// partition, and also the controller.</summary>
    public static ClusterWorld Start(ClusterSetup setup)
    {
        var partition = setup.Partition with { HasControllers = true };
        var world = new ClusterWorld(
            setup with { Partition = partition }, new(partition.Seed), IsrWorld.StartWithoutPartition(partition));
        if (!setup.CreatesTopicLater) world = world.CreateTopic();
        for (var i = 0; i < partition.Brokers; i++) world = world.OpenSession(i);
        world = world.FinishMove(world);
        var moves = new List<Move>();
        for (var steps = 0; ; steps++)
        {
            ThrowIfEndless(steps);
            moves.Clear();
            world.AddRoutineMoves(moves);
            if (moves.Count == 0) break;
            world = world.After(moves[0]) ?? throw new InvalidOperationException(
                $"the world offered {moves[0].Name(Kinds)}, and then refused it");
            if (world.Broken is { } broken)
                throw new InvalidOperationException($"the world begins with a broken invariant: {broken}");
        }
        return world with
        {
            _expiries = setup.Expiries,
            _breaks = setup.Breaks,
            _deletions = setup.Deletions,
            _removals = setup.ControllerRemovals,
            _forgeries = setup.Forgeries,
            _diskLosses = setup.DiskLosses,
            _reassignments = setup.Reassignments,
            _reached = 0,
            _trail = [],
            _replicas = new(world.Replicas.AsInitialState()),
        };
    }

    /// <inheritdoc/>
    public Broken? Broken => (_broken ?? Replicas.Breach)?.Broken;

    /// <inheritdoc/>
    public ulong Reached => _reached | Replicas.Reached;

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail => _trail;

    /// <summary>The data in the ensemble.</summary>
    public MetadataStore Stored => _stored;

    /// <summary>The partition's replicas.</summary>
    public IsrWorld Replicas => _replicas.World;

    /// <summary>Returns the session, the registration and the controller state of the broker with index
    /// <c>i</c>.</summary>
    public ClusterBroker Broker(int i) => _now[i];

    /// <summary>A broker opens a session in the move in which it starts.</summary>
    private bool IsUp(int i) => Broker(i).Session != 0;

    private int RecordsOf(int i) => _replicas.Ask(i, static (r, i) => r.Broker(i).Records.Count);

    private bool Leads(int i) => _replicas.Ask(i, static (r, i) => r.Broker(i).State.Lead is not null);

    private bool AsksStore(int i) => _replicas.Ask(i, static (r, i) => !r.Broker(i).ToStore.IsEmpty);

    /// <summary>Returns this world with other replicas, and without the findings of the run so far.</summary>
    internal ClusterWorld Beside(ReplicaHalf replicas) =>
        this with { _replicas = replicas, _reached = 0, _broken = null };

    private bool HasSession(int i) => IsUp(i) && Stored.Sessions.Contains(Broker(i).Session);

    private bool Narrates => _setup.Partition.Narrates;

    IEnumerable<string> IDiffersFromServers.Differences =>
    [
        Omitted.Probes, Omitted.LeaderRebalance,
        .. Omitted.If(_setup.Partition.Crashes > 0 && !_setup.HasOldDisks, Omitted.Restarts),
        .. Omitted.If(!_setup.ReadsOneByOne, Omitted.TornReads),
    ];

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        Replicas.Moves(moves);
        AddControlMoves(moves);
    }

    internal void AddControlMoves(List<Move> moves)
    {
        AddRoutineMoves(moves);
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (HasSession(i) && _expiries > 0) moves.Add(new(Expire, i));
            if (!IsUp(i)) moves.Add(new(Restart, i));
            for (var kept = 0; _diskLosses > 0 && !IsUp(i) && kept < RecordsOf(i); kept++)
                moves.Add(new(DiskLoss, i, 0, kept));
            for (var b = 0; b < _brokers.Length; b++) if (CanBeRefused(i, b)) moves.Add(new(Refuse, i, b));
        }
        for (var r = 0; r < _requests.Length && _breaks > 0; r++)
            if (_requests[r].IsAwaited && IsUp(_requests[r].To)) moves.Add(new(Break, _requests[r].From, 0, r));
        if (_deletions > 0 && Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
            && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic)))
            moves.Add(new(Delete, 0));
        if (!Stored.Entries.ContainsKey(MetadataKey.Topic(Partition.Topic))) moves.Add(new(Create, 0));
        if (_removals > 0 && Stored.Entries.ContainsKey(MetadataKey.Controller)) moves.Add(new(RemoveController, 0));
        if (_forgeries > 0) AddForgeries(moves);
        if (_reassignments > 0) AddReassignments(moves);
    }

    /// <summary>The topic has its id from the start, because this simulation's znodes have no czxids of their
    /// own.</summary>
    private ClusterWorld CreateTopic() => Transact(0, [new CreateEntry(
        MetadataKey.Topic(Partition.Topic), new TopicAssignment([_setup.FirstReplicas]) { Id = new(1, 1) })]).World;

    private void AddForgeries(List<Move> moves)
    {
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (!IsUp(i)) continue;
            moves.Add(new(Forge, i, i, ForgedControllerEpoch));
            moves.Add(new(Forge, i, i, ForgedBrokerEpoch));
            for (var follower = 0; follower < _brokers.Length && Leads(i); follower++)
                if (follower != i) moves.Add(new(Forge, i, follower, ForgedFetch));
        }
    }

    /// <summary>Finds the routine events that are possible now, and appends them to <c>moves</c>. There are four kinds:
    /// a request arrives, a controller retries a request, an abandoned ZooKeeper session expires, or a broker notices
    /// that its session has expired.</summary>
    private void AddRoutineMoves(List<Move> moves)
    {
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (HasSession(i) && !Broker(i).Requests.IsEmpty) moves.Add(new(Serve, i));
            if (IsUp(i) && !HasSession(i)) moves.Add(new(NoticeExpiry, i));
            if (AsksStore(i)) moves.Add(new(Store, i));
            foreach (var (to, outbox) in Broker(i).Controller.Outboxes)
                if (outbox.IsBackingOff && IsUp(to.Value - 1)) moves.Add(new(Retry, i, to.Value - 1));
        }
        for (var o = 0; o < Stored.Sessions.Count; o++)
            if (IsOrphan(Stored.Sessions[o])) moves.Add(new(ExpireOrphan, 0, 0, o));
        for (var r = 0; r < _requests.Length; r++) moves.Add(new(Arrive, _requests[r].To, 0, r));
    }

    private bool IsOrphan(long session)
    {
        for (var i = 0; i < _brokers.Length; i++)
            if (Broker(i).Session == session && IsUp(i)) return false;
        return true;
    }

    /// <summary>Returns whether broker <c>i</c> can now discover that broker <c>b</c> is refusing
    /// connections.</summary>
    /// <remarks>Only a controller, or a broker that may become controller, can notice this.</remarks>
    private bool CanBeRefused(int i, int b) =>
        _setup.HasRefusedConnections && i != b && !IsUp(b) && HasSession(i) && Broker(i).Controller switch
        {
            { Phase: ControllerPhase.Active } s => s.Brokers.ContainsKey(Id(b)) && !s.Doubted.Contains(Id(b)),
            { Phase: ControllerPhase.Standby } s => !s.Doubted.Contains(Id(b))
                && Stored.Read(MetadataKey.Controller).Node?.Value is ControllerZnode znode && znode.Broker == Id(b),
            _ => false,
        };

    /// <inheritdoc/>
    public ClusterWorld? After(Move move)
    {
        var i = move.Owner;
        var world = this with { _trail = [] };
        world = move.Kind switch
        {
            < Serve => world.AfterReplicaMove(move)!,
            Serve when HasSession(i) && !Broker(i).Requests.IsEmpty => world.ServeController(i),
            NoticeExpiry when IsUp(i) && !HasSession(i) => world.RenewSession(i),
            Expire when _expiries > 0 && HasSession(i) =>
                (world with { _expiries = _expiries - 1 })
                    .EndSession(Broker(i).Session, $"store: the session of {i + 1} expires"),
            ExpireOrphan when move.Detail < Stored.Sessions.Count && IsOrphan(Stored.Sessions[move.Detail]) =>
                world.EndSession(Stored.Sessions[move.Detail],
                    $"store: session {Stored.Sessions[move.Detail]} of a stopped broker ends"),
            Restart when !IsUp(i) => world.RestartBroker(i),
            Arrive when move.Detail < _requests.Length && _requests[move.Detail].To == i =>
                world.DeliverRequest(move.Detail),
            Break when _breaks > 0 && move.Detail < _requests.Length
                && _requests[move.Detail] is { IsAwaited: true } r && r.From == i && IsUp(r.To) =>
                world.BreakConnection(move.Detail),
            Retry when Broker(i).Controller.Outboxes.TryGetValue(Id(move.Other), out var outbox)
                && outbox.IsBackingOff && IsUp(move.Other) =>
                world.StepController(i,
                    new Reference.Replication.Controllers.AlarmFired(new RetryBroker(Id(move.Other)))),
            Refuse when CanBeRefused(i, move.Other) => world.StepController(i, new ConnectionRefused(
                Id(move.Other),
                Broker(i).Controller.Brokers.TryGetValue(Id(move.Other), out var b) ? b.Epoch : BrokerEpoch.Unknown)),
            Store when AsksStore(i) => world.ServeReplica(i),
            Delete when _deletions > 0 && Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
                && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic)) =>
                (world with { _deletions = _deletions - 1 })
                    .Transact(0, [new CreateEntry(MetadataKey.Deletion(Partition.Topic), EmptyEntry.Instance)]).World,
            Create when !Stored.Entries.ContainsKey(MetadataKey.Topic(Partition.Topic)) => world.CreateTopic(),
            RemoveController when _removals > 0 && Stored.Entries.ContainsKey(MetadataKey.Controller) =>
                (world with { _removals = _removals - 1 }).Transact(0, [new RemoveEntry(MetadataKey.Controller)]).World,
            Forge when _forgeries > 0 && IsUp(i) && (move.Detail != ForgedFetch || Leads(i)) =>
                (world with { _forgeries = _forgeries - 1 }).SendForgery(i, move.Other, move.Detail),
            DiskLoss when _diskLosses > 0 && !IsUp(i) && move.Detail < RecordsOf(i) =>
                (world with { _diskLosses = _diskLosses - 1 }).LoseRecords(i, move.Detail),
            Reassign or ReassignByZnode or Cancel when CanReassign(move) => world.AskForMove(move),
            _ => null,
        };
        return world?.RunImmediateEvents().DropUselessRequests().FinishMove(this);
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed) => Fingerprint(ControlHash(seed), Replicas.Fingerprint(seed), seed);

    internal static ulong Fingerprint(ulong control, ulong replicas, ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(control);
        f.Add(replicas);
        return f.Value;
    }

    internal ulong ControlHash(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_store.Hash);
        foreach (var part in _brokers) f.Add(part.Hash);
        f.AddAll(_requests);
        f.Add(_expiries | _breaks << 4 | _deletions << 8 | _removals << 12 | _forgeries << 16 | _diskLosses << 20
            | _reassignments << 24);
        return f.Value;
    }

    private static BrokerId Id(int index) => new(index + 1);

    private ImmutableArray<string> TrailWith(FormattableString line) => Narrates ? [.. _trail, $"{line}"] : [];
}

/// <summary>Wraps the simulated ZooKeeper's data to give it a custom hash. The hash ignores the zxids that brokers
/// never use. States that differ only in those zxids get the same hash, so an exhaustive search visits only one of
/// them.</summary>
public sealed record StoreView(
    [NotInFingerprint("only the czxid of a broker's registration becomes an epoch", Part = "Entries.Value.Czxid")]
    [NotInFingerprint("only the mzxid of a partition's state becomes an epoch", Part = "Entries.Value.Mzxid")]
    [NotInFingerprint("a simulated ensemble has no clock, so it is always 0", Part = "Entries.Value.CreatedMs")]
    MetadataStore Store) : IFingerprinted
{
    /// <summary>Adds the ensemble's znodes to the hash that identifies a state of the simulation. A znode's zxid is
    /// included only if the znode describes a broker or a partition.</summary>
    public void AddTo(ref Fingerprint f)
    {
        foreach (var (key, node) in Store.Entries)
        {
            f.Add(key);
            f.Add(node.Value);
            f.Add(node.Version);
            f.Add(node.Owner);
            f.Add(key.Kind == MetadataKind.Broker ? node.Czxid : key.Kind == MetadataKind.Partition ? node.Mzxid : 0);
        }
        f.Add(Store.Entries.Count);
        foreach (var session in Store.Sessions) f.Add(session);
        f.Add(Store.Sessions.Count);
        f.Add(Store.Zxid);
    }

    /// <summary>Clears the zxids that the hash ignores. If an unfinished read kept them, the states that a search
    /// reaches would depend on its order.</summary>
    internal static MetadataEntry WithoutUnusedZxids(MetadataEntry entry) => entry.Node is not { } node ? entry
        : new(entry.Key, node with
        {
            Czxid = entry.Key.Kind == MetadataKind.Broker ? node.Czxid : 0,
            Mzxid = entry.Key.Kind == MetadataKind.Partition ? node.Mzxid : 0,
        });
}

/// <summary>The caches that the explorer uses while it visits the states of a simulated cluster. They store equal
/// states only once, and remember the results of invariant checks.</summary>
public sealed class ClusterCaches(ulong seed)
{
    /// <summary>The seed of the fingerprints.</summary>
    public ulong Seed => seed;

    /// <summary>A pool of broker states. Equal states share one object, to save memory.</summary>
    public Interned<ClusterBroker> Brokers { get; } = new(seed);

    /// <summary>The states of the simulated ensemble's znodes. Equal states are stored only once, to save
    /// memory.</summary>
    public Interned<StoreView> Stores { get; } = new(seed);

    /// <summary>Caches the results of the checks that compare a broker's state with the data in ZooKeeper.</summary>
    public SharedMemo<Breach?> BrokerChecks { get; } = new();

    internal ControllerSteps ControllerSteps { get; } = new(seed);
}
