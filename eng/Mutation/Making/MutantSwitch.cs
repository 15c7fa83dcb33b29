namespace Reference.Mutation.Making;

/// <summary>Selects which of the compiled code changes (mutants) is active in this process. Also counts how often
/// execution reaches the location of each mutant.</summary>
public static class MutantSwitch
{
    internal const int None = -1;

    internal static int Active { get; set; } = None;

    internal static long[] Visits { get; set; } = [];

    /// <summary>The compiled protocols call this method to choose between a mutant and the original code.</summary>
    public static bool IsOn(int mutant)
    {
        Visits[mutant]++;
        return mutant == Active;
    }
}
