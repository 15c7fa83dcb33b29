using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>A small simulation of a Kafka cluster with one partition. The brokers run the real code of replicas and
/// controllers, and share a simulated ensemble.</summary>
/// <remarks>The ensemble carries out the requests of a session in their order, each at any time. Its responses and
/// watch events arrive at once, because a late response looks the same as a late next request. A broker registers in
/// one step. A controller's request may arrive at any time. If its connection breaks, the request arrives late or
/// never. The simulation has no clocks. The session of a stopped broker may end at any time, and the session of a
/// running broker a limited number of times. The broker continues as before until it learns that its session has
/// ended.</remarks>
public sealed partial record ClusterWorld : IWorld<ClusterWorld>
{
    // these numbers continue those of IsrWorld
    private const int Serve = 17, Hear = 18, Expire = 19, End = 20, Return = 21, Arrive = 22, Break = 23, Retry = 24,
        Refuse = 25, Store = 26, Delete = 27, Create = 28, Oust = 29, Forge = 30, Forget = 31;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        .. IsrWorld.Kinds,
        "store serves", "hears of its session's end", "!session expires", "session of the dead ends", "start again",
            "order arrives", "!connection breaks", "retry", "connection refused", "store takes ISR", "delete topic",
            "create topic", "!operator clears the seat", "!forged order", "!disk forgets",
    ];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
        [.. IsrWorld.Goals, "a second term", "two that believe they are controller",
            "an order of an earlier term refused", "an order for an earlier life refused", "registered again",
            "leaderless", "deleted", "a forged order refused", "a disk forgot records"];

    private static readonly int First = IsrWorld.Goals.Count;

    private static readonly PartitionId Partition = new("t", 0);

    [NotInFingerprint("the same in every state of a run")]
    private ClusterSetup _setup;
    [NotInFingerprint("it is only a cache")]
    private readonly ClusterMemory _memory;
    private IsrWorld _data;
    private ImmutableArray<Part<ClusterBroker>> _brokers; // the state before the present move, until the move ends
    [NotInFingerprint("after a move, _brokers contains the same states")]
    private ImmutableArray<ClusterBroker> _now;
    private Part<StoreView> _store;
    [NotInFingerprint("after a move, _store contains the same data")]
    private MetadataStore _stored;
    private ImmutableArray<RequestUnderWay> _requests = [];
    private int _expiries, _breaks, _deletions, _ousts, _forgeries, _diskLosses;
    private Breach? _broken;
    private ulong _reached;
    private ImmutableArray<string> _trail = [];

    private ClusterWorld(ClusterSetup setup, ClusterMemory memory, IsrWorld data)
    {
        (_setup, _memory, _data) = (setup, memory, data);
        _store = memory.Stores.Of(new(MetadataStore.Empty));
        _stored = MetadataStore.Empty;
        _brokers = [.. Enumerable.Range(0, setup.Partition.Brokers)
            .Select(_ => memory.Brokers.Of(ClusterBroker.Start(null, tailKept: true)))];
        _now = [.. _brokers.Select(b => b.Value)];
    }

    /// <summary>Creates a healthy cluster in which all brokers are registered. The first broker is the leader of the
    /// partition, and also the controller.</summary>
    public static ClusterWorld Start(ClusterSetup setup)
    {
        var partition = setup.Partition with { IsControlled = true };
        var world =
            new ClusterWorld(setup with { Partition = partition }, new(partition.Seed), IsrWorld.Unborn(partition));
        world =
            world.Transact(0,
                [new CreateEntry(MetadataKey.Topic(Partition.Topic), new TopicAssignment([[.. partition.All]]))]).World;
        for (var i = 0; i < partition.Brokers; i++) world = world.Connects(i);
        world = world.Settled(world);
        var moves = new List<Move>();
        for (var steps = 0; ; steps++)
        {
            ThrowIfEndless(steps);
            moves.Clear();
            world.PlainMoves(moves);
            if (moves.Count == 0) break;
            world = world.After(moves[0])
                ?? throw new InvalidOperationException(
                    $"the world offered {moves[0].Name(Kinds)}, and then refused it");
            if (world.Broken is { } broken)
                throw new InvalidOperationException($"the world begins with a broken invariant: {broken}");
        }
        return world
            with { _expiries = setup.Expiries, _breaks = setup.Breaks, _deletions = setup.Deletions,
                _ousts = setup.Ousts, _forgeries = setup.Forgeries, _diskLosses = setup.DiskLosses, _reached = 0,
                _trail = [], _data = world._data.Anew() };
    }

    /// <inheritdoc/>
    public Broken? Broken => (_broken ?? _data.Breach)?.Broken;

    /// <inheritdoc/>
    public ulong Reached => _reached | _data.Reached;

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail => _trail;

    /// <summary>The data in the ensemble.</summary>
    public MetadataStore Stored => _stored;

    /// <summary>The partition's replicas.</summary>
    public IsrWorld Data => _data;

    /// <summary>Returns the session, the registration and the controller of a broker.</summary>
    public ClusterBroker Broker(int i) => _now[i];

    private bool IsUp(int i) => _data.Broker(i).IsUp;

    private bool HasSession(int i) => IsUp(i) && Stored.Sessions.Contains(Broker(i).Session);

    private bool Tells => _setup.Partition.Tells;

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        _data.Moves(moves);
        PlainMoves(moves);
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (HasSession(i) && _expiries > 0) moves.Add(new(Expire, i));
            if (!IsUp(i)) moves.Add(new(Return, i));
            for (var kept = 0; _diskLosses > 0 && !IsUp(i) && kept < _data.Broker(i).Records.Count; kept++)
                moves.Add(new(Forget, i, 0, kept));
            for (var b = 0; b < _brokers.Length; b++) if (CanBeRefused(i, b)) moves.Add(new(Refuse, i, b));
        }
        for (var r = 0; r < _requests.Length && _breaks > 0; r++)
            if (_requests[r].IsAwaited && IsUp(_requests[r].To)) moves.Add(new(Break, _requests[r].From, 0, r));
        if (_deletions > 0 && Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
            && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic))) moves.Add(new(Delete, 0));
        if (!Stored.Entries.ContainsKey(MetadataKey.Topic(Partition.Topic))) moves.Add(new(Create, 0));
        if (_ousts > 0 && Stored.Entries.ContainsKey(MetadataKey.Controller)) moves.Add(new(Oust, 0));
        if (_forgeries > 0) Forgeries(moves);
    }

    private void Forgeries(List<Move> moves)
    {
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (!IsUp(i)) continue;
            moves.Add(new(Forge, i, i, InventedTerm));
            moves.Add(new(Forge, i, i, InventedLife));
            for (var follower = 0; follower < _brokers.Length && _data.Broker(i).State.Lead is not null; follower++)
                if (follower != i) moves.Add(new(Forge, i, follower, ForgedFetch));
        }
    }

    /// <summary>Adds to the given list all events that can happen now and aren't faults.</summary>
    private void PlainMoves(List<Move> moves)
    {
        for (var i = 0; i < _brokers.Length; i++)
        {
            if (HasSession(i) && !Broker(i).Requests.IsEmpty) moves.Add(new(Serve, i));
            if (IsUp(i) && !HasSession(i)) moves.Add(new(Hear, i));
            if (!_data.Broker(i).ToStore.IsEmpty) moves.Add(new(Store, i));
            foreach (var (to, outbox) in Broker(i).Control.Outboxes)
                if (outbox.Resting && IsUp(to.Value - 1)) moves.Add(new(Retry, i, to.Value - 1));
        }
        for (var o = 0; o < Stored.Sessions.Count; o++)
            if (IsOrphan(Stored.Sessions[o])) moves.Add(new(End, 0, 0, o));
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
        _setup.Refuses && i != b && !IsUp(b) && HasSession(i) && Broker(i).Control switch
    {
        { Phase: ControllerPhase.Active } s => s.Brokers.ContainsKey(Id(b)) && !s.Doubted.Contains(Id(b)),
        { Phase: ControllerPhase.Standby } s => !s.Doubted.Contains(Id(b))
            && Stored.Read(MetadataKey.Controller).Node?.Value is ControllerSeat seat && seat.Broker == Id(b),
        _ => false,
    };

    /// <inheritdoc/>
    public ClusterWorld? After(Move move)
    {
        var i = move.Owner;
        var world = this with { _trail = [] };
        world = move.Kind switch
        {
            < Serve => world.DataAfter(move)!,
            Serve => HasSession(i) && !Broker(i).Requests.IsEmpty ? world.Serves(i) : null,
            Hear => IsUp(i) && !HasSession(i) ? world.Hears(i) : null,
            Expire => _expiries > 0 && HasSession(i) ? (world with { _expiries = _expiries - 1 })
                .Ends(Broker(i).Session, $"store: the session of {i + 1} expires") : null,
            End => move.Detail < Stored.Sessions.Count && IsOrphan(Stored.Sessions[move.Detail])
                ? world.Ends(Stored.Sessions[move.Detail],
                    $"store: session {Stored.Sessions[move.Detail]} of a stopped broker ends") : null,
            Return => !IsUp(i) ? world.Returns(i) : null,
            Arrive => move.Detail < _requests.Length && _requests[move.Detail].To == i ? world.Arrives(move.Detail)
                : null,
            Break => _breaks > 0 && move.Detail < _requests.Length && _requests[move.Detail] is { IsAwaited: true } r
                && r.From == i && IsUp(r.To) ? world.Breaks(move.Detail) : null,
            Retry =>
                Broker(i).Control.Outboxes.TryGetValue(Id(move.Other), out var outbox) && outbox.Resting
                    && IsUp(move.Other)
                    ? world.Commands(i,
                        new Reference.Replication.Controllers.AlarmRang(new RetryBroker(Id(move.Other)))) : null,
            Refuse =>
                CanBeRefused(i, move.Other)
                    ? world.Commands(i,
                        new ConnectionRefused(Id(move.Other),
                            Broker(i).Control.Brokers.TryGetValue(Id(move.Other), out var b) ? b.Epoch
                            : BrokerEpoch.Unknown)) : null,
            Store => !_data.Broker(i).ToStore.IsEmpty ? world.StoreTakes(i) : null,
            Delete => _deletions > 0 && Stored.Entries.ContainsKey(MetadataKey.Partition(Partition))
                && !Stored.Entries.ContainsKey(MetadataKey.Deletion(Partition.Topic))
                ? (world with { _deletions = _deletions - 1 })
                    .Transact(0, [new CreateEntry(MetadataKey.Deletion(Partition.Topic), EmptyEntry.Instance)]).World
                    : null,
            Create => Stored.Entries.ContainsKey(MetadataKey.Topic(Partition.Topic)) ? null
                : world.Transact(0,
                    [new CreateEntry(MetadataKey.Topic(Partition.Topic),
                        new TopicAssignment([[.. _setup.Partition.All]]))]).World,
            Oust => _ousts > 0 && Stored.Entries.ContainsKey(MetadataKey.Controller)
                ? (world with { _ousts = _ousts - 1 }).Transact(0, [new RemoveEntry(MetadataKey.Controller)]).World
                : null,
            Forge => _forgeries > 0 && IsUp(i) && (move.Detail != ForgedFetch || _data.Broker(i).State.Lead is not null)
                ? (world with { _forgeries = _forgeries - 1 }).Forges(i, move.Other, move.Detail) : null,
            Forget => _diskLosses > 0 && !IsUp(i) && move.Detail < _data.Broker(i).Records.Count
                ? (world with { _diskLosses = _diskLosses - 1 }).DiskForgets(i, move.Detail) : null,
            _ => null,
        };
        return world?.Hastened().WithoutVainRequests().Settled(this);
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_data.Fingerprint(seed));
        f.Add(_store.Hash);
        foreach (var part in _brokers) f.Add(part.Hash);
        f.AddAll(_requests);
        f.Add(_expiries | _breaks << 4 | _deletions << 8 | _ousts << 12 | _forgeries << 16 | _diskLosses << 20);
        return f.Value;
    }

    private static BrokerId Id(int place) => new(place + 1);

    private ImmutableArray<string> Line(string line) => Tells ? [.. _trail, line] : [];
}

