namespace Reference.Checking;

/// <summary>A run that breaks an invariant or a progress property. The list of its events is enough to repeat the
/// run.</summary>
public abstract record FailedRun(ImmutableArray<Move> Moves, Broken Broken)
{
    /// <summary>The names of the simulation's event types, indexed by <see cref="Move.Kind"/>.</summary>
    public IReadOnlyList<string> Kinds { get; init; } = [];

    /// <summary>The number of events in the endless cycle that the run gets stuck in, or 0 if there is no such
    /// cycle.</summary>
    public int CycleLength { get; init; }

    public IEnumerable<string> MoveNames => Moves.Select(move => move.Name(Kinds));

    /// <inheritdoc/>
    public sealed override string ToString() => $"{Broken} after: {string.Join("; ", MoveNames)}";
}

/// <summary>A simulated run that has failed. <c>World</c> holds the name of the simulation, and <c>Seed</c> holds the
/// seed of the run's random choices.</summary>
public sealed record Finding(string World, ulong Seed, ImmutableArray<Move> Moves, Broken Broken)
    : FailedRun(Moves, Broken)
{
    /// <summary>The exception that ended the run, with its stack trace. Null if the simulation didn't throw.</summary>
    public Exception? Exception { get; init; }
}

/// <summary>A failed run that an exhaustive search has found. <c>Initial</c> is the index of the run's first state in
/// the model's list of initial states.</summary>
public sealed record Violation(int Initial, ImmutableArray<Move> Moves, Broken Broken) : FailedRun(Moves, Broken)
{
    /// <summary>Converts this failed run into a <c>Finding</c>, which can be drawn and saved. <c>world</c> is the name
    /// of the simulation that produced the run.</summary>
    public Finding In(string world) => new(world, 0, Moves, Broken) { Kinds = Kinds, CycleLength = CycleLength };
}
