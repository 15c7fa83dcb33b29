namespace Reference.Checking;

/// <summary>Adapts a simulation that was written for random runs, so that an exhaustive search can visit all its
/// states. The search then needs no separate model.</summary>
/// <remarks>Use this class for small simulations, because the explorer then holds whole simulations in memory. A model
/// with packed states is faster.</remarks>
public sealed class WorldModel<TWorld>(Func<TWorld> make, ulong seed = 0, Func<TWorld, Broken?>? judge = null)
    : IModel<TWorld> where TWorld : class, IWorld<TWorld>
{
    [ThreadStatic] private static List<Move>? _moves;

    /// <inheritdoc/>
    public IReadOnlyList<string> Kinds => TWorld.Kinds;

    /// <inheritdoc/>
    public IReadOnlyList<string> Goals => TWorld.Goals;

    /// <inheritdoc/>
    public IEnumerable<TWorld> Initial => [make()];

    /// <inheritdoc/>
    public ulong Fingerprint(in TWorld state) => state.Fingerprint(seed);

    /// <inheritdoc/>
    public void Expand(in TWorld state, Successors<TWorld> to)
    {
        var moves = _moves ??= [];
        moves.Clear();
        state.Moves(moves);
        for (var i = 0; i < moves.Count; i++)
        {
            var next = state.After(moves[i]) ?? throw new InvalidOperationException(
                $"the world offered {moves[i].Name(Kinds)}, and then refused it");
            if (next.IsPassing && next.Broken is null) to.Pass(moves[i], next, next.Reached & ~state.Reached);
            else to.Add(moves[i], next, next.Broken, next.Reached & ~state.Reached);
        }
    }

    /// <inheritdoc/>
    public bool TryTake(in TWorld state, Move move, Successors<TWorld> by, out TWorld next) =>
        (next = state.After(move)!) is not null;

    /// <inheritdoc/>
    public bool IsPassing(in TWorld state) => state.IsPassing;

    /// <inheritdoc/>
    public Broken? Judge(in TWorld state) => judge?.Invoke(state);
}