/// <summary>The znodes of the simulated ensemble. When the znodes are hashed, zxids that can't influence the simulation
/// are left out.</summary>
/// <remarks>A zxid counts only where an epoch is made from it.</remarks>
public sealed record StoreView(
    [NotInFingerprint("only the czxid of a broker's registration becomes an epoch", Part = "Entries.Value.Czxid")]
    [NotInFingerprint("only the mzxid of a partition's state becomes an epoch", Part = "Entries.Value.Mzxid")]
    MetadataStore Store) : IFingerprinted
{
    /// <summary>Adds the simulated ensemble's znodes to a hash of the state. A znode's zxid is included only if the
    /// znode holds a broker registration or a partition state.</summary>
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
}

/// <summary>The caches that the explorer uses while it visits the states of a simulated cluster. They store equal
/// states only once, and remember the results of invariant checks.</summary>
public sealed class ClusterMemory(ulong seed)
{
    /// <summary>The seed of the fingerprints.</summary>
    public ulong Seed => seed;

    /// <summary>A pool of broker states. Equal states share one object, to save memory.</summary>
    public Interned<ClusterBroker> Brokers { get; } = new(seed);

    /// <summary>The states of the simulated ensemble's znodes. Equal states are stored only once, to save
    /// memory.</summary>
    public Interned<StoreView> Stores { get; } = new(seed);

    /// <summary>Caches the results of the checks that compare a broker's state with the data in ZooKeeper.</summary>
    public Remembered<Breach?> Judged { get; } = new();
}
