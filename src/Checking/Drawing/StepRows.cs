using Reference.Checking.Playing;

namespace Reference.Checking.Drawing;

/// <summary>Draws the steps of a run. Time goes down, and each node has a vertical line.</summary>
internal sealed class StepRows(Canvas canvas, Columns columns)
{
    private const int RowPadding = 11;
    private const int Indent = 16;

    private enum LineLook { Solid, Hollow, Thin, Gap }

    /// <summary>Draws the steps of a run as rows of a sequence diagram, and returns the y coordinate below the last
    /// row. Steps that are grouped together share one row.</summary>
    public int Draw(IEnumerable<Moment[]> groups, int top)
    {
        var rows = Arrange(groups, top + 6);
        if (rows.Count == 0) return top;

        var bottom = rows[^1].Top + rows[^1].Label.Height + RowPadding;
        for (var node = 1; node <= columns.Count; node++) DrawLifeline(node, rows, top, bottom);
        foreach (var row in rows.DistinctBy(row => row.Steps))
            canvas.Text(Columns.Gutter - 4, row.Middle, row.Numbers, Font.Small, "soft end");
        foreach (var row in rows)
        {
            if (row.Event.From > 0) DrawArrow(row);
            else DrawNote(row);
        }
        return bottom;
    }

    private List<Row> Arrange(IEnumerable<Moment[]> groups, int y)
    {
        var rows = new List<Row>();
        foreach (var steps in groups)
        {
            foreach (var shown in steps is [var step] ? RunRow.Of(step) : [Folded(steps)])
            {
                rows.Add(new(steps, shown, LabelOf(shown), y + RowPadding / 2));
                y += rows[^1].Label.Height + RowPadding;
            }
        }
        return rows;
    }

    private static RunRow Folded(Moment[] steps) => new(RowKind.Note, 1, 0, RunRow.Summary(steps));

    /// <summary>Wraps the label of a row in a sequence diagram, so that the label fits between the vertical lines of
    /// two neighbouring nodes.</summary>
    private Paragraph LabelOf(RunRow row) => (row.Kind == RowKind.RuleIgnored ? Font.Bold : Font.Plain)
        .Wrap(row.Text, columns.Distance - (row.From > 0 ? 58 : row.Kind == RowKind.RuleIgnored ? 40 : 26));

    private void DrawLifeline(int node, List<Row> rows, int top, int bottom)
    {
        var (look, from) = (LookOf(rows[0].Steps[0].Before!, node), top);
        foreach (var group in rows.GroupBy(row => row.Steps))
        {
            var next = LookOf(group.Key[^1], node);
            if (next == look) continue;
            var change = (group.FirstOrDefault(row => row.Event.Node == node) ?? group.First()).Middle;
            DrawSegment(columns.LineOf(node), from, change, look);
            (look, from) = (next, change);
        }
        DrawSegment(columns.LineOf(node), from, bottom, look);
    }

    private static LineLook LookOf(Moment moment, int node) => moment.Picture.Nodes[node - 1] switch
    {
        { Role: NodeRole.Down } => LineLook.Gap,
        { Role: NodeRole.Client } => LineLook.Thin,
        { HasUnsyncedData: true } => LineLook.Hollow,
        _ => LineLook.Solid,
    };

    private void DrawSegment(int x, int top, int bottom, LineLook look)
    {
        if (look == LineLook.Gap) return;
        var half = look == LineLook.Thin ? 1 : 3;
        canvas.Box(x - half, top, 2 * half, bottom - top, look == LineLook.Hollow ? "pen dash" : "", corner: 0);
    }

    private void DrawNote(Row row)
    {
        var x = columns.LineOf(row.Event.Node);
        if (row.Event.Kind == RowKind.Fault)
        {
            canvas.Box(x - 5, row.Middle - 10, 10, 20, "paper", corner: 0);
            canvas.Cross(x, row.Middle, 5, "thick");
        }
        else if (!row.IsFolded) canvas.Circle(x, row.Middle, 6, row.IgnoresRule ? "bad halo" : "halo");

        if (row.IgnoresRule) DrawFilledLabel(row, x + Indent + 4 + row.Label.Width / 2);
        else canvas.Write(x + Indent, row.Top, row.Label, row.IsFolded ? "soft" : "");
    }

    private void DrawArrow(Row row)
    {
        var (from, to) = (columns.LineOf(row.Event.From), columns.LineOf(row.Event.Node));
        var direction = Math.Sign(to - from);
        canvas.Path(from + 5 * direction, row.Middle, $"H{to - 15 * direction}",
            row.IgnoresRule ? "pen thick bad" : "pen");
        if (row.Event.Kind == RowKind.LostMessage) canvas.Cross(to - 15 * direction, row.Middle, 5, "thick");
        else canvas.Path(to - 5 * direction, row.Middle, $"l{-11 * direction} -6v12z", row.IgnoresRule ? "bad" : "");
        DrawFilledLabel(row, from + direction * (columns.Distance / 2 - 5));
    }

    private void DrawFilledLabel(Row row, int centre)
    {
        var width = row.Label.Width + 12;
        canvas.Box(centre - width / 2, row.Top - 2, width, row.Label.Height + 4, row.IgnoresRule ? "bad" : "paper");
        canvas.Write(centre, row.Top, row.Label, row.IgnoresRule ? "paper mid" : "mid");
    }

    private sealed record Row(Moment[] Steps, RunRow Event, Paragraph Label, int Top)
    {
        public int Middle => Top + Label.Height / 2;

        public bool IsFolded => Steps.Length > 1;

        public bool IgnoresRule => Event.Kind == RowKind.RuleIgnored;

        public string Numbers => IsFolded ? $"{Steps[0].Number}–{Steps[^1].Number}" : $"{Steps[0].Number}";
    }
}
