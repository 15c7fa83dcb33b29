using System.Text.RegularExpressions;

namespace Reference.Worlds.Breaking;

/// <summary>The command <c>break</c> injects bugs into protocol rules, and expects a simulation to fail for each rule.
/// For some rules, no simulation fails. This class reads the list of those rules from <c>spec/gaps.md</c>.</summary>
public static partial class Gaps
{
    /// <summary>Parses the table in <c>spec/gaps.md</c>, whose rows have the form <c>| RULE | methods |</c>.</summary>
    public static ImmutableSortedDictionary<string, string> Read(IEnumerable<string> lines) => lines
        .Select(line => Row().Match(line))
        .Where(row => row.Success)
        .ToImmutableSortedDictionary(row => row.Groups[1].Value, row => row.Groups[2].Value, StringComparer.Ordinal);

    [GeneratedRegex(@"^\| ([A-Z]+-[A-Z]+-\d+) \| (.+) \|$")]
    private static partial Regex Row();
}
