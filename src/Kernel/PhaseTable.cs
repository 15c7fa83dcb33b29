namespace Reference.Kernel;

/// <summary>Tries every trigger in every phase of a state machine once, so that a core's step only looks up the result.
/// Both enums must count from 0 without gaps.</summary>
internal static class PhaseTable<TPhase, TTrigger> where TPhase : struct, Enum where TTrigger : struct, Enum
{
    /// <summary>Returns the next phase by phase and trigger, or null where the machine refuses the trigger. The caller
    /// names the machine's members, because the kernel depends on no library.</summary>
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
