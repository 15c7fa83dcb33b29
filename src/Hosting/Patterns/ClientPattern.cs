using System.Text.RegularExpressions;

namespace Reference.Hosting.Patterns;

/// <summary>A regular expression that a client has sent, in the syntax of RE2. It must match a whole name.</summary>
/// <remarks>Matching never backtracks, so its time is linear in the name. The pattern's size, and the time and memory
/// of a search, are limited too. That time is still too long for an event loop.</remarks>
internal sealed partial class ClientPattern
{
    private const int MaxLength = 4096, MaxSearchMs = 2000, MaxSearchBytes = 64 << 20;

    /// <summary>Building an automaton can't be interrupted, and takes seconds for a thousand different characters.
    /// </summary>
    private const int MaxBeyondAscii = 32;

    private static readonly TimeSpan PerName = TimeSpan.FromSeconds(1);

    private readonly Regex _whole;

    /// <exception cref="FormatException">The pattern is malformed, too large, or needs backtracking.</exception>
    public ClientPattern(string text)
    {
        if (text.Length > MaxLength) throw new FormatException($"a pattern may have at most {MaxLength} characters");
        if (BeyondAscii().Count(text) > MaxBeyondAscii)
            throw new FormatException($"a pattern may have at most {MaxBeyondAscii} characters beyond ASCII");
        try
        {
            var translated = SpelledDifferently().Replace(text, Translate);
            // Validate it unwrapped first, because the added parentheses would make a pattern such as a)|(b valid.
            _ = new Regex(translated, RegexOptions.CultureInvariant, PerName);
            _whole = new($@"\A(?:{translated})\z",
                RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, PerName);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>Returns the items whose names match.</summary>
    /// <exception cref="FormatException">The search needs too much time or memory.</exception>
    public List<T> Filter<T>(IEnumerable<T> items, Func<T, string> nameOf, IClock clock, double shareOfLimits = 1)
    {
        var lastMs = clock.NowMs + MaxSearchMs * shareOfLimits;
        var lastByte = GC.GetAllocatedBytesForCurrentThread() + MaxSearchBytes * shareOfLimits;
        try
        {
            return [.. items.Where(item => clock.NowMs <= lastMs && GC.GetAllocatedBytesForCurrentThread() <= lastByte
                ? _whole.IsMatch(nameOf(item))
                : throw TooCostly())];
        }
        catch (RegexMatchTimeoutException)
        {
            throw TooCostly();
        }
    }

    private static FormatException TooCostly() => new("the pattern needs too much time or memory");

    [GeneratedRegex(@"[^\x00-\x7f]|\\[upPx0-9]")]
    private static partial Regex BeyondAscii();

    /// <summary>Matches RE2 syntax that differs in .NET. It also matches all other escapes, to keep them
    /// intact.</summary>
    [GeneratedRegex(@"\\Q(?<quoted>.*?)(\\E|\z)|\\[pP][A-Z]|\\.|\(\?P?<\w+>|\[:\^?[a-z]+:\]", RegexOptions.Singleline)]
    private static partial Regex SpelledDifferently();

    private static string Translate(Match found) => found.Value switch
    {
        ['\\', 'Q', ..] => Regex.Escape(found.Groups["quoted"].Value),
        ['\\', 'p' or 'P', var category] => $"{found.Value[..2]}{{{category}}}",
        ['(', ..] => "(?:",
        "[:alpha:]" => "A-Za-z",
        "[:alnum:]" => "0-9A-Za-z",
        "[:digit:]" => "0-9",
        "[:xdigit:]" => "0-9A-Fa-f",
        "[:lower:]" => "a-z",
        "[:upper:]" => "A-Z",
        "[:word:]" => "0-9A-Za-z_",
        ['[', ..] => throw new FormatException($"the class {found.Value} isn't supported"),
        _ => found.Value,
    };
}
