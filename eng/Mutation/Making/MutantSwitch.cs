namespace Reference.Mutation.Making;

/// <summary>Selects the one mutant that is active in this process, and counts how often each mutant's place in the code
/// is reached.</summary>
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
