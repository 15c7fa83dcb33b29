using System.Text.RegularExpressions;
using Reference.Hosting.Patterns;

namespace Reference.Broker.Settings;

/// <summary>Turns the subject of a certificate into a user's name (<c>ssl.principal.mapping.rules</c>). The first rule
/// whose pattern matches the whole subject decides.</summary>
internal sealed partial class PrincipalRules
{
    public const string Form = "a list of DEFAULT and of rules such as RULE:^CN=(.*?),OU=.*$/$1/L";

    public static readonly PrincipalRules Default = new([new(_ => true, subject => subject)]);

    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(1);

    private readonly List<Mapping> _rules;

    private PrincipalRules(List<Mapping> rules) => _rules = rules;

    /// <summary>Returns null if the text is malformed.</summary>
    public static PrincipalRules? Parse(string text) => Parse(text, out _);

    /// <summary>Like the other overload, but also tells what is wrong with a pattern or a replacement.</summary>
    public static PrincipalRules? Parse(string text, out string? fault)
    {
        fault = null;
        var found = NextRule().Matches(text);
        if (found.Count == 0 || found.Sum(rule => rule.Length) < text.Length) return null;
        try
        {
            return new([.. found.Select(MappingOf)]);
        }
        catch (FormatException e)
        {
            fault = e.Message;
            return null;
        }
    }

    /// <summary>Returns null if no rule gives a name.</summary>
    [Rule("SEC-TLS-7")]
    public string? NameOf(string subject)
    {
        try
        {
            return _rules.Find(rule => rule.Applies(subject))?.NameOf(subject);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }

    private static Mapping MappingOf(Match rule)
    {
        if (!rule.Groups["pattern"].Success) return Default._rules[0];
        var (pattern, letters) = (new JavaPattern(rule.Groups["pattern"].Value, MatchLimit), rule.Groups["case"].Value);

        // Kafka takes a reference to a group that doesn't exist as text, unless there is no group at all.
        var replacement = pattern.ReadReplacement(GroupNumber().Replace(rule.Groups["replacement"].Value, found =>
            found.Value is ['$', var digit] && pattern.GroupCount > 0 && digit - '0' > pattern.GroupCount
                ? $@"\{found}"
                : found.Value));
        return new(pattern.Whole.IsMatch, subject => (letters, pattern.Anywhere.Replace(subject, replacement)) switch
        {
            ("L", var name) => JavaCase.Lower(name),
            ("U", var name) => JavaCase.Upper(name),
            (_, var name) => name,
        });
    }

    [GeneratedRegex(@"\G[\s,]*(?:DEFAULT|RULE:(?<pattern>(?:\\.|[^\\/])*)/(?<replacement>(?:\\.|[^\\/])*)/"
        + @"(?<case>[LU]?))\s*(?:,[\s,]*|\z)")]
    private static partial Regex NextRule();

    [GeneratedRegex(@"\\.|\$[0-9]")]
    private static partial Regex GroupNumber();

    private sealed record Mapping(Func<string, bool> Applies, Func<string, string?> NameOf);
}
