using System.Globalization;
using System.Text;

namespace Reference.Hosting;

/// <summary>Reads and writes keys and values by the rules of Java's <c>Properties.load</c>.</summary>
internal static class PropertiesSyntax
{
    private static readonly char[] Blanks = [' ', '\t', '\f'];

    /// <summary>A key with its value. Escapes are replaced, and the value isn't trimmed at its end.</summary>
    /// <param name="Line">The number of the line in which the key begins.</param>
    /// <param name="Key">The key, or null if the line has a malformed <c>\u</c> escape.</param>
    /// <param name="Value">The value, or null if the key stands alone, without a separator.</param>
    /// <param name="Written">The value with its escapes, as it stands in the file.</param>
    public sealed record Assignment(int Line, string? Key, string? Value, string Written)
    {
        /// <summary>The number of the line in which the value ends.</summary>
        public int LastLine { get; init; }
    }

    public static IEnumerable<Assignment> Read(string text)
    {
        var lines = text.Split(["\r\n", "\r", "\n"], StringSplitOptions.None);
        var joined = new StringBuilder();
        var first = 0;
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].TrimStart(Blanks);
            if (joined.Length == 0 && line is "" or ['#' or '!', ..]) continue;
            if (joined.Length == 0) first = i + 1;
            var continues = (line.Length - line.TrimEnd('\\').Length) % 2 == 1;
            joined.Append(continues ? line[..^1] : line);
            if (joined.Length == 0 || (continues && i + 1 < lines.Length)) continue;
            yield return Split(first, joined.ToString()) with { LastLine = i + 1 };
            joined.Clear();
        }
    }

    /// <summary>Returns a line from which we and Java read the same value. Java reads only ASCII alike
    /// everywhere.</summary>
    public static string Line(string key, string? value) => $"{key}=" + string.Concat((value ?? "").Select((c, at) =>
        c == '\\' ? @"\\" : c is < ' ' or > '~' || (c, at) == (' ', 0) ? $@"\u{(int)c:x4}" : $"{c}"));

    private static Assignment Split(int number, string line)
    {
        var end = 0;
        while (end < line.Length && line[end] is not ('=' or ':' or ' ' or '\t' or '\f'))
            end += line[end] == '\\' ? 2 : 1;
        var rest = line[end..].TrimStart(Blanks);
        var written = rest is ['=' or ':', .. var after] ? after.TrimStart(Blanks) : rest;
        return (Unescape(line[..end]), Unescape(written)) is ({ } key, { } value)
            ? new(number, key, rest.Length == 0 ? null : value, written)
            : new(number, null, null, written);
    }

    private static string? Unescape(string text)
    {
        var plain = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\') plain.Append(text[i]);
            else if (text[++i] != 'u')
                plain.Append(text[i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', var c => c });
            else if (i + 4 < text.Length && text[(i + 1)..(i + 5)] is var digits && digits.All(char.IsAsciiHexDigit))
            {
                plain.Append((char)int.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
                i += 4;
            }
            else return null;
        }
        return plain.ToString();
    }
}
