using System.Text.RegularExpressions;

namespace Reference.Mutation.Reporting;

/// <summary>Reads the files that list equivalent mutants. An equivalent mutant is a code change that has no effect on a
/// protocol's behavior.</summary>
internal static partial class Equivalents
{
    public const string Folder = "eng/Mutation/Equivalent";

    /// <summary>Parses a list of mutants that behave like the original code. Returns a map from each mutant's id to the
    /// reason why the mutant makes no difference.</summary>
    /// <exception cref="InvalidDataException">A line lacks an id or a reason, or an id is listed twice.</exception>
    public static Dictionary<string, string> Parse(IEnumerable<string> lines)
    {
        var reasons = new Dictionary<string, string>();
        foreach (var line in lines.Select(line => line.Trim()).Where(line => line is not ("" or ['#', ..])))
        {
            if (Entry().Match(line) is not { Success: true, Groups: var parts })
                throw new InvalidDataException($"This line in {Folder} needs ids and then a reason: {line}");
            foreach (Capture id in parts["id"].Captures)
                if (!reasons.TryAdd(id.Value, parts["reason"].Value))
                    throw new InvalidDataException($"{Folder} lists the mutant {id} twice.");
        }
        return reasons;
    }

    [GeneratedRegex(@"^(?>(?:(?<id>[0-9a-f]{10})\b *)+)(?<reason>.+)$")]
    private static partial Regex Entry();
}
