using System.Text.RegularExpressions;

namespace Reference.Worlds.Breaking;

/// <summary>The protocol rules that the command <c>break</c> can make wrong without finding an error in any simulated
/// run. For each rule, the page <c>spec/gaps.md</c> explains why no error shows.</summary>
public static partial class Gaps
{
    /// <summary>Parses the table in <c>spec/gaps.md</c>, whose rows have the form <c>| RULE | reason |</c>. Each row
    /// says why no simulated run shows an error when the rule is broken.</summary>
    public static ImmutableSortedDictionary<string, string> Read(IEnumerable<string> lines) => lines
        .Select(line => Row().Match(line)).Where(match => match.Success)
        .ToImmutableSortedDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value,
            StringComparer.Ordinal);

    [GeneratedRegex(@"^\| ([A-Z]+-[A-Z]+-\d+) \| (.+) \|$")]
    private static partial Regex Row();
}
