using System.Net;
using System.Text;

namespace Reference.Checking.Drawing;

/// <summary>Collects the shapes of an SVG drawing. Later shapes cover earlier shapes.</summary>
/// <remarks>Each parameter <c>style</c> lists CSS classes, which are defined in <see cref="Styles"/>.</remarks>
internal sealed class Canvas
{
    private const string Styles = """
        svg{--paper:#fbfaf7;--ink:#1b1d21;--soft:#5d6169;--line:#cfccc3;--slab:#eeebe3;--bad:#b9360f}
        @media(prefers-color-scheme:dark){
        svg{--paper:#15171a;--ink:#eceae4;--soft:#a2a6ad;--line:#43484f;--slab:#23272c;--bad:#ff8d62}}
        svg{font-family:Inter,"Segoe UI",Roboto,Helvetica,Arial,sans-serif;color:var(--ink)}*{fill:currentColor}
        .paper{color:var(--paper)}.soft{color:var(--soft)}.faint{color:var(--line)}.slab{color:var(--slab)}
        .bad{color:var(--bad)}.mid{text-anchor:middle}.end{text-anchor:end}
        .pen{fill:none;stroke:currentColor;stroke-width:1.6}.thick{stroke-width:3}.dash{stroke-dasharray:4 3}
        .halo{stroke:var(--paper);stroke-width:2}
        """;

    private readonly StringBuilder _shapes = new();

    public void Box(int x, int y, int width, int height, string style = "", int corner = 5) =>
        Shape("rect", style, $"rx='{corner}' width='{width}' height='{height}' x='{x}' y='{y}'");

    public void Circle(int x, int y, int radius, string style = "") =>
        Shape("circle", style, $"r='{radius}' cx='{x}' cy='{y}'");

    /// <summary>Draws a path that begins at the given point and follows the given SVG path commands.</summary>
    public void Path(int x, int y, FormattableString steps, string style = "") =>
        Shape("path", style, $"d='M{x} {y}{FormattableString.Invariant(steps)}'");

    public void Cross(int x, int y, int radius, string style = "") => Path(x - radius, y - radius,
        $"l{2 * radius} {2 * radius}m0 {-2 * radius}l{-2 * radius} {2 * radius}", $"pen {style}");

    /// <summary>Draws a number in a circle. Diagrams use these numbers to label the facts that explain an invariant
    /// violation.</summary>
    public void FactNumber(int x, int y, int number)
    {
        Circle(x, y, 11, "bad halo");
        Text(x, y, $"{number}", Font.Bold, "paper mid");
    }

    /// <summary>Writes one line of text, whose middle is at the height <paramref name="y"/>.</summary>
    public void Text(int x, int y, string text, Font font, string style = "") => _shapes.Append(
        $"<text{Class($"{font.Class} {style}")} x='{x}' y='{y + (font.Size + 1) / 3}'>{Escaped(text)}</text>\n");

    /// <summary>Draws a paragraph of text on the canvas, and returns the y coordinate of the paragraph's lower
    /// edge.</summary>
    public int Write(int x, int top, Paragraph text, string style = "")
    {
        foreach (var (i, line) in text.Lines.Index())
            Text(x, top + i * text.Font.LineHeight + text.Font.LineHeight / 2, line, text.Font, style);
        return top + text.Height;
    }

    /// <summary>Returns the text of an SVG file. Screen readers read the title and the description.</summary>
    public string ToSvg(int width, int height, string title, string description) => $"""
        <svg xmlns='http://www.w3.org/2000/svg' role='img'
         width='{width}' height='{height}' viewBox='0 0 {width} {height}'>
        <title>{Escaped(title)}</title>
        <desc>{Escaped(description)}</desc>
        <style>{Styles}
        {Font.Styles}</style>
        <rect class='paper' rx='8' width='100%' height='100%'/>
        {_shapes}</svg>

        """;

    private void Shape(string name, string style, string attributes) =>
        _shapes.Append($"<{name}{Class(style)} {attributes}/>\n");

    private static string Class(string style) => style is "" ? "" : $" class='{style.Trim()}'";

    private static string Escaped(string text) => WebUtility.HtmlEncode(text);
}
