namespace Reference.Checking;

/// <summary>The limits of an exploration, such as the maximum number of states. The explorer stops when it reaches any
/// of these limits.</summary>
/// <param name="MaxStates">The explorer stops after this many distinct states.</param>
/// <param name="MaxDepth">The explorer doesn't go more than this many steps from an initial state.</param>
/// <param name="MaxBytes">The explorer stops when the process uses this much managed memory, in bytes.</param>
/// <param name="Workers">The number of threads, or 0 for one thread per processor. With one thread, the explorer always
/// finds the same counterexample. With more threads, only the length of the counterexample is always the same.</param>
/// <param name="FingerprintBits">The number of bits in a fingerprint. Fewer than 64 bits make collisions frequent,
/// which shows their effect.</param>
public sealed record Bounds(long MaxStates = 100_000_000, int MaxDepth = int.MaxValue, long MaxBytes = 14L << 30,
    int Workers = 0, int FingerprintBits = 64)
{
    /// <summary>An optional callback that the search calls regularly with a progress report, such as the number of
    /// states found so far.</summary>
    public Action<Progress>? Watch { get; init; }

    /// <summary>The explorer calls this function before it expands a state, and stops if the result is false. The
    /// arguments are the current search depth and the number of states found so far.</summary>
    /// <remarks>If this function is set, the explorer stops as soon as it finds a broken invariant, without visiting
    /// the remaining states of the same depth.</remarks>
    public Func<int, long, bool>? GoesOn { get; init; }

    internal ICheckpoint? Checkpoint { get; init; }

    /// <summary>The bounds for a model that remembers what the search has seen, which no checkpoint keeps.</summary>
    internal Bounds ForModelWithMemory() => Checkpoint is null
        ? this with { Workers = 1 }
        : throw new Purity.RefusalException("the search of this world can't be continued. Leave out --checkpoint.");
}

/// <summary>A progress report from an exhaustive search through the states of a simulation.</summary>
/// <remarks><c>Frontier</c> is the number of states that the explorer has found but not yet expanded.</remarks>
public readonly record struct Progress(int Depth, long States, long Transitions, long Frontier, double Seconds);

/// <summary>The result of an exploration.</summary>
/// <param name="States">The number of distinct states.</param>
/// <param name="Transitions">The number of steps, including steps to known states.</param>
/// <param name="Depth">How many steps from the initial states the explorer has gone. At a fixpoint, every state is
/// reachable within this many steps.</param>
/// <param name="Fixpoint">Whether the explorer has visited every state and found no broken invariant.</param>
/// <param name="Stopped">The bound that stopped the explorer. Null at a fixpoint, or if an invariant was
/// broken.</param>
/// <param name="Seconds">The duration.</param>
/// <param name="Moves">The number of steps of each kind.</param>
/// <param name="Reached">For each situation in <see cref="IModel{TState}.Goals"/>, the number of steps that reached
/// it.</param>
/// <param name="Limited">For each limit of the model, how often it prevented an event.</param>
/// <param name="CollisionOdds">The approximate probability that two different states had the same fingerprint, so that
/// the explorer missed one of them.</param>
/// <param name="Chain">A hash of all visited states and their depths. The hash depends on the model and its seed, but
/// not on the number of workers.</param>
/// <param name="PeakFrontier">The largest number of states that have the same depth.</param>
/// <param name="Violation">A shortest run that breaks an invariant, or null.</param>
public sealed record Exploration(
    long States, long Transitions, int Depth, bool Fixpoint, string? Stopped, double Seconds,
    ImmutableSortedDictionary<string, long> Moves, ImmutableSortedDictionary<string, long> Reached,
    ImmutableSortedDictionary<string, long> Limited, double CollisionOdds, ulong Chain, long PeakFrontier,
    Violation? Violation)
{
    /// <summary>Describes the result of the exploration in one line.</summary>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture,
            $"{States:N0} states, {Transitions:N0} transitions, depth {Depth}, {Seconds:F1} s "
            + $"({States / Math.Max(Seconds, 1e-3):N0} states/s): ")
        + (Violation is not null ? Violation.Broken.ToString()
            : Fixpoint ? "fixpoint, no invariant broken"
            : $"{Stopped}; no invariant broken up to this depth");
}
