using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;

namespace Reference.Worlds.Zoo;

/// <summary>The result of a search for a run that breaks an invariant.</summary>
/// <param name="Found">The run that breaks an invariant, or null if the search found none.</param>
/// <param name="Work">The number of simulated runs, or the number of distinct states that were explored.</param>
/// <param name="Seconds">The duration of the search.</param>
/// <param name="IsExhaustive">Whether the search visited every state of the simulation.</param>
/// <param name="Reached">How often the search reached each coverage goal.</param>
public sealed record BugSearchResult(Finding? Found, long Work, double Seconds, bool IsExhaustive,
    ImmutableSortedDictionary<string, long> Reached);

/// <summary>Searches the states of a simulation with an injected bug, looking for an invariant violation. The first
/// parameter selects the invariants to check. An empty list selects all of them.</summary>
/// <remarks>If <paramref name="reduced"/> is true, the search uses state-space reductions.</remarks>
public delegate Exploration ExploreMutant(ImmutableArray<string> invariants, bool reduced, Bounds bounds);

/// <summary>The limits of a search for a bug: a number of random runs, and a number of explored states.</summary>
public sealed record Effort(long Runs, long States, int Workers = 0)
{
    /// <summary>The default limits of the search for a known bug: how many random runs it tries, and how many states it
    /// explores.</summary>
    public static readonly Effort Default = new(10_000, 6_000_000);

    /// <summary>Returns these limits, multiplied by the given factor.</summary>
    public Effort Times(int factor) => this with { Runs = Runs * factor, States = States * factor };
}

