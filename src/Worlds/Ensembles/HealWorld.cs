using Reference.Checking;

namespace Reference.Worlds.Ensembles;

/// <summary>A simulated ensemble. At any time in a run, the simulation can check whether the servers would recover if
/// all faults stopped now.</summary>
/// <remarks>The check changes nothing in the ensemble. <paramref name="Schedules"/> says how many orders of events it
/// tries. The first order is fixed, and the others are random.</remarks>
public sealed record HealWorld(ZabWorld Ensemble, [NotInFingerprint("the same in every state of a run")] int Schedules)
    : IWorld<HealWorld>, INarrator<HealWorld>
{
    private static readonly int FaultsStop = ZabWorld.Kinds.Count;

    private static readonly ImmutableArray<string> OwnGoals =
        ["healed", "healed while it stood", "healed by a new election", "healed by a time-out"];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } = [.. ZabWorld.Kinds, "faults stop"];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } = [.. ZabWorld.Goals, .. OwnGoals];

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    /// <summary>How many rounds the simulated ensemble needed for its latest recovery from faults. In each round, all
    /// messages in flight arrive.</summary>
    [NotInFingerprint("it is for people")]
    public int Rounds { get; private init; }

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        Ensemble.Moves(moves);
        for (var schedule = 0; schedule < Schedules; schedule++) moves.Add(new(FaultsStop, 0, 0, schedule));
    }

    /// <inheritdoc/>
    public HealWorld? After(Move move)
    {
        if (move.Kind != FaultsStop)
            return Ensemble.After(move) is { } after
                ? this
                with { Ensemble = after, Broken = after.Broken, Reached = Reached | after.Reached, Trail = after.Trail }
                : null;
        var healed = Healing.Heal(Ensemble, move.Detail == 0 ? null : (ulong)move.Detail);
        if (healed.Broken is not null)
            healed = Healing.Heal(Ensemble, move.Detail == 0 ? null : (ulong)move.Detail, tell: true);
        var goals = 1ul | (IsNewEpoch(healed.World) ? 4ul : 2ul) | (healed.Rings > 0 ? 8ul : 0ul);
        if (healed.Broken is not null) goals = 0;
        return this
            with { Broken = healed.Broken, Reached = Reached | goals << ZabWorld.Goals.Count,
                Trail = ["faults stop", .. healed.Story], Rounds = healed.Rounds };
    }

    /// <inheritdoc/>
    public ImmutableArray<string> Facts => Ensemble.Facts;

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(HealWorld before, Move move, int number) => move.Kind == FaultsStop
        ? RunEvent.OfTrail(Trail, move.Owner + 1, number) : Ensemble.Tell(before.Ensemble, move, number);

    private bool IsNewEpoch(ZabWorld healed) =>
        healed.Servers[0].State!.Epoch > Ensemble.Servers.Max(s => s.State?.Epoch ?? 0);

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed) => Ensemble.Fingerprint(seed);
}
