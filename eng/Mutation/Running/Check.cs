namespace Reference.Mutation.Running;

internal enum Method
{
    /// <summary>The task that every worker process runs first: initializing the static fields of the protocol and
    /// simulation classes.</summary>
    Start,

    /// <summary>Random runs of a world that gives a core hostile inputs.</summary>
    Hostile,
    Walk,
    Explore,
    UnitTest,

    /// <summary>Hashes a core's effects, as the command <c>pin</c> does.</summary>
    Pin,
}

/// <summary>One short attempt to detect a deliberate bug (a mutant). A check does one of three things: it runs a
/// simulation a few times at random, searches a simulation's states, or runs a unit test.</summary>
/// <param name="Method">Whether the check makes random runs, searches states or runs a unit test.</param>
/// <param name="Name">The name of the simulation or of the test.</param>
/// <param name="Round">Numbers the checks of one simulation. A higher number selects different random runs, or a search
/// through more states.</param>
internal sealed record Check(Method Method, string Name, int Round = 0)
{
    /// <summary>Mutation testing explores each simulation in several rounds. The limit on visited states grows by this
    /// factor from one round to the next.</summary>
    public const int Growth = 4;

    public static Check Start { get; } = new(Method.Start, "");

    public override string ToString() => Method switch
    {
        Method.Start => "the initialization of static fields",
        Method.Hostile or Method.Walk => $"random runs of {Name}",
        Method.Explore => $"the exploration of {Name}",
        Method.Pin => $"the pinned effects of {Name}",
        _ => Name,
    };
}

/// <summary>The way in which a mutant was detected, or <c>Survived</c> if nothing detected the mutant. Only
/// <c>Invariant</c> means that a property of safety or progress was broken.</summary>
internal enum Fate { Invariant, Exception, Hang, LostGoal, UnitTestOnly, PinnedOnly, Survived }

internal sealed record Failure(Fate Fate, string Details);

/// <summary>The result of running one simulation or unit test in a worker process.</summary>
internal sealed record Outcome(Failure? Failure = null)
{
    /// <summary>The CPU time that the simulation or unit test took, in seconds.</summary>
    public double Seconds { get; init; }

    /// <summary>The number of simulated steps. Budgets count these, because a time differs from run to run.</summary>
    public long Steps { get; init; }

    /// <summary>The hash of the pinned runs.</summary>
    public string Hash { get; init; } = "";

    /// <summary>Whether an exploration has visited every state.</summary>
    public bool IsFixpoint { get; init; }

    /// <summary>How often the simulation reached each of its goals, such as "a leader is elected".</summary>
    public IReadOnlyDictionary<string, long> Goals { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>Counts how often execution reached each place in the code where a bug (a mutant) can be injected.
    /// <c>Visits[n]</c> is the count for mutant number n.</summary>
    public long[] Visits { get; init; } = [];
}

/// <summary>Runs simulations and unit tests, with at most one code change (mutant) switched on.</summary>
internal interface IWorker
{
    /// <summary>Runs a simulation or unit test with a deliberate bug (a mutant) switched on. A run that uses more than
    /// <c>limitSeconds</c> of CPU time is treated as a hang.</summary>
    Outcome Run(Check check, int mutant, double limitSeconds);

    /// <summary>Discards the values of all static fields, so that the next call of <c>Run</c> initializes the fields
    /// again.</summary>
    void Reset();
}
