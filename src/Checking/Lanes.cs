using System.Text;

namespace Reference.Checking;

/// <summary>The rows of a sequence diagram in a terminal. Each node has a vertical line, and they move closer together
/// where that keeps the diagram within the terminal's width.</summary>
internal sealed class Lanes(int nodes)
{
    public const int Width = 120;

    /// <summary>The column of the first lane, and the first one that is free of a step's number.</summary>
    private const int First = 10, Margin = 6;
    private const int WidestGap = 34, NarrowestGap = 12, RoomAfterLast = 24, EnoughRoom = 40;

    private readonly int _gap =
        Math.Clamp((Width - First - RoomAfterLast) / Math.Max(1, nodes - 1), NarrowestGap, WidestGap);

    /// <summary>Returns the rows above the lanes. A name that is too long for its lane goes on below.</summary>
    public IEnumerable<string> Heads(IReadOnlyList<string> names)
    {
        var heads = names.Select((name, at) =>
            Diagram.Wrapped(name, at + 1 < nodes ? _gap - 2 : Math.Max(_gap, Width - X(nodes))).ToList()).ToList();
        for (var line = 0; heads.Exists(head => head.Count > line); line++)
        {
            var row = "";
            foreach (var (at, head) in heads.Index().Where(each => each.Item.Count > line))
                row = $"{row} ".PadRight(X(at + 1)) + head[line];
            yield return row;
        }
    }

    public IEnumerable<string> Mark(int move, int node, char mark, string text)
    {
        var row = Row(move);
        row[X(node)] = mark;
        return Beside(row, node, node, text, end: " ");
    }

    /// <param name="look">The left end, the shaft and the right end, as in <c>├─▶</c>.</param>
    /// <param name="remark">Stands beside the arrow, even if the label fits on it.</param>
    public IEnumerable<string> Arrow(int move, int left, int right, string look, string label, string remark)
    {
        var (row, shaft) = (Row(move), X(right) - X(left) - 1);
        Put(row, X(left), look[0] + new string(look[1], shaft) + look[2]);
        if (label.Length > shaft - 6) return Beside(row, left, right, label + remark, end: "");

        Put(row, X(left) + (shaft - label.Length) / 2, $" {label} ");
        return remark is "" ? [row.ToString()] : Beside(row, left, nodes, remark[1..], end: "");
    }

    /// <summary>Returns a rule across all lanes, for what happens at no single node.</summary>
    public IEnumerable<string> Across(int move, string text) => Diagram.Wrapped(text, Width - First - 4).Select(part =>
        $"{move,4}".PadRight(First) + $"┄┄ {part} ".PadRight(X(nodes) - First + 1, '┄').TrimEnd());

    private int X(int node) => First + (node - 1) * _gap;

    private StringBuilder Row(int? move = null)
    {
        var row = new StringBuilder($"{move,4}");
        for (var node = 1; node <= nodes; node++) Put(row, X(node), "│");
        return row;
    }

    /// <summary>Writes a text to the right of two lanes, or to their left if it needs the room. What doesn't fit goes
    /// on in further rows.</summary>
    private List<string> Beside(StringBuilder row, int left, int right, string text, string end)
    {
        var (before, after) = (X(left) - Margin - 1, Math.Max(RoomAfterLast, Width - X(right) - 2));
        List<string> parts = [.. Diagram.Wrapped(text, before, indent: "  ")];
        var width = parts.Max(part => part.Length);
        var isLeft = text.Length > after && after < EnoughRoom && before > after && width <= before;
        if (!isLeft) parts = [.. Diagram.Wrapped(text, after, indent: "  ")];
        return parts.ConvertAll(part =>
        {
            if (isLeft) Put(row, X(left) - width - 2, $" {part.PadRight(width)} ");
            else Put(row, X(right) + 1, $" {part}{end}");
            (var line, row) = (row.ToString().TrimEnd(), Row());
            return line;
        });
    }

    private static void Put(StringBuilder row, int at, string text)
    {
        while (row.Length < at + text.Length) row.Append(' ');
        for (var i = 0; i < text.Length; i++) row[at + i] = text[i];
    }
}
