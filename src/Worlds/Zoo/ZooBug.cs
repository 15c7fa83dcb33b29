using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Zoo;

/// <summary>The result of a search for a run that breaks an invariant.</summary>
/// <param name="Found">The run that breaks an invariant, or null if the search found none.</param>
/// <param name="Work">The number of simulated runs, or the number of distinct states that were explored.</param>
/// <param name="Seconds">The duration of the search.</param>
/// <param name="IsWhole">Whether the search visited every state of the simulation.</param>
/// <param name="Reached">For each situation in <c>Goals</c>, how often it was reached.</param>
public sealed record HuntResult(Finding? Found, long Work, double Seconds, bool IsWhole,
    ImmutableSortedDictionary<string, long> Reached);

/// <summary>Explores a simulation that contains a bug. If the list of invariants is empty, all invariants are
/// checked.</summary>
/// <remarks>If <paramref name="reduced"/> is true, the exploration uses simplifications that save time.</remarks>
public delegate Exploration ExploreMutant(ImmutableArray<string> judged, bool reduced, Bounds bounds);

/// <summary>The limits of a search for a bug: a number of random runs, and a number of explored states.</summary>
public sealed record Effort(long Runs, long States, int Workers = 0)
{
    /// <summary>The default number of random runs and of explored states after which the search for a known bug gives
    /// up.</summary>
    public static readonly Effort Usual = new(10_000, 6_000_000);

    /// <summary>Returns these limits, multiplied by the given factor.</summary>
    public Effort Times(int factor) => this with { Runs = Runs * factor, States = States * factor };
}

/// <summary>A known bug, with a simulation in which this bug breaks an invariant.</summary>
/// <param name="Id">The number of the bug, such as A1.</param>
/// <param name="Name">The name of the class that contains the bug.</param>
/// <param name="Engine">The tool that looks for the bug: <c>walk</c> for random runs, or <c>explorer</c> for a shortest
/// run.</param>
/// <param name="Invariants">The invariants that the bug must break. The search ignores all other invariants, because
/// the bug may break them earlier by accident.</param>
public sealed record ZooBug(string Id, string Name, string Engine, ImmutableArray<string> Invariants)
{
    /// <summary><c>Engine</c> has this value if the search for the bug uses random simulated runs.</summary>
    public const string BySimulation = "walk";

    /// <summary>The property <c>Engine</c> has this value if the search for a bug uses the state explorer instead of
    /// random runs.</summary>
    public const string ByExplorer = "explorer";

    /// <summary>The simulation that contains the bug.</summary>
    public required Stage Stage { get; init; }

    /// <summary>Looks for a simulated run in which this bug breaks one of the invariants listed in
    /// <c>Invariants</c>.</summary>
    public required Func<ulong, Effort, HuntResult> Hunt { get; init; }

    /// <summary>Repeats the search for this bug with the correct code, and checks the same invariants. No run may break
    /// any of them.</summary>
    public required Func<ulong, Effort, HuntResult> HuntUnchanged { get; init; }

    /// <summary>Looks for a run in which the correct code breaks any invariant. The search must find no such
    /// run.</summary>
    public required Func<ulong, Effort, HuntResult> HuntAny { get; init; }

    /// <summary>Tests whether the search for bugs works at all, by giving it an invariant that is false on purpose. The
    /// search must report this invariant as broken.</summary>
    public required Func<HuntResult> Canary { get; init; }

    /// <summary>Explores the states of the simulation that contains the bug. The caller chooses whether the explorer
    /// takes shortcuts to save time. This property is null if the simulation offers no such shortcuts.</summary>
    public ExploreMutant? Explore { get; init; }

    /// <summary>The name of the simulation that contains the bug.</summary>
    public string World => Stage.World;

    /// <summary>The name that identifies this bug in files. It consists of the simulation's name and the bug's
    /// number.</summary>
    public string File => $"{World}:{Id}";

    /// <summary>Creates the description of a known bug that random runs of the given simulation can find.</summary>
    public static ZooBug Of<TWorld>(string id, string name, string world, int nodes,
        Func<bool, ImmutableArray<string>, TWorld> make, params ImmutableArray<string> invariants)
        where TWorld : class, IWorld<TWorld> =>
        new(id, name, BySimulation, invariants)
        {
            Stage = new Stage<TWorld>(() => make(true, invariants)) { World = world, Mutant = id, Nodes = nodes },
            Hunt = (seed, effort) => Simulated(world, () => make(true, invariants), seed, effort),
            HuntUnchanged = (seed, effort) => Simulated(world, () => make(false, invariants), seed, effort),
            HuntAny = (seed, effort) => Simulated(world, () => make(false, []), seed, effort),
            Canary = () => Simulated(world, () => new Canary<TWorld>(make(false, [])), 1, new(200, 0)),
        };

