using System.Globalization;
using System.Text.RegularExpressions;

namespace Reference.Checking;

/// <summary>A numbered rule from the specification of a protocol.</summary>
/// <param name="Id">The rule's number, such as <c>ZAB-SYNC-9</c>.</param>
/// <param name="File">The page that defines the rule.</param>
/// <param name="Line">The line of the definition, counted from 1.</param>
/// <param name="Text">What the rule says.</param>
/// <param name="Why">The lines below the rule: why the rule exists, where it comes from, which checks need it.</param>
public sealed partial record SpecRule(string Id, string File, int Line, string Text, string Why)
{
    /// <summary>Finds the numbered rules in a page of the specification. The text of each rule begins with the rule's
    /// number, such as <c>**ZAB-SYNC-9**</c>.</summary>
    public static IEnumerable<SpecRule> Read(string file, IReadOnlyList<string> lines)
    {
        for (var at = 0; at < lines.Count; at++)
        {
            if (Definition().Match(lines[at]) is not { Success: true } match) continue;
            var (number, text, why) = (at + 1, new List<string> { match.Groups[2].Value.Trim() }, new List<string>());
            for (; at + 1 < lines.Count && IsContinued(lines[at + 1]); at++)
            {
                var line = lines[at + 1][1..].Trim();
                if (line.Length == 0) continue;
                if (why.Count > 0 || Note().IsMatch(line)) why.Add(line);
                else text.Add(line.StartsWith("- ", StringComparison.Ordinal) ? line[2..] : line);
            }
            yield return new(match.Groups[1].Value, file, number, string.Join(' ', text), string.Join(' ', why));
        }
    }

    /// <summary>Compares the numbers of two rules, so that ZAB-SYNC-9 comes before ZAB-SYNC-10.</summary>
    public static IComparer<string> ById { get; } = Comparer<string>.Create((a, b) =>
    {
        var (areaA, numberA) = Split(a);
        var (areaB, numberB) = Split(b);
        var area = string.CompareOrdinal(areaA, areaB);
        return area != 0 ? area : numberA.CompareTo(numberB);
    });

    private static bool IsContinued(string line) => line.StartsWith('>') && !Definition().IsMatch(line);

    private static (string Area, int Number) Split(string id)
    {
        var end = id.LastIndexOf('-');
        return (id[..end], int.Parse(id[(end + 1)..], CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"^> \*\*([A-Z][A-Z0-9]*(?:-[A-Z0-9]+)*-[0-9]+)\*\*(.*)$")]
    private static partial Regex Definition();

    [GeneratedRegex(@"^\*(Why|Source|Departs|Checked by)\*")]
    private static partial Regex Note();
}
