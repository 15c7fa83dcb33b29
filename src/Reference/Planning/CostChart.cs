namespace Reference.Planning;

/// <summary>Draws four bar charts in one SVG image. They show how costs such as latency grow with the number of
/// partitions.</summary>
public static class CostChart
{
    private const int PanelWidth = 420, LongestBar = 200, RowHeight = 26, Top = 100, Margin = 24;

    public static string Svg(IReadOnlyList<PartitionCosts> rows, string caption)
    {
        var panelHeight = rows.Count * RowHeight + 50;
        var (width, height) = (2 * PanelWidth + Margin, Top + 2 * panelHeight - Margin);
        var panels = PartitionCosts.Kinds
            .Select((cost, i) => Panel(cost, rows, Margin + i % 2 * PanelWidth, Top + i / 2 * panelHeight));
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}"
                 role="img" font-family="sans-serif" font-size="13" fill="#1f2933">
            <title>What many partitions cost</title>
            <rect width="100%" height="100%" fill="#fff"/>
            <text x="{Margin}" y="36" font-size="20" font-weight="bold">What many partitions cost</text>
            <text x="{Margin}" y="60" fill="#52606d">{caption}</text>
            {string.Join('\n', panels)}
            </svg>

            """;
    }

    private static string Panel(Cost cost, IReadOnlyList<PartitionCosts> rows, int x, int y)
    {
        var bars = rows.Select((row, i) =>
        {
            var (top, length) = (12 + i * RowHeight, 1 + (int)(LongestBar * cost.Value(row) / rows.Max(cost.Value)));
            return $"""
                <text x="112" y="{top + 14}" text-anchor="end">{PartitionPlan.CountText(row.Partitions)}</text>
                <rect x="120" y="{top}" width="{length}" height="18" fill="#2f6fb2"/>
                <text x="{126 + length}" y="{top + 14}">{cost.Text(row)}</text>
                """;
        });
        return $"""
            <g transform="translate({x} {y})">
            <text font-size="15" font-weight="bold">{cost.Name}</text>
            {string.Join('\n', bars)}
            </g>
            """;
    }
}
