namespace Reference.Kernel;

/// <summary>Precomputes the transition table of a state machine by firing every trigger in every phase. The values of
/// both enums must count from 0 without gaps.</summary>
internal static class PhaseTable<TPhase, TTrigger> where TPhase : struct, Enum where TTrigger : struct, Enum
{
    /// <summary>Returns a table of the next phase, indexed by phase and trigger. An entry is null if the transition
    /// isn't allowed. The machine's members are passed as delegates, so that this project needs no state machine
    /// library.</summary>
    public static TPhase?[,] Of<TMachine>(Func<TPhase, TMachine> startIn, Func<TMachine, Func<TTrigger, bool>> canFire,
        Func<TMachine, Action<TTrigger>> fire, Func<TMachine, TPhase> phaseOf)
    {
        var (phases, triggers) = (Enum.GetValues<TPhase>(), Enum.GetValues<TTrigger>());
        var table = new TPhase?[phases.Length, triggers.Length];
        for (var from = 0; from < phases.Length; from++)
            for (var by = 0; by < triggers.Length; by++)
            {
                var machine = startIn(phases[from]);
                if (!canFire(machine)(triggers[by])) continue;
                fire(machine)(triggers[by]);
                table[from, by] = phaseOf(machine);
            }
        return table;
    }
}
