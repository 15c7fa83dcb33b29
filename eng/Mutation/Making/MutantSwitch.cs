namespace Reference.Mutation.Making;

/// <summary>Selects the active mutant in this process. A mutant is a deliberate code change for mutation testing. This
/// class also counts how often the code of each mutant is reached.</summary>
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
