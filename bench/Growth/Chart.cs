using System.Xml.Linq;

namespace Reference.Bench.Growth;

/// <summary>Draws each figure against the size, as small charts in one SVG. Both axes are linear and start at 0, so a
/// constant cost for each item is a straight line.</summary>
internal static class Chart
{
    private const int Columns = 3, Width = 300, Height = 180, Legend = 36;
    private const int Left = 58, Right = Width - 34, Top = 34, Bottom = Height - 40;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    // The dashes tell the lines apart without colour.
    private static readonly (string Colour, string Dashes)[] Lines =
        [("#0b62c4", "none"), ("#6b6b6b", "6 3"), ("#c25400", "2 3")];

    public static string Of(List<Curve> curves)
    {
        var subjects = curves.SelectMany(curve => curve.Subjects.Keys).Distinct().ToList();
        var (width, height) = (Columns * Width, Legend + (curves.Count + Columns - 1) / Columns * Height);
        var legend = subjects.Select((subject, n) => Moved(Left + 150 * n, 18,
            Line(n, [(0, 0), (28, 0)]), Text(36, 4, "start", subject)));
        var panels = curves.Select((curve, n) =>
            Moved(n % Columns * Width, Legend + n / Columns * Height, [.. Panel(curve, subjects)]));
        var svg = Element("svg", ("viewBox", $"0 0 {width} {height}"), ("font-family", "sans-serif"),
            ("font-size", 11), ("fill", "#222"));
        svg.Add(new XElement(Svg + "title", "Time and memory against the amount of data"),
            Element("rect", ("width", width), ("height", height), ("fill", "#fff")), legend, panels);
        return $"{svg}\n";
    }

    private static IEnumerable<XElement> Panel(Curve curve, List<string> subjects)
    {
        var all = curve.Subjects.Values.SelectMany(points => points).ToList();
        var (maxSize, maxValue) = (all.Max(point => point.Key), RoundedUp(all.Max(point => point.Value)));
        var title = Text(8, 18, "start", $"{curve.Figure.What} ({curve.Figure.Unit})");
        title.SetAttributeValue("font-weight", "bold");
        yield return title;
        foreach (var share in (double[])[0, 0.5, 1])
        {
            var (x, y) = At(share * maxSize, share * maxValue);
            yield return Element("path", ("d", $"M{Left} {y}H{Right}"), ("stroke", share == 0 ? "#888" : "#ddd"));
            yield return Text(Left - 6, y + 4, "end", $"{share * maxValue:#,0.###}");
            yield return Text(x, Bottom + 14, "middle", $"{share * maxSize:N0}");
        }
        yield return Text((Left + Right) / 2, Bottom + 28, "middle", curve.Items);
        foreach (var (subject, points) in curve.Subjects)
            yield return Line(subjects.IndexOf(subject), [.. points.Select(point => At(point.Key, point.Value))]);

        (int X, int Y) At(double size, double value) =>
            ((int)(Left + (Right - Left) * size / maxSize), (int)(Bottom - (Bottom - Top) * value / maxValue));
    }

    private static double RoundedUp(double value)
    {
        var power = Math.Pow(10, Math.Floor(Math.Log10(Math.Max(value, 0.001))));
        return power * ((double[])[1, 1.5, 2, 3, 4, 6, 8, 10]).First(step => step * power >= value);
    }

    private static XElement Line(int subject, (int X, int Y)[] points)
    {
        var (colour, dashes) = Lines[subject % Lines.Length];
        var line = Element("polyline", ("points", string.Join(' ', points.Select(p => $"{p.X},{p.Y}"))),
            ("fill", "none"), ("stroke", colour), ("stroke-width", 2), ("stroke-dasharray", dashes));
        var dots = points.Select(p => Element("circle", ("cx", p.X), ("cy", p.Y), ("r", 2.5), ("fill", colour)));
        return new(Svg + "g", line, dots);
    }

    private static XElement Text(int x, int y, string anchor, string text)
    {
        var element = Element("text", ("x", x), ("y", y), ("text-anchor", anchor));
        element.Value = text;
        return element;
    }

    private static XElement Moved(int x, int y, params XElement[] children) =>
        new(Svg + "g", new XAttribute("transform", $"translate({x} {y})"), children);

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(attribute => new XAttribute(attribute.Name, attribute.Value)));
}
