namespace Reference.Mutation.Running;

internal enum Method
{
    /// <summary>Initializes all static fields. Each worker process begins with this check.</summary>
    Start,
    Walk,
    Explore,
    UnitTest,
}

/// <summary>A small piece of work that can find a mutant: some random runs, an exploration, or a unit test.</summary>
/// <param name="Method">The kind of work.</param>
/// <param name="Name">The name of the simulation or of the test.</param>
/// <param name="Round">Each further round makes other random runs, or explores more states.</param>
internal sealed record Check(Method Method, string Name, int Round = 0)
{
    /// <summary>Each round of an exploration visits this many times more states than the round before.</summary>
    public const int Growth = 4;

    public static Check Start { get; } = new(Method.Start, "");

    public override string ToString() => Method switch
    {
        Method.Start => "the initialization of static fields",
        Method.Walk => $"random runs of {Name}",
        Method.Explore => $"the exploration of {Name}",
        _ => Name,
    };
}

/// <summary>Says how a mutant was found, or that it wasn't found.</summary>
internal enum Fate { Invariant, Exception, Hang, LostGoal, UnitTestOnly, Survived }

internal sealed record Failure(Fate Fate, string Details);

/// <summary>The result of one check.</summary>
internal sealed record Outcome(Failure? Failure = null)
{
    /// <summary>The CPU time of the check.</summary>
    public double Seconds { get; init; }

    /// <summary>Whether an exploration has visited every state.</summary>
    public bool IsFixpoint { get; init; }

    /// <summary>How often the simulation reached each of its goals, such as "a leader is elected".</summary>
    public IReadOnlyDictionary<string, long> Goals { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>For each mutant's number, how often the check reached the mutant's place in the code.</summary>
    public long[] Visits { get; init; } = [];
}

/// <summary>Runs checks with one mutant at a time.</summary>
internal interface IWorker
{
    /// <summary>Runs a check. A check that needs more than the given CPU time counts as a hang.</summary>
    Outcome Run(Check check, int mutant, double limitSeconds);

    /// <summary>Discards all static fields. The next check initializes these fields with its own mutant.</summary>
    void Reset();
}
