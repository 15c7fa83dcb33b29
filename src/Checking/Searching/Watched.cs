namespace Reference.Checking.Searching;

/// <summary>Wraps a simulation, so that the bug-finding tools can search for a run that meets given conditions. These
/// tools look for invariant violations, so the wrapper reports a fake violation when a run meets the
/// conditions.</summary>
internal sealed class Watched<TWorld> : IWorld<Watched<TWorld>> where TWorld : class, IWorld<TWorld>
{
    private static readonly Broken Met = new("WANTED", "no run meets the conditions", "this run meets them");
    private readonly Guarded<TWorld> _world;
    private readonly Wanted _wanted;
    private readonly Action<Broken?> _onStep;

    /// <summary>Wraps a simulation. After each step, the wrapper calls <c>onStep</c> with the violated invariant, or
    /// with null if all invariants hold.</summary>
    public Watched(Guarded<TWorld> world, Wanted wanted, Action<Broken?> onStep, ulong reachedBefore = 0)
    {
        (_world, _wanted, _onStep) = (world, wanted, onStep);
        Reached = (reachedBefore | world.Reached) & wanted.Goals;
        var hasHappened = Reached == wanted.Goals && (!wanted.IsBroken || world.Broken is not null);
        Broken = hasHappened && (wanted.Shows is null || wanted.Shows(world.Draw())) ? Met : null;
    }

    public static IReadOnlyList<string> Kinds => TWorld.Kinds;

    public static IReadOnlyList<string> Goals => TWorld.Goals;

    public Broken? Broken { get; }

    public ulong Reached { get; }

    public IReadOnlyList<string> Trail => _world.Trail;

    public bool IsPassing => _world.IsPassing;

    public void Moves(List<Move> moves)
    {
        if (_world.Broken is null) _world.Moves(moves);
    }

    public Watched<TWorld>? After(Move move)
    {
        if (_world.Broken is not null || _world.After(move) is not { } next) return null;
        _onStep(next.Broken);
        return new(next, _wanted, _onStep, Reached);
    }

    /// <summary>Returns a hash of the simulation's current state and of the wanted situations that have occurred so
    /// far. For example, if the caller wants a run with a leader election, the hash depends on whether an election has
    /// happened.</summary>
    public ulong Fingerprint(ulong seed)
    {
        var hash = new Fingerprint(_world.Fingerprint(seed));
        hash.Add(Reached);
        hash.Add(_world.Broken is null);
        return hash.Value;
    }
}
