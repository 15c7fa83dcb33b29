using System.Text.RegularExpressions;

namespace Reference.Hosting.Patterns;

/// <summary>A regular expression that means what it means in Java 17. The same text often means something else to
/// .NET, so it is translated, and what can't be translated is refused.</summary>
internal sealed class JavaPattern
{
    private readonly PatternReader _reader;

    /// <param name="text">The expression.</param>
    /// <param name="patience">After this time, a match throws <see cref="RegexMatchTimeoutException"/>.</param>
    /// <exception cref="FormatException">The expression is malformed, or uses what isn't supported. The message says
    /// what and where.</exception>
    public JavaPattern(string text, TimeSpan patience)
    {
        _reader = new(text);
        var translated = _reader.Translate();
        Anywhere = new(translated, RegexOptions.None, patience);
        Whole = new($@"\A(?:{translated})\z", RegexOptions.None, patience);
    }

    public int GroupCount => _reader.GroupCount;

    /// <summary>Finds matches within a text. Its groups have Java's numbers.</summary>
    public Regex Anywhere { get; }

    /// <summary>Matches only a whole text.</summary>
    public Regex Whole { get; }

    /// <summary>Splits a text as Java does: groups add no parts, and empty parts at the end are dropped.</summary>
    public List<string> Split(string text)
    {
        var (parts, start) = (new List<string>(), 0);
        foreach (var match in Anywhere.EnumerateMatches(text))
        {
            if (match.Index + match.Length > 0) parts.Add(text[start..match.Index]);
            start = match.Index + match.Length;
        }
        parts.Add(text[start..]);
        while (start > 0 && parts is [.., ""]) parts.RemoveAt(parts.Count - 1);
        return parts;
    }

    /// <summary>Reads a replacement, in which a backslash quotes, <c>${name}</c> is a group, and <c>$1</c> takes as
    /// many digits as still name a group.</summary>
    /// <exception cref="FormatException">It is malformed, or names a group that doesn't exist.</exception>
    public MatchEvaluator ReadReplacement(string text)
    {
        List<(string? Literal, int Group)> parts = [];
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] == '$') parts.Add((null, _reader.RefuseIfUnreliable(ReadReference(text, ref at))));
            else if (text[at] != '\\' || ++at < text.Length) parts.Add((text[at..(at + 1)], 0));
            else throw new FormatException("the replacement ends in a backslash");
        }
        return match => string.Concat(parts.Select(part => part.Literal ?? match.Groups[part.Group].Value));
    }

    private int ReadReference(string text, ref int at)
    {
        var rest = text[at..];
        if (rest is [_, '{', ..] && rest.IndexOf('}') is > 0 and var end
            && _reader.Names.TryGetValue(rest[2..end], out var named))
        {
            at += end;
            return named;
        }
        if (rest is not [_, >= '0' and <= '9', ..] || rest[1] - '0' > GroupCount)
            throw new FormatException($@"{rest} in the replacement names no group. For a dollar sign, write \$");
        var group = text[++at] - '0';
        while (text.AsSpan(at + 1) is [>= '0' and <= '9' and var digit, ..] && (10 * group) + digit - '0' <= GroupCount)
            group = (10 * group) + text[++at] - '0';
        return group;
    }
}
