using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Transactions;

namespace Reference.Worlds.Catalog;

/// <summary>The worlds of transactions. Those named <c>txn39</c> have the protocol of Kafka 3.9, which brokers serve,
/// and the others the second step of KIP-890.</summary>
internal static class TransactionWorlds
{
    private static readonly Faults Common =
        new() { Failovers = 2, Timeouts = 1, Stalls = 2, LeaderFailovers = 2, Restarts = 1, Expiries = 1 };

    /// <summary>The large worlds, for random runs.</summary>
    public static WorldEntry[] Walked =>
    [
        Entry("txn", new(2, 2, 3, RaisesEpoch: true)
        {
            HasFollowers = true,
            LastEpoch = 3,
            Faults = Common with { LateMessages = 1 },
        }),
        Entry("txn39", new(2, 2, 3, RaisesEpoch: false)
        {
            HasFollowers = true,
            Faults = Common with { Cleanings = 3 },
        }),
        Entry("txn-group", new(2, 1, 3, RaisesEpoch: true)
        {
            HasGroup = true,
            Faults = Common with { LateMessages = 1, Rebalances = 1 },
        }),
        Entry("txn-small", new(1, 2, 2, RaisesEpoch: true) { Faults = new() { Failovers = 1, LateMessages = 1 } }),
        Entry("txn39-small", new(1, 2, 2, RaisesEpoch: false) { Faults = new() { Failovers = 1, Timeouts = 1 } }),
    ];

    public static WorldEntry ProducerIds => WorldEntry.Of("producer-ids", Areas.Producers, () => ProducerIdWorld.About,
        2, v => new ProducerIdWorld(v.Rules), typeof(ProducerIdAllocator)) with
    {
        Proof = Proof.AllStates,
    };

    public static ExploredWorld[] Explored =>
    [
        .. Exhausted.Select(world => Explore(world.Key, world.Value)),
        Explore("txn-2", Two(raisesEpoch: true, new() { Failovers = 1, LateMessages = 1 })) with { IsLong = true },
        Explore("txn39-2", Two(raisesEpoch: false, new() { Failovers = 1 })),
        // With a second transaction, a late message breaks this protocol: see Flawed.
        Explore("txn39-2-late",
            new(2, 2, 1, RaisesEpoch: false) { Faults = new() { LateMessages = 1 }, TriesAllOrders = true }),
        Explore("txn39-2-late-failover", new(2, 1, 1, RaisesEpoch: false)
        {
            Faults = new() { Failovers = 1, LateMessages = 1 },
            TriesAllOrders = true,
        }),
        ExploredWorld.Of("producer-ids", ProducerIdWorld.About, () => new ProducerIdWorld(Rules.Correct)),
        ExploredWorld.Of("topic-ids", TopicIdWorld.About, () => new TopicIdWorld(Rules.Correct)),
        .. CompactionWorlds.Explored,
    ];

    /// <summary>Where the protocol of Kafka 3.9 is known to fail, although no rule is broken.</summary>
    public static ExploredWorld[] Flawed =>
    [
        Explore("txn39-late-end", Late(Lateness.Ends, raisesEpoch: false)) with { HasBug = true },
        Explore("txn39-late-record", Late(Lateness.Batches, raisesEpoch: false)) with { HasBug = true },
    ];

    /// <summary>The worlds that take seconds to explore.</summary>
    public static Dictionary<string, TransactionSetup> Exhausted => new()
    {
        ["txn-1"] = One(raisesEpoch: true, new() { Failovers = 1, LateMessages = 1, LeaderFailovers = 1 }),
        ["txn39-1"] = One(raisesEpoch: false, new() { Failovers = 1, Timeouts = 1, Stalls = 1, LeaderFailovers = 1 }),
        ["txn39-late"] = new(1, 2, 1, RaisesEpoch: false) { Faults = new() { Failovers = 1, LateMessages = 1 } },
        ["txn39-connections"] = One(raisesEpoch: false, new() { Failovers = 1, LateMessages = 2 }) with
        {
            Late = Lateness.Ends,
            HasConnections = true,
        },
        ["txn39-late-marker"] = new(1, 1, 2, RaisesEpoch: false)
        {
            Late = Lateness.Others,
            Faults = new() { Failovers = 1, LateMessages = 1, LeaderFailovers = 1 },
        },
        ["txn39-zombie"] = new(1, 1, 2, RaisesEpoch: false)
        {
            LastEpoch = 2,
            Faults = new() { Restarts = 1, Failovers = 1, Expiries = 1 },
        },
        ["txn-epochs"] = new(1, 1, 3, RaisesEpoch: true)
        {
            LastEpoch = 2,
            Faults = new() { Failovers = 1, LateMessages = 1 },
        },
        ["txn39-followers"] = One(raisesEpoch: false, new() { LeaderFailovers = 1 }) with { HasFollowers = true },
        ["txn39-group"] = new(2, 1, 1, RaisesEpoch: false)
        {
            HasGroup = true,
            Faults = new() { Rebalances = 1, LeaderFailovers = 1 },
        },
    };

    public static TransactionSetup DeposedGroup => new(1, 1, 1, RaisesEpoch: false)
    {
        HasGroup = true,
        KeepsDeposedGroup = true,
        Faults = new() { LeaderFailovers = 1 },
    };

    public static TransactionSetup Late(Lateness late, bool raisesEpoch) =>
        One(raisesEpoch, new() { LateMessages = 1 }) with { Late = late };

    public static WorldEntry Entry(string name, TransactionSetup setup) =>
        WorldEntry.Of(name, Areas.Transactions, setup.ToString, setup.Nodes,
            v => TransactionWorld.Start(setup with { CheckedIds = v.Invariants, Reduced = v.Reduced ?? true }, v.Rules),
            typeof(TransactionCoordinator), typeof(Replica), typeof(Coordinator)) with
        {
            Proof = Proof.Invariants,
        };

    private static TransactionSetup One(bool raisesEpoch, Faults faults) =>
        new(1, 2, 2, raisesEpoch) { Faults = faults };

    private static TransactionSetup Two(bool raisesEpoch, Faults faults) =>
        One(raisesEpoch, faults) with { Producers = 2 };

    private static ExploredWorld Explore(string name, TransactionSetup setup)
    {
        var entry = Entry(name, setup);
        return new(name, entry.About, asked => entry.Explore(Correct(asked.Reduced), asked.Seed, asked.Bounds),
            _ => entry.Unguarded(Correct(reduced: true)))
        {
            MakeUnreduced = _ => entry.Unguarded(Correct(reduced: false)),
        };

        static Variant Correct(bool reduced) => new(Rules.Correct, [], Reduced: reduced);
    }
}
