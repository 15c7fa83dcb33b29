namespace Reference.Checking.Drawing;

/// <summary>A box in the diagram of a failed simulation. The box shows one piece of a node's data, such as a log entry.
/// Numbered footnotes explain the failure, and <c>Facts</c> says which footnote numbers to draw on this box.</summary>
internal sealed record MarkedBlock(Block Block, ImmutableArray<int> Facts, bool IsMissing = false);

/// <summary>Draws the contents of a node's memory or disk as rows of small boxes.</summary>
internal sealed class BlockPanel
{
    private const int Padding = 10;
    private const int CaptionHeight = 20;

    private readonly List<Chip> _chips = [];

    public BlockPanel(IEnumerable<MarkedBlock> blocks, int width)
    {
        var (x, y) = (Padding, Padding + 3);
        foreach (var block in blocks)
        {
            var chip = new Chip(block, Font.Bold.Wrap(TextOf(block), width - 4 * Padding));
            if (x > Padding && x + chip.Width > width - Padding) (x, y) = (Padding, Bottom + Padding);
            _chips.Add(chip with { X = x, Y = y });
            x += chip.Width + (block.Facts.IsEmpty ? 9 : 15);
        }
    }

    /// <summary>The total height of this panel in pixels, including its caption.</summary>
    public int Height => Bottom + 5 + CaptionHeight;

    private int Bottom => _chips.Select(chip => chip.Y + chip.Height).DefaultIfEmpty().Max();

    public void Draw(Canvas canvas, int left, int top, bool isDisk)
    {
        var placed = _chips.ConvertAll(chip => chip with { X = left + chip.X, Y = top + chip.Y });
        foreach (var chip in placed) chip.Draw(canvas, isDisk);
        foreach (var chip in placed) chip.DrawFacts(canvas);
    }

    private static string TextOf(MarkedBlock marked) =>
        marked.IsMissing ? $"no {marked.Block.Text}"
        : marked.Block.Kind == BlockKind.HighWatermark ? ""
        : marked.Block.Text;

    private sealed record Chip(MarkedBlock Marked, Paragraph Label, int X = 0, int Y = 0)
    {
        public int Width => IsBar ? 3 : Label.Width + 16;

        public int Height => Math.Max(Label.Height, Label.Font.LineHeight) + 9;

        private bool IsBar => Marked.Block.Kind == BlockKind.HighWatermark;

        public void Draw(Canvas canvas, bool isDisk)
        {
            var (box, text) = Marked.IsMissing ? ("pen dash bad", "bad") : isDisk ? ("", "paper") : ("pen dash", "");
            if (IsBar) canvas.Box(X, Y - 4, Width, Height + 8, corner: 0);
            else canvas.Box(X, Y, Width, Height, box);
            canvas.Write(X + Width / 2, Y + 5, Label, $"mid {text}");
        }

        public void DrawFacts(Canvas canvas)
        {
            if (Marked.Facts.IsEmpty) return;
            if (!Marked.IsMissing) canvas.Box(X - 4, Y - 4, Width + 8, Height + 8, "pen thick bad", corner: 8);
            foreach (var (i, fact) in Marked.Facts.Index()) canvas.FactNumber(X + Width + 4, Y - 2 + 22 * i, fact);
        }
    }
}
