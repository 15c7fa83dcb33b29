using Reference.Systematic.Architecture;

namespace Reference.Systematic.Manual;

/// <summary>A generated part of a page, between the comments <c>generated: NAME</c> and
/// <c>end</c>. People write the rest of the page.</summary>
internal sealed record GeneratedPart(string Page, string Name, string Folder = "docs/reference")
{
    private const string End = "<!-- end -->";

    private string File => Path.Combine(RuleIndex.Root(), Folder, Page);

    public string Read()
    {
        var text = System.IO.File.ReadAllText(File);
        return text[RangeIn(text)];
    }

    public void Write(string content)
    {
        var text = System.IO.File.ReadAllText(File);
        var range = RangeIn(text);
        System.IO.File.WriteAllText(File, text[..range.Start] + content + text[range.End..]);
    }

    /// <summary>Returns a Markdown table. The first row is the heading.</summary>
    public static string Table(IEnumerable<string[]> rows) => string.Concat(rows.Select((cells, number) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|")))} |\n"
        + (number == 0 ? $"|{string.Concat(cells.Select(_ => "---|"))}\n" : "")));

    private Range RangeIn(string text)
    {
        var mark = $"<!-- generated: {Name} -->\n";
        var start = text.IndexOf(mark, StringComparison.Ordinal);
        if (start < 0) throw new InvalidDataException($"{Folder}/{Page} lacks the line {mark}");
        return (start + mark.Length)..text.IndexOf(End, start, StringComparison.Ordinal);
    }
}
