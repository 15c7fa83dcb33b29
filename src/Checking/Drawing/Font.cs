namespace Reference.Checking.Drawing;

/// <summary>A font for SVG drawings. A font can also estimate the width of a text, which is needed to wrap lines
/// because SVG doesn't wrap them.</summary>
/// <param name="Class">The CSS class that selects the font in a drawing.</param>
/// <param name="Size">The font size in pixels.</param>
/// <param name="IsBold">Whether the letters are bold.</param>
internal sealed record Font(string Class, int Size, bool IsBold)
{
    public static readonly Font Small = new("s", 13, false);
    public static readonly Font Plain = new("p", 14, false);
    public static readonly Font Bold = new("b", 14, true);
    public static readonly Font Large = new("l", 16, true);
    public static readonly Font Headline = new("h", 24, true);

    /// <summary>The CSS rules for all fonts.</summary>
    public static string Styles => string.Concat(new[] { Small, Plain, Bold, Large, Headline }
        .Select(font => $".{font.Class}{{font-size:{font.Size}px{(font.IsBold ? ";font-weight:600" : "")}}}"));

    public int LineHeight => Size + 5;

    /// <summary>Estimates the width of a text in pixels. The estimate is deliberately high, because users have
    /// different fonts installed.</summary>
    public int WidthOf(string text) => text.Sum(letter => PercentOfSize(letter) + (IsBold ? 2 : 0)) * Size / 100;

    /// <summary>Divides a text into lines of at most the given width. A word is divided only if it is wider than a
    /// line.</summary>
    public Paragraph Wrap(string text, int width)
    {
        var lines = ImmutableArray.CreateBuilder<string>();
        for (var rest = text.Trim(); rest.Length > 0; rest = rest[lines[^1].Length..].TrimStart())
            lines.Add(FirstLine(rest, width));
        return new(this, lines.ToImmutable());
    }

    private string FirstLine(string text, int width)
    {
        if (WidthOf(text) <= width) return text;
        var length = 1;
        while (WidthOf(text[..(length + 1)]) <= width) length++;
        var space = text.LastIndexOf(' ', length);
        // A number stays on the line of the word before it, as in "epoch 1".
        if (space > 0 && char.IsDigit(text[space + 1]) && text.LastIndexOf(' ', space - 1) is > 0 and var earlier)
            space = earlier;
        return text[..(space > 0 ? space : length)];
    }

    private static int PercentOfSize(char letter) => letter switch
    {
        ' ' or 'i' or 'j' or 'l' or 'I' or '.' or ',' or ':' or ';' or '\'' => 28,
        'f' or 'r' or 't' or '(' or ')' or '[' or ']' or '/' => 38,
        'm' or 'w' or 'M' or 'W' or '@' or '%' or > '~' => 92,
        >= 'A' and <= 'Z' => 71,
        _ => 60,
    };
}

/// <summary>A text that is divided into lines.</summary>
internal sealed record Paragraph(Font Font, ImmutableArray<string> Lines)
{
    public int Width => Lines.Select(Font.WidthOf).DefaultIfEmpty().Max();

    public int Height => Lines.Length * Font.LineHeight;
}
