using System.Globalization;
using System.Text.RegularExpressions;

namespace Reference.Broker.Settings;

/// <summary>Turns the subject of a certificate into a user's name (<c>ssl.principal.mapping.rules</c>). The first rule
/// whose pattern matches the whole subject decides.</summary>
internal sealed partial class PrincipalRules
{
    public const string Form = "a list of DEFAULT and of rules such as RULE:^CN=(.*?),OU=.*$/$1/L";

    public static readonly PrincipalRules Default = new([subject => subject]);

    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(1);

    private readonly List<Func<string, string?>> _rules;

    private PrincipalRules(List<Func<string, string?>> rules) => _rules = rules;

    /// <summary>Returns null if the text is malformed.</summary>
    public static PrincipalRules? Parse(string text)
    {
        var found = NextRule().Matches(text);
        if (found.Count == 0 || found.Sum(rule => rule.Length) < text.Length) return null;
        try
        {
            return new([.. found.Select(RuleOf)]);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns null if no rule applies.</summary>
    public string? NameOf(string subject)
    {
        try
        {
            return _rules.Select(rule => rule(subject)).FirstOrDefault(name => name is not null);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }

    private static Func<string, string?> RuleOf(Match rule)
    {
        if (!rule.Groups["pattern"].Success) return subject => subject;
        var (replacement, letters) = (rule.Groups["replacement"].Value, rule.Groups["case"].Value);
        var pattern = new Regex(rule.Groups["pattern"].Value, RegexOptions.CultureInvariant, MatchLimit);
        var whole = new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, MatchLimit);
        return subject =>
        {
            if (!whole.IsMatch(subject)) return null;
            var name = pattern.Replace(subject, match => Expand(replacement, match));
            return letters switch { "L" => name.ToLowerInvariant(), "U" => name.ToUpperInvariant(), _ => name };
        };
    }

    /// <summary>Fills in a replacement by Java's rules: a backslash quotes, and a reference takes as many digits as
    /// still name a group.</summary>
    private static string Expand(string replacement, Match match) => Placeholder().Replace(replacement, found =>
    {
        if (found.Groups["quoted"].Success) return found.Groups["quoted"].Value;
        if (found.Groups["name"].Success) return match.Groups[found.Groups["name"].Value].Value;
        var digits = found.Groups["digits"].Value;
        for (var length = digits.Length; length > 0; length--)
            if (int.Parse(digits[..length], CultureInfo.InvariantCulture) is var group && group < match.Groups.Count)
                return match.Groups[group].Value + digits[length..];
        return found.Value;
    });

    [GeneratedRegex(
        @"\G\s*(?:DEFAULT|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<replacement>(?:\\.|[^\\/])*)/(?<case>[LU]?))\s*(?:,|\z)")]
    private static partial Regex NextRule();

    [GeneratedRegex(@"\\(?<quoted>.)|\$\{(?<name>\w+)\}|\$(?<digits>[0-9]{1,4})")]
    private static partial Regex Placeholder();
}