/// <summary>A known bug, with a simulation in which this bug breaks an invariant.</summary>
/// <param name="Id">The number of the bug, such as A1.</param>
/// <param name="Rule">The id of the protocol rule that the bug violates.</param>
/// <param name="Title">Says in one sentence what a server with this bug does wrong.</param>
/// <param name="Classes">The subclasses of state machines that contain the bug.</param>
/// <param name="Simulation">A simulation in which the bug causes an invariant violation.</param>
/// <param name="Engine">The tool that looks for the bug: <c>walk</c> for random runs, or <c>explorer</c> for a shortest
/// run.</param>
/// <param name="Invariants">The bug must violate at least one of these invariants. The search ignores all others, which
/// the bug might violate first by accident. An empty list selects all invariants.</param>
public sealed record ZooBug(string Id, string Rule, string Title, ImmutableArray<CoreClass> Classes,
    WorldEntry Simulation, string Engine, params ImmutableArray<string> Invariants)
{
    /// <summary>The name of the search tool that looks for a bug by making random simulated runs.</summary>
    public const string BySimulation = "walk";

    /// <summary>The name of the search tool that looks for a bug by visiting all states of a simulation.</summary>
    public const string ByExplorer = "explorer";

    /// <summary>The name of the class that contains the bug.</summary>
    public string Name => Classes[0].Name;

    /// <summary>The simulation that reproduces this bug, with the bug injected.</summary>
    public Stage Stage => Simulation.Unguarded(WithBug, Id);

    /// <summary>The name of the simulation that reproduces this bug.</summary>
    public string World => Simulation.Name;

    /// <summary>The name of this bug's simulation and the bug's id, joined by a colon. Despite the property's name, the
    /// value isn't a file path.</summary>
    public string File => $"{World}:{Id}";

    /// <summary>How expensive it is to search this known bug's simulation. For example, 4 means that each state takes
    /// about four times as much work as in a typical simulation.</summary>
    public int StateCost { get; init; } = 1;

    /// <summary>Some bugs take too long to find in a web browser. For those, the web site replays the beginning of a
    /// recorded run that shows the bug, and searches from there. This property is the number of steps to
    /// replay.</summary>
    public int HeadStart { get; init; }

    /// <summary>A function that looks for this bug by exhaustively searching the bug's simulation. The caller can tell
    /// the search to skip redundant states. The property is null unless the simulation declares that skipping states
    /// never hides an invariant violation (see <see cref="Proof.Invariants"/>).</summary>
    public ExploreMutant? Explore => Simulation.Proof != Proof.Invariants
        ? null
        : (invariants, reduced, bounds) =>
            Simulation.Explore(WithBug with { Invariants = invariants, Reduced = reduced }, 0, bounds);

    private static Effort CanaryEffort => new(200, 1_000_000);

    private static Variant Correct => new(Rules.Correct, []);

    private Variant WithBug => new(AddTo(Rules.Correct), Invariants);

    /// <summary>Returns a copy of the given protocol rules with this bug injected.</summary>
    public Rules AddTo(Rules rules) => Classes.Aggregate(rules, (others, wrong) => others.With(wrong));

    /// <summary>Returns whether this bug can be injected into the given simulation. The simulation must include every
    /// state machine that the bug affects.</summary>
    public bool Fits(WorldEntry world) => Classes.All(wrong => world.Cores.Contains(Rules.CoreOf(wrong.Type)));

    /// <summary>Looks for a simulated run in which this bug breaks one of the invariants listed in
    /// <c>Invariants</c>.</summary>
    public BugSearchResult Search(ulong seed, Effort effort) => SearchIn(WithBug, seed, effort);

    /// <summary>Runs the same search as <see cref="Search"/>, but without injecting the bug. The search must find no
    /// invariant violation.</summary>
    public BugSearchResult SearchWithoutBug(ulong seed, Effort effort) =>
        SearchIn(new(Rules.Correct, Invariants), seed, effort);

    /// <summary>Runs the simulation with the bug switched off, and searches for a violation of any invariant. The
    /// search is expected to find nothing.</summary>
    public BugSearchResult CheckCorrectCode(ulong seed, Effort effort) =>
        SearchIn(Correct, seed, effort with { States = effort.States / StateCost });

    /// <summary>Tests whether the search for bugs works at all, by giving it an invariant that is false on purpose. The
    /// search must report this invariant as broken.</summary>
    public BugSearchResult RunCanary()
    {
        if (Engine == BySimulation || Simulation.ModelSetup is null)
            return Simulation.Unguarded(Correct with { Narrates = false }).Accept(new CanarySearch(this));
        var model = new ZabModel(Simulation.ModelSetup(Correct), 0,
            world => world.Servers.Any(s => s.State?.Leading is not null) ? Canaries.Violation : null);
        return ResultOf(Explorer.Run(model, BoundsOf(CanaryEffort)), 0);
    }

    private BugSearchResult SearchIn(Variant variant, ulong seed, Effort effort) => Engine == ByExplorer
        ? ResultOf(ExploreWorld(variant, seed, BoundsOf(effort)), seed)
        : ResultOf(Simulation.Unguarded(variant).Simulate(seed, effort.Runs));

    /// <summary>Searches all states of the simulation that reproduces this bug. If the simulation appoints its leaders
    /// and all servers start out alike, the search always makes server 1 the first leader. Any other first leader would
    /// give the same runs with different server ids.</summary>
    private Exploration ExploreWorld(Variant variant, ulong seed, Bounds bounds) =>
        Simulation.ModelSetup?.Invoke(variant) is { Scope: ZabScope.Oracle, Disks: [], LateServers: [] } setup
            ? Explorer.Run(new ZabModel(setup with { FirstLeaderIsFixed = true }, seed), bounds)
            : Simulation.Explore(variant, seed, bounds);

    private static Bounds BoundsOf(Effort effort) => new(effort.States, MaxBytes: 6L << 30, Workers: effort.Workers);

    private static BugSearchResult ResultOf(SimulationResult runs) =>
        new(runs.Found, runs.Runs, runs.Seconds, false, runs.Reached);

    private BugSearchResult ResultOf(Exploration found, ulong seed) =>
        new(found.Violation is { } violation ? new(World, seed, violation.Moves, violation.Broken) : null,
            found.States, found.Seconds, found.Fixpoint, found.Reached);

    private sealed class CanarySearch(ZooBug bug) : IStageVisitor<BugSearchResult>
    {
        public BugSearchResult Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld>
        {
            var start = () => new Canary<TWorld>(make());
            return bug.Engine == BySimulation
                ? ResultOf(SimulatedRuns.Run(bug.World, start, 1, CanaryEffort.Runs))
                : bug.ResultOf(Explorer.Run(new WorldModel<Canary<TWorld>>(start, 1), BoundsOf(CanaryEffort)), 1);
        }
    }
}
