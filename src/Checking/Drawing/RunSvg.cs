using Reference.Checking.Playing;

namespace Reference.Checking.Drawing;

/// <summary>Draws a simulated run as a self-contained SVG file. The drawing shows any broken invariant, the final state
/// of each node, and a sequence diagram of the steps.</summary>
public static class RunSvg
{
    /// <summary>Draws the run that ends in the given state. The same run always produces the same SVG text.</summary>
    /// <param name="last">The last state of the run.</param>
    /// <param name="folds">Whether the drawing collapses consecutive unimportant steps into one row.</param>
    public static string Of(Moment last, bool folds = true)
    {
        var (canvas, columns) = (new Canvas(), new Columns(last.Picture.Nodes.Length));
        var groups = folds ? RunRow.Fold(last) : last.Path()[1..].Chunk(1);

        var y = DrawVerdict(canvas, last, columns.TotalWidth - 2 * Columns.Margin);
        y = canvas.Write(Columns.Gutter, y, Font.Small.Wrap(Caption(last), columns.Count * columns.CardWidth), "soft");
        y = new NodeCards(canvas, columns, last).Draw(y + 8);
        y = new StepRows(canvas, columns).Draw(groups, y);

        var run = $"A run of {Words.Count(last.Number, "step")}.";
        var description = last.Verdict is { } verdict
            ? $"{run} {verdict.First} {verdict.Second}"
            : $"The run ends with this step: {last.Sentence}";
        return canvas.ToSvg(columns.TotalWidth, y + Columns.Margin, last.Verdict?.Headline ?? run, description);
    }

    private static string Caption(Moment last)
    {
        var blocks = last.Picture.Nodes.SelectMany(node => node.Memory.Concat(node.Disk));
        var bar = blocks.Any(block => block.Kind == BlockKind.HighWatermark) ? "A bar marks the high watermark. " : "";
        return $"The boxes show the state after step {last.Number}. {bar}{last.Picture.Caption}";
    }

    private static int DrawVerdict(Canvas canvas, Moment last, int width)
    {
        const int Margin = Columns.Margin;
        if (last is not { Verdict: { } verdict, Broken: { } broken }) return Margin;

        canvas.Text(Margin, Margin + 8, $"Broken in step {last.Number} · {broken.Invariant}", Font.Bold, "bad");
        var top = canvas.Write(Margin, Margin + 22, Font.Headline.Wrap(verdict.Headline, width)) + 12;
        return Math.Max(DrawFact(1, verdict.First, Margin), DrawFact(2, verdict.Second, Margin + width / 2)) + 22;

        int DrawFact(int number, Evidence fact, int left)
        {
            var textWidth = width / 2 - 44;
            canvas.FactNumber(left + 10, top + 10, number);
            var y = canvas.Write(left + 30, top, Font.Large.Wrap(fact.Text, textWidth));
            return canvas.Write(left + 30, y + 2, Font.Plain.Wrap(fact.Detail, textWidth), "soft");
        }
    }
}
