namespace Reference.Mutation.Reporting;

/// <summary>Reads the list of mutants that can't change what a protocol does.</summary>
internal static class Equivalents
{
    public const string File = "eng/Mutation/equivalent.txt";

    /// <summary>Returns the written reason for each mutant's id.</summary>
    /// <exception cref="InvalidDataException">A mutant has no reason.</exception>
    public static Dictionary<string, string> Parse(IEnumerable<string> lines) =>
        lines.Select(line => line.Trim()).Where(line => line is not ("" or ['#', ..]))
            .Select(line => line.Split(' ', 2))
            .ToDictionary(parts => parts[0], parts => parts is [_, var reason] ? reason
                : throw new InvalidDataException($"{File} gives no reason for the mutant {parts[0]}."));
}
