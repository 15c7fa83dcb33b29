using Reference.Checking;

namespace Reference.Worlds.Zoo;

/// <summary>Contains an invariant that is false on purpose. This invariant tests whether the explorer and the random
/// runs check invariants at all.</summary>
public static class Canaries
{
    /// <summary>A fake invariant violation, which tests the search for bugs. We plant this violation in a state that is
    /// easy to reach. A search that doesn't report it isn't working.</summary>
    /// <remarks>The violation appears as soon as a run reaches any coverage goal.</remarks>
    public static readonly Broken Violation =
        new("CANARY", "no goal is ever reached", "a goal was reached, as expected");
}

/// <summary>A simulation with an invariant that is false on purpose. If a check doesn't report this invariant as
/// broken, the check itself is faulty.</summary>
public sealed record Canary<TWorld>(TWorld World) : IWorld<Canary<TWorld>> where TWorld : class, IWorld<TWorld>
{
    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds => TWorld.Kinds;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals => TWorld.Goals;

    /// <inheritdoc/>
    public Broken? Broken => World.Reached != 0 ? Canaries.Violation : World.Broken;

    /// <inheritdoc/>
    public ulong Reached => World.Reached;

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail => World.Trail;

    /// <inheritdoc/>
    public void Moves(List<Move> moves) => World.Moves(moves);

    /// <inheritdoc/>
    public Canary<TWorld>? After(Move move) => World.After(move) is { } next ? new(next) : null;

    /// <inheritdoc/>
    public bool IsPassing => Broken is null && World.IsPassing;

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed) => World.Fingerprint(seed);
}
