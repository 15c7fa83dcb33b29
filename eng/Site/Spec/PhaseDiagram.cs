using System.Text.RegularExpressions;
using Reference.Checking;

namespace Reference.Site.Spec;

/// <summary>Draws a Mermaid state diagram as SVG, so that a browser needs no script to show the diagram.</summary>
/// <remarks>The drawing has a column for each phase, and a row for each event that changes the phase. Boxes and arrows
/// would be unreadable, because almost every phase leads to every other phase.</remarks>
internal sealed partial class PhaseDiagram
{
    private const int LabelWidth = 170;
    private const int HeadHeight = 54;
    private const int RowHeight = 32;

    private readonly List<string> _phases;
    private readonly List<Row> _rows;

    public PhaseDiagram(string mermaid)
    {
        var arrows = Arrow().Matches(mermaid).SelectMany(match => match.Groups[3].Value.Split(", "),
            (match, cause) => (From: match.Groups[1].Value, To: match.Groups[2].Value, Cause: cause)).ToList();
        var first = Start().Match(mermaid).Groups[1].Value;
        _phases = [.. arrows.Select(arrow => arrow.From).Prepend(first).Union(arrows.Select(arrow => arrow.To))];
        _rows = [.. arrows.GroupBy(arrow => (arrow.Cause, arrow.To), arrow => arrow.From,
            (key, from) => new Row(key.Cause, [.. from], key.To))];
    }

    private int ColumnWidth => 8 * _phases.Max(phase => phase.Length) + 20;

    private int Height => HeadHeight + _rows.Count * RowHeight;

    public static bool CanDraw(string mermaid) => Start().IsMatch(mermaid);

    public string ToHtml() => Markup.Scrolling($"""
        <svg class="phases" role="img" width="{LabelWidth + _phases.Count * ColumnWidth}" height="{Height}"
         aria-label="{string.Join(' ', _rows.Select(row => row.Sentence))}">
        {string.Concat(_phases.Select(DrawColumn))}{string.Concat(_rows.Select(DrawRow))}</svg>
        """) + "<p class=\"soft\"><small>Each event leads from the phases with a dot to the phase with a ring. "
        + "The leftmost phase is the first.</small></p>";

    private int MiddleOf(string phase) => LabelWidth + _phases.IndexOf(phase) * ColumnWidth + ColumnWidth / 2;

    private string DrawColumn(string phase) =>
        $"""<rect x="{MiddleOf(phase) - ColumnWidth / 2 + 3}" width="{ColumnWidth - 6}" height="{Height}" rx="8"/>"""
        + $"""<text class="phase" x="{MiddleOf(phase)}" y="24">{phase}</text>""";

    private string DrawRow(Row row, int index) => $"""
        <g transform="translate(0 {HeadHeight + index * RowHeight})"><text y="5">{row.Cause}</text>
        <path class="guide" d="M{LabelWidth} 0H{row.From.Append(row.To).Min(MiddleOf) - 12}"/>
        <circle class="ring" cx="{MiddleOf(row.To)}" r="9"/>
        {string.Concat(row.From.Select(from => DrawArrow(MiddleOf(from), MiddleOf(row.To))))}</g>
        """;

    private static string DrawArrow(int from, int to)
    {
        var (dot, direction) = ($"""<circle cx="{from}" r="5"/>""", Math.Sign(to - from));
        return from == to ? dot : $"""{dot}<path d="M{from} 0H{to - 14 * direction}m0 0l{-8 * direction} -4v8z"/>""";
    }

    [GeneratedRegex(@"(\w+) --> (\w+): ([\w, ]+)")]
    private static partial Regex Arrow();

    [GeneratedRegex(@"\[\*\] --> (\w+)")]
    private static partial Regex Start();

    private sealed record Row(string Cause, ImmutableArray<string> From, string To)
    {
        public string Sentence => $"{Cause} leads from {Words.List(From)} to {To}.";
    }
}
