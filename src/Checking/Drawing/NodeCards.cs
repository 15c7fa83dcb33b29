using Reference.Checking.Playing;

namespace Reference.Checking.Drawing;

/// <summary>Draws a box for each server or client. The upper part shows the data in memory, and the lower part shows
/// the data on disk.</summary>
internal sealed class NodeCards(Canvas canvas, Columns columns, Moment moment)
{
    private const int BadgeWidth = 38;

    private ImmutableArray<NodePicture> Nodes => moment.Picture.Nodes;

    /// <summary>Draws the boxes of all nodes with the same height, and returns the y coordinate of their lower
    /// edge.</summary>
    public int Draw(int top)
    {
        var cards = Nodes.Select((node, i) => CardOf(node, i + 1)).ToList();
        var headTop = DrawIsr(top);
        var memoryTop = headTop + cards.Max(card => card.Name.Height + card.Status.Height) + 6;
        var diskTop = memoryTop + cards.Max(card => card.Memory.Height);
        var bottom = diskTop + cards.Max(card => card.Disk.Height);
        foreach (var card in cards)
        {
            DrawHead(card, headTop);
            DrawMemory(card, memoryTop, card.HasDisk ? diskTop : bottom);
            if (card.HasDisk) DrawDisk(card, diskTop, bottom);
        }
        return bottom;
    }

    private Card CardOf(NodePicture node, int number)
    {
        Evidence[] facts = moment.Verdict is { } verdict ? [verdict.First, verdict.Second] : [];
        var disk = node.Disk.Select(block => new MarkedBlock(block, FactsAbout(block.Text))).ToList();
        var memory = node.Memory.Select(block => new MarkedBlock(block, FactsAbout(block.Text))).ToList();
        var missing = facts.Where(fact => fact.Node == number).Select(fact => fact.Block).OfType<string>()
            .Except(node.Disk.Concat(node.Memory).Select(block => block.Text))
            .Select(text => new MarkedBlock(new(BlockKind.Entry, text), FactsAbout(text), IsMissing: true));
        (HasDisk(number) ? disk : memory).AddRange(missing);

        var textWidth = columns.CardWidth - BadgeWidth;
        var name = Font.Small.Wrap(node.Name, textWidth - 22 * FactsAbout(null).Length);
        return new(node, number, name, Font.Bold.Wrap(node.Status, textWidth), FactsAbout(null),
            new(memory, columns.CardWidth), new(disk, columns.CardWidth), HasDisk(number));

        ImmutableArray<int> FactsAbout(string? block) =>
            [.. facts.Index().Where(f => f.Item.Node == number && f.Item.Block == block).Select(f => f.Index + 1)];
    }

    /// <summary>Draws a bracket over each sequence of neighbouring in-sync replicas, and returns the position below
    /// the brackets.</summary>
    private int DrawIsr(int top)
    {
        if (!Nodes.Any(node => node.IsInIsr == true)) return top;
        for (var first = 1; first <= Nodes.Length; first++)
        {
            var count = Nodes.Skip(first - 1).TakeWhile(node => node.IsInIsr == true).Count();
            if (count == 0) continue;
            var (left, width) = (columns.LeftOf(first), (count - 1) * columns.Distance + columns.CardWidth);
            canvas.Path(left, top + 16, $"v-8h12m92 0H{left + width}v8", "pen soft");
            canvas.Text(left + 58, top + 8, "in sync (ISR)", Font.Small, "soft mid");
            first += count;
        }
        return top + 22;
    }

    private void DrawHead(Card card, int top)
    {
        var left = columns.LeftOf(card.Number) + BadgeWidth;
        DrawBadge(card.Node, columns.LineOf(card.Number), top + 19);
        canvas.Write(left, canvas.Write(left, top, card.Name, "soft"), card.Status);
        foreach (var (i, fact) in card.Facts.Index())
            canvas.FactNumber(left + card.Name.Width + 15 + 22 * i, top + 7, fact);
    }

    private void DrawBadge(NodePicture node, int x, int y)
    {
        var leads = node.Role == NodeRole.Leader;
        if (node.Role == NodeRole.Store) canvas.Box(x - 14, y - 14, 28, 28, "pen");
        else canvas.Circle(x, y, 14, leads ? "" : "pen");
        canvas.Text(x, y, node.Badge, Font.Bold, leads ? "paper mid" : "mid");
        if (node.Role == NodeRole.Down) canvas.Cross(x, y, 13, "soft");
        if (node.SessionLeft is > 0 and var left) DrawSession(x, y, left);
    }

    private void DrawSession(int x, int y, double left)
    {
        const int Radius = 18;
        // SVG draws nothing for an arc that ends where it begins, so a full ring keeps a tiny gap.
        var (sin, cos) = Math.SinCos(Math.Tau * Math.Min(left, 0.99));
        canvas.Path(x, y - Radius,
            $"A{Radius} {Radius} 0 {(left > 0.5 ? 1 : 0)} 1 {x + Radius * sin:F2} {y - Radius * cos:F2}", "pen soft");
    }

    private void DrawMemory(Card card, int top, int bottom)
    {
        var left = columns.LeftOf(card.Number);
        canvas.Box(left + 1, top, columns.CardWidth - 2, bottom - top + (card.HasDisk ? 8 : 0), "pen dash faint");
        DrawCaption(left, bottom, card.Node.MemoryName);
        card.Memory.Draw(canvas, left, top, isDisk: false);
    }

    private void DrawDisk(Card card, int top, int bottom)
    {
        var left = columns.LeftOf(card.Number);
        canvas.Box(left, top, columns.CardWidth, bottom - top, "slab");
        canvas.Box(left, top, columns.CardWidth, 3, corner: 0);
        DrawCaption(left, bottom, "disk");
        card.Disk.Draw(canvas, left, top + 1, isDisk: true);
    }

    private void DrawCaption(int left, int bottom, string place) =>
        canvas.Text(left + columns.CardWidth - 8, bottom - 12, place, Font.Small, "soft end");

    /// <summary>Returns whether to draw a disk for a node. Servers have a disk, and clients don't. A node that has ever
    /// had the client role in this run counts as a client.</summary>
    private bool HasDisk(int node) => moment.Path().All(step => step.Picture.Nodes[node - 1].Role != NodeRole.Client);

    private sealed record Card(NodePicture Node, int Number, Paragraph Name, Paragraph Status,
        ImmutableArray<int> Facts, BlockPanel Memory, BlockPanel Disk, bool HasDisk);
}
