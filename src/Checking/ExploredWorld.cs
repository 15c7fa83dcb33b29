namespace Reference.Checking;

/// <summary>The settings for exploring a simulation: the seed for hashing states, whether to use state-space
/// reductions, and the limits of the search.</summary>
public sealed record ExplorationRequest(ulong Seed, bool Reduced, Bounds Bounds);

/// <summary>A simulation whose states the command <c>explore</c> can visit.</summary>
/// <remarks>The function <c>Make</c> creates the simulation. Its argument says whether the simulation must record a
/// description of each event.</remarks>
public sealed record ExploredWorld(string Name, string Says, Func<ExplorationRequest, Exploration> Explore,
    Func<bool, Stage> Make)
{
    /// <summary>Whether the exploration takes several minutes or longer.</summary>
    public bool IsLong { get; init; }

    /// <summary>Whether the simulation contains a deliberate bug. The command <c>explore</c> runs such a simulation
    /// only if the user names it.</summary>
    public bool HasBug { get; init; }

    /// <summary>A function that creates the simulation with its optional state-space reductions switched off. This
    /// property is null if the reductions can't be switched off.</summary>
    public Func<bool, Stage>? MakeUnreduced { get; init; }

    /// <summary>Serves a user's protocol on a port until the process ends. Null for other simulations.</summary>
    internal Action<int, Bounds, IEnumerable<Move>>? Show { get; init; }

    /// <summary>The names of smaller worlds whose runs this world contains.</summary>
    internal ImmutableArray<string> Aliases { get; init; } = [];

    internal bool HasName(string name) => name == Name || Aliases.Contains(name);

    /// <summary>Prints the run that breaks an invariant. The parameter <c>reduced</c> says whether the search that
    /// found the run used state-space reductions.</summary>
    public void Tell(Violation violation, TextWriter to, bool reduced = true) =>
        Story.Print(StageOf(narrates: true, reduced), violation.In(Name), to);

    internal Stage StageOf(bool narrates, bool reduced) => (reduced ? Make : MakeUnreduced ?? Make)(narrates);

    /// <summary>Makes a simulation available to the command <c>explore</c>. The command calls <c>make(false)</c> to
    /// create the simulation for its search. To print a run, it calls <c>make(true)</c>, which must turn on the
    /// descriptions of events.</summary>
    public static ExploredWorld Of<TWorld>(string name, string says, Func<bool, TWorld> make)
        where TWorld : class, IWorld<TWorld> =>
        new(name, says,
            request => Explorer.Run(new WorldModel<TWorld>(() => make(false), request.Seed), request.Bounds),
            narrates => new Stage<TWorld>(() => make(narrates)) { World = name, Nodes = 1 });

    /// <summary>Wraps a simulation so that the command <c>explore</c> can run it. The optional function <c>judge</c> is
    /// an extra check of every state, and returns a violated invariant or null.</summary>
    public static ExploredWorld Of<TWorld>(string name, string says, Func<TWorld> make,
        Func<TWorld, Broken?>? judge = null) where TWorld : class, IWorld<TWorld> =>
        new(name, says,
            request => Explorer.Run(new WorldModel<TWorld>(make, request.Seed, judge), request.Bounds),
            _ => new Stage<TWorld>(make) { World = name, Nodes = 1 });
}
