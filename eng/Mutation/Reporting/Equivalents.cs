namespace Reference.Mutation.Reporting;

/// <summary>Reads the list of mutants that can't change what a protocol does.</summary>
internal static class Equivalents
{
    public const string File = "eng/Mutation/equivalent.txt";

    /// <summary>Returns a map from the id of each listed mutant to the reason why the mutant behaves like the original
    /// code.</summary>
    /// <exception cref="InvalidDataException">A line contains an id, but no explanation.</exception>
    public static Dictionary<string, string> Parse(IEnumerable<string> lines) =>
        lines.Select(line => line.Trim()).Where(line => line is not ("" or ['#', ..]))
            .Select(line => line.Split(' ', 2))
            .ToDictionary(parts => parts[0], parts => parts is [_, var reason] ? reason
                : throw new InvalidDataException($"{File} gives no reason for the mutant {parts[0]}."));
}
