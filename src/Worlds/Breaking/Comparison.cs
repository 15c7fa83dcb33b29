using Reference.Checking;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Worlds.Transactions;
using Reference.Worlds.Zoo;
using Reference.Zab;

namespace Reference.Worlds.Breaking;

/// <summary>The results of searching for the same injected bug twice: with and without state-space
/// reductions.</summary>
/// <remarks><paramref name="Difference"/> names an invariant that only one of the two explorations breaks. It is null
/// if no such invariant was found.</remarks>
public sealed record Comparison(
    string World, string Mutant, Exploration Reduced, Exploration Unreduced, string? Difference)
{
    /// <summary>True if we can't tell whether the optimized search and the full search find the same invariant
    /// violations. This happens when one of the searches stops before it has visited all states.</summary>
    public bool IsUndecided { get; private init; }

    /// <summary>Checks that state-space reductions don't change which invariants an injected bug violates. To do so,
    /// the method explores the simulation once with the reductions and once without them.</summary>
    /// <remarks>A search stops at the first violation, and reductions may change which violation comes first. If only
    /// one search violates an invariant, the other search is therefore repeated with that invariant alone.</remarks>
    public static Comparison Of(ComparedMutant mutant, Bounds bounds)
    {
        var (reduced, unreduced) = (mutant.Explore([], true, bounds), mutant.Explore([], false, bounds));
        var (inReduced, inFull) = (InvariantOf(reduced), InvariantOf(unreduced));
        var (hides, invents) = (Misses(true, inFull, inReduced), Misses(false, inReduced, inFull));
        var difference = hides is true ? $"reductions hide {inFull}"
            : invents is true ? $"only reductions break {inReduced}"
            : null;
        var agree = inReduced is null && inFull is null
            ? reduced.Fixpoint && unreduced.Fixpoint
            : hides is false && invents is false;
        return new(mutant.World, mutant.Name, reduced, unreduced, difference)
        {
            IsUndecided = difference is null && !agree,
        };

        // Returns null if the search stops early without breaking the invariant.
        bool? Misses(bool reduced, string? invariant, string? alreadyFound)
        {
            if (invariant is null || invariant == alreadyFound) return false;
            var found = mutant.Explore([invariant], reduced, bounds);
            return InvariantOf(found) == invariant ? false : found.Fixpoint ? true : null;
        }
    }

    /// <summary>Returns one line that compares the explorer's results with and without state-space reduction.</summary>
    public override string ToString() =>
        $"{World} {Mutant}: {Verdict(Reduced)} with reductions, {Verdict(Unreduced)} without"
        + (Difference is null ? "" : $": DIFFERENT, {Difference}")
        + (IsUndecided ? ": UNDECIDED, a search stopped before it had visited all states" : "");

    private static string? InvariantOf(Exploration found) => found.Violation?.Broken.Invariant;

    private static string Verdict(Exploration found) =>
        $"{InvariantOf(found) ?? (found.Fixpoint ? "nothing" : "nothing yet")} ({found.States:N0} states)";
}

/// <summary>A small simulation of a protocol with one deliberate bug.</summary>
/// <param name="World">The name of the simulation.</param>
/// <param name="Name">The number and name of a known bug, or the id of a generated bug.</param>
/// <param name="Explore">Explores the simulation with the injected bug.</param>
public sealed record ComparedMutant(string World, string Name, ExploreMutant Explore)
{
    /// <summary>The known bugs that serve as test cases for the optimized search, which skips redundant states. With
    /// each bug injected, the optimized search must find the same invariant violations as a full search.</summary>
    public static IEnumerable<ComparedMutant> FromZoo => ZooBugs.All
        .Where(bug => bug.Explore is not null)
        .Select(bug => new ComparedMutant(bug.World, $"{bug.Id} {bug.Name}", bug.Explore!));

