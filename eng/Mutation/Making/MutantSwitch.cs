namespace Reference.Mutation.Making;

/// <summary>Selects which of the compiled code changes (mutants) is active in this process. Also counts how often
/// execution reaches the location of each mutant.</summary>
public static class MutantSwitch
{
    internal const int None = -1;

    internal static int Active { get; set; } = None;

    internal static long[] Visits { get; set; } = [];

    /// <summary>Returns whether the given code change (mutant) is active. The protocol code calls this method to choose
    /// between its changed and its original version.</summary>
    public static bool IsOn(int mutant)
    {
        Visits[mutant]++;
        return mutant == Active;
    }
}