    /// <summary>Describes a bug in ZAB, the protocol by which the servers of an ensemble agree on writes.</summary>
    public static ZooBug Of(string id, CoreClass rules, ZooWorld world, string engine,
        params ImmutableArray<string> invariants)
    {
        var (mutant, judged, any) = (world.Setup(Rules.True.With(rules), invariants),
            world.Setup(Rules.True, invariants), world.Setup(Rules.True, []));
        var bug =
            Of(id, rules.Name, world.Name, mutant.Servers,
                (isMutant, claims) => ZabWorld.Start(isMutant ? mutant : claims.IsEmpty ? any : judged), invariants);
        if (mutant.Grain == Grain.Oracle)
        {
            bug = bug with
            {
                Explore = (judged, reduced, bounds) =>
                    Explorer.Run(new ZabModel(mutant with { Judged = judged, Reduced = reduced }), bounds),
            };
        }
        if (engine == BySimulation) return bug;
        return bug with
        {
            Engine = engine,
            Hunt = (seed, effort) => Explored(world.Name, mutant, seed, effort),
            HuntUnchanged = (seed, effort) => Explored(world.Name, judged, seed, effort),
            HuntAny = (seed, effort) => Explored(world.Name, any, seed, effort),
            Canary = () =>
                Explored(world.Name, any, 0, new(0, 1_000_000), w => w.Servers.Any(s => s.State?.Leading is not null)
                    ? Canaries.Dead : null),
        };
    }

    /// <summary>Creates the description of a known bug that the explorer can find by visiting the states of the given
    /// simulation.</summary>
    public static ZooBug Explored<TWorld>(string id, string name, string world, int nodes,
        Func<bool, ImmutableArray<string>, bool, TWorld> make, params ImmutableArray<string> invariants)
        where TWorld : class, IWorld<TWorld> =>
        Of(id, name, world, nodes, (mutant, judged) => make(mutant, judged, true), invariants) with
        {
            Engine = ByExplorer,
            Hunt = (seed, effort) => Visited(world, () => make(true, invariants, false), seed, effort),
            HuntUnchanged = (seed, effort) => Visited(world, () => make(false, invariants, false), seed, effort),
            HuntAny = (seed, effort) => Visited(world, () => make(false, [], false), seed, effort),
            Canary = () => Visited(world, () => new Canary<TWorld>(make(false, [], false)), 1, new(0, 1_000_000)),
        };

    /// <summary>Describes a bug in a partition's replicas. The simulation has no controller, and chooses the leaders
    /// itself.</summary>
    public static ZooBug Of(
        string id, CoreClass rules, string world, IsrSetup setup, params ImmutableArray<string> invariants)
    {
        return Explored(id, rules.Name, world, setup.Brokers, Start, invariants) with
        {
            Explore = (judged, reduced, bounds) =>
            {
                var made = Setup(true, judged, false) with { Reduced = reduced };
                return Explorer.Run(new WorldModel<IsrWorld>(() => IsrWorld.Start(made)), bounds);
            },
        };

        IsrWorld Start(bool mutant, ImmutableArray<string> judged, bool tells) =>
            IsrWorld.Start(Setup(mutant, judged, tells));

        IsrSetup Setup(bool mutant, ImmutableArray<string> judged, bool tells) =>
            new(setup.Brokers, setup.MinInSync, setup.Epochs, setup.Records,
                setup.Shrinks, setup.Expands, setup.Crashes,
                me => (mutant ? Rules.True.With(rules) : Rules.True).New<Replica>(me, ReplicaSetup.LagMs))
            {
                Judged = judged, Tells = tells, OnlyKills = setup.OnlyKills, LostAnswers = setup.LostAnswers,
                Oracle = mutant ? setup.Oracle : new(),
            };
    }

    private static HuntResult Visited<TWorld>(string world, Func<TWorld> make, ulong seed, Effort effort)
        where TWorld : class, IWorld<TWorld>
    {
        var found =
            Explorer.Run(new WorldModel<TWorld>(make, seed),
                new Bounds(effort.States, MaxBytes: 6L << 30, Workers: effort.Workers));
        return new(found.Violation is { } violation ? new(world, seed, violation.Moves, violation.Broken)
            : null, found.States, found.Seconds, found.Fixpoint, found.Reached);
    }

    private static HuntResult Simulated<TWorld>(string world, Func<TWorld> make, ulong seed, Effort effort)
        where TWorld : class, IWorld<TWorld>
    {
        var walk = SimulatedRuns.Run(world, make, seed, effort.Runs);
        return new(walk.Found, walk.Runs, walk.Seconds, false, walk.Reached);
    }

    private static HuntResult Explored(string world, ZabSetup setup, ulong seed, Effort effort,
        Func<ZabWorld, Broken?>? judge = null)
    {
        var found =
            Explorer.Run(new ZabModel(setup, seed, judge),
                new Bounds(effort.States, MaxBytes: 6L << 30, Workers: effort.Workers));
        return new(found.Violation is { } violation ? new(world, seed, violation.Moves, violation.Broken)
            : null, found.States, found.Seconds, found.Fixpoint, found.Reached);
    }
}