    /// <summary>Small simulations, each with a deliberate bug in one protocol rule.</summary>
    public static IEnumerable<ComparedMutant> FromRules =>
        from world in ComparedWorld.All
        from form in RuleBreaking.Breakable.SelectMany(r => NaiveForm.Of(r)).DistinctBy(f => (f.Method, f.Name))
        where world.Cores.Contains(form.Core) && (world.HasElections || !IsReplacedByOracle(form))
        select new ComparedMutant(world.Name, form.Id, (invariants, reduced, bounds) =>
            ExploreGuarded(() => world.Explore(Rules.Correct.With(form.Subclass), invariants, reduced, bounds)));

    /// <summary>Returns whether an injected bug affects ZAB's leader election. Some simulations skip elections and let
    /// an oracle pick the leader. An election bug has no effect in those simulations.</summary>
    private static bool IsReplacedByOracle(NaiveForm form) =>
        form.Rule.StartsWith("ZAB-ELECT-", StringComparison.Ordinal);

    /// <summary>Explores the states of a simulation. An injected bug can make a state machine throw an exception during
    /// setup. This method reports that exception as an invariant violation.</summary>
    private static Exploration ExploreGuarded(Func<Exploration> explore)
    {
        try
        {
            return explore();
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            var none = ImmutableSortedDictionary<string, long>.Empty;
            return new(0, 0, 0, false, null, 0, none, none, none, 0, 0, 0, new(0, [], Thrown.Of(e)));
        }
    }
}

