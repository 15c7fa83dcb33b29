using System.Text;

namespace Reference.Hosting.Jaas;

/// <summary>Reads the syntax of Java's login configuration: words, quoted texts and comments as
/// <c>StreamTokenizer</c> takes them. An error never shows a token, because any of them may be part of a
/// password.</summary>
/// <param name="text">The text to read.</param>
/// <param name="place">Names a line for a message.</param>
internal sealed class JaasSyntax(string text, Func<int, string> place)
{
    private static readonly string[] Flags = ["required", "requisite", "sufficient", "optional"];

    private int _at, _line = 1;

    /// <summary>Reads <c>module flag (name=value)* ;</c>.</summary>
    /// <param name="expand">Replaces the variables in a value.</param>
    public JaasEntry Entry(Func<string, string> expand)
    {
        var module = Word("the name of a login module, such as ….PlainLoginModule");
        var source = place(_line);
        const string Flag = "the word required after the name of the login module";
        if (!Flags.Contains(Word(Flag), StringComparer.OrdinalIgnoreCase)) throw Expected(Flag);

        var options = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        while (!Skip(';'))
        {
            var name = Word("an option such as username=\"alice\", or the ; that ends the login module");
            if (!Skip('=')) throw Expected("= after the name of an option. Put each value in double quotes");
            options[name] = expand(Word("a value in double quotes"));
        }
        return new(source, module, options.ToImmutable());
    }

    /// <summary>Reads a word or a quoted text.</summary>
    public string Word(string meaning)
    {
        if (IsAtEnd()) throw Expected(meaning);
        if (text[_at] is '"' or '\'') return Quoted();
        var start = _at;
        while (_at < text.Length && IsWordCharacter(text[_at])) _at++;
        return _at > start ? text[start.._at] : throw Expected(meaning);
    }

    /// <summary>Takes the sign if it comes next.</summary>
    public bool Skip(char sign)
    {
        if (IsAtEnd() || text[_at] != sign) return false;
        _at++;
        return true;
    }

    /// <summary>Skips blanks and comments, and returns whether nothing follows them.</summary>
    public bool IsAtEnd()
    {
        while (_at < text.Length)
        {
            if (text[_at] <= ' ') MoveTo(_at + 1);
            else if (text.AsSpan(_at).StartsWith("/*")) MoveTo(After("*/", _at + 2));
            else if (text.AsSpan(_at).StartsWith("//")) MoveTo(After("\n", _at));
            else return false;
        }
        return true;
    }

    public UserError Expected(string meaning) => Fault($"expected {meaning}");

    public UserError Fault(string fault) => new($"{place(_line)}: {fault}");

    private static bool IsWordCharacter(char c) =>
        char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '$' or '*' or >= '\u00a0';

    private int After(string end, int from) =>
        text.IndexOf(end, from, StringComparison.Ordinal) is >= 0 and var at ? at + end.Length : text.Length;

    private void MoveTo(int position)
    {
        _line += text.AsSpan(_at..position).Count('\n');
        _at = position;
    }

    private string Quoted()
    {
        var (quote, value) = (text[_at++], new StringBuilder());
        while (_at < text.Length && text[_at] is not ('\n' or '\r'))
        {
            var c = text[_at++];
            if (c == quote) return value.ToString();
            value.Append(c == '\\' && _at < text.Length ? Escaped() : c);
        }
        throw Expected("the closing quote of a value on the same line");
    }

    private char Escaped()
    {
        var c = text[_at++];
        if (!IsOctal(c)) return "abfnrtv".IndexOf(c) is >= 0 and var known ? "\a\b\f\n\r\t\v"[known] : c;
        var code = c - '0';
        for (var more = c <= '3' ? 2 : 1; more > 0 && _at < text.Length && IsOctal(text[_at]); more--)
            code = code * 8 + (text[_at++] - '0');
        return (char)code;

        static bool IsOctal(char c) => c is >= '0' and <= '7';
    }
}