/// <summary>A small simulation of a protocol. Any one of the protocol's rules can be replaced by a deliberately wrong
/// version.</summary>
/// <param name="Name">The simulation's name in reports.</param>
/// <param name="Cores">The types of the state machines that run in the simulation.</param>
/// <param name="Explore">Explores the simulation with the given rules.</param>
public sealed record ComparedWorld(
    string Name, ImmutableArray<Type> Cores, Func<Rules, ImmutableArray<string>, bool, Bounds, Exploration> Explore)
{
    /// <summary>Small simulations that test whether state-space reductions make the exhaustive search miss bugs. Each
    /// simulation gets deliberate bugs, and is then searched with and without the reductions.</summary>
    /// <remarks>Together, these simulations use every reduction.</remarks>
    public static ImmutableArray<ComparedWorld> All { get; } =
    [
        Zab("zab-broadcast", rounds: 1, crashes: 0, proposals: 2),
        Zab("zab-crash", rounds: 1, crashes: 1, proposals: 1),
        Zab("zab-epochs", rounds: 2, crashes: 0, proposals: 1),
        OfSearch("zab-symmetry", EnsembleWorlds.Oracle(rounds: 1, crashes: 0, proposals: 1)),
        OfSearch("zab-votes", EnsembleWorlds.Election(crashes: 0) with { Wins = 2 }),
        OfSearch("zab-newer-votes", EnsembleWorlds.Election(crashes: 0) with { Wins = 2, ReplacesVotes = true }),
        OfSearch("zab-orders", EnsembleWorlds.WithObserver(EnsembleWorlds.Full(rounds: 1)) with { Wins = 2 }),
        Failover("zab-failover",
            new([Failure.Crash | Failure.Freeze], Repair.AfterDeadline, Deadline: 2) { MayLoseRuns = true }),
        Isr("isr-changes", shrinks: 1, expands: 1, crashes: 0),
        Isr("isr-crash", shrinks: 0, expands: 0, crashes: 1),
        Group("group-failover", GroupWorlds.Group(members: 2, partitions: 1, commits: 1, stalls: 0)),
        Cluster("cluster-expiry", crashes: 0, expiries: 1),
        Cluster("cluster-crash", crashes: 1, expiries: 0),
        Failover(TimedClusterWorlds.Of("failover-isolated", "the leader is isolated for good",
            new(Outage.Isolation) { OnlyLosesLeader = true, Controllers = [2] })),
        Transactions("txn-two", new(2, 1, 1, RaisesEpoch: true) { Faults = new() { Failovers = 1, LateMessages = 1 } }),
    ];

    internal bool HasElections { get; private init; }

    /// <summary>Keeps the world's own reductions on both sides, so that three servers fit, and compares the search's.
    /// </summary>
    private static ComparedWorld OfSearch(string name, ZabSetup world)
    {
        return new(name, [typeof(Peer)], Explore) { HasElections = world.Scope != ZabScope.Oracle };

        Exploration Explore(Rules rules, ImmutableArray<string> invariants, bool reduced, Bounds bounds)
        {
            var setup = world with { Rules = s => rules.New<Peer>(s), Invariants = invariants };
            return reduced ? ZabModel.Explore(setup, seed: 0, bounds)
                : Explorer.Run(new ZabModel(setup with { ReplacesVotes = false }), bounds);
        }
    }

    private static ComparedWorld Failover(string name, Failover faults) => new(name, [typeof(Peer)],
        (rules, invariants, reduced, bounds) =>
            ZabModel.Explore(FailoverWorld.Start(faults, s => rules.New<Peer>(s), invariants, reduced), 0, bounds))
    {
        HasElections = true,
    };

    private static ComparedWorld Zab(string name, int rounds, int crashes, int proposals) =>
        new(name, [typeof(Peer)], (rules, invariants, reduced, bounds) =>
        {
            var setup = EnsembleWorlds.Oracle(
                s => rules.New<Peer>(s), servers: 2, rounds, crashes, breaks: 0, proposals, invariants: invariants);
            return Explorer.Run(new ZabModel(setup with { Reduced = reduced }), bounds);
        });

    private static ComparedWorld Isr(string name, int shrinks, int expands, int crashes) =>
        new(name, [typeof(Replica)], (rules, invariants, reduced, bounds) =>
        {
            var setup = PartitionWorlds.Isr(
                me => rules.New<Replica>(me, ReplicaSetup.LagMs), brokers: 2, minInSync: 1, epochs: 2, records: 1,
                shrinks, expands, crashes, invariants);
            return ExploreFrom(() => IsrWorld.Start(setup with { Narrates = false, Reduced = reduced }), setup, bounds);
        });

    internal static ComparedWorld Group(string name, GroupSetup setup) =>
        new(name, [typeof(Coordinator)], (rules, invariants, reduced, bounds) =>
        {
            var core = rules.New<Coordinator>(new GroupSettings(InitialDelayMs: 0));
            var start = GroupWorld.ForExplorer(setup with { Rules = core, CheckedIds = invariants }, reduced);
            var checksThrown = invariants.IsEmpty || invariants.Contains(Thrown.InvariantId);
            return Explorer.Run(new WorldModel<Guarded<GroupWorld>>(() => new(start, checksThrown)), bounds);
        });

    private static ComparedWorld Cluster(string name, int crashes, int expiries) => new(
        name, [typeof(Controller), typeof(Registrar), typeof(ControllerFence)],
        (rules, invariants, reduced, bounds) =>
        {
            var setup = ClusterWorlds.Cluster(
                rules, invariants, brokers: 2, minInSync: 1, crashes: crashes, expiries: expiries);
            var made = setup.WithNarration(false) with { Reduced = reduced };
            return ExploreFrom(() => ClusterWorld.Start(made), setup.Partition, bounds);
        });

    private static ComparedWorld Failover(WorldEntry world) => new(
        world.Name, [typeof(Controller), typeof(Replica)],
        (rules, invariants, reduced, bounds) => world.Explore(new(rules, invariants, Reduced: reduced), 0, bounds));

    private static ComparedWorld Transactions(string name, TransactionSetup setup) =>
        new(name, [typeof(TransactionCoordinator), typeof(Replica)], (rules, invariants, reduced, bounds) =>
        {
            var start = TransactionWorld.Start(setup with { CheckedIds = invariants, Reduced = reduced }, rules);
            var checksThrown = invariants.IsEmpty || invariants.Contains(Thrown.InvariantId);
            return Explorer.Run(new WorldModel<Guarded<TransactionWorld>>(() => new(start, checksThrown)), bounds);
        });

    private static Exploration ExploreFrom<TWorld>(Func<TWorld> start, IsrSetup setup, Bounds bounds)
        where TWorld : class, IWorld<TWorld> =>
        Explorer.Run(new WorldModel<Guarded<TWorld>>(() => new(start(), setup.Checks(Thrown.InvariantId))), bounds);
}
