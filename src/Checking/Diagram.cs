using System.Text;

namespace Reference.Checking;

/// <summary>Draws a counterexample as a sequence diagram, for a terminal or for a Markdown page (Mermaid).</summary>
public static class Diagram
{
    private const int Left = 8, Gap = 34, Width = 120, MinRoom = 40;

    /// <summary>Draws a counterexample as a sequence diagram of plain text, for a terminal.</summary>
    public static void Write(Counterexample run, TextWriter to, bool colours = false)
    {
        foreach (var line in Header(run).SelectMany(line => Wrapped(line))) to.WriteLine(line);
        foreach (var entry in run.Events)
            foreach (var line in Rows(entry, run.Nodes)) to.WriteLine(colours ? Coloured(entry.Kind, line) : line);
        foreach (var line in Footer(run).SelectMany(line => Wrapped(line, indent: "    "))) to.WriteLine(line);
    }

    /// <summary>Returns the lines above a sequence diagram: a title, and a row with the numbers of the nodes.</summary>
    public static IEnumerable<string> Header(Counterexample run)
    {
        var mutant = run.Mutant is null ? "" : $", {run.Mutant}";
        yield return $"{run.World}{mutant}: {Words.Count(run.Moves.Length, "move")}. "
            + "An arrow shows when its message arrives."
            + (run.Events.All(e => e.Rules.IsDefaultOrEmpty) ? "" : " [Brackets] contain the rules that were applied.");
        yield return "";
        var head = new StringBuilder(new string(' ', Left));
        for (var node = 1; node <= run.Nodes; node++) Put(head, X(node), $"{node}");
        yield return head.ToString();
    }

    /// <summary>Returns the lines below a sequence diagram: the broken invariant, and the facts that contradict this
    /// invariant.</summary>
    public static IEnumerable<string> Footer(Counterexample run)
    {
        yield return "";
        yield return $"BROKEN  {run.Invariant}: {run.Claim}";
        for (var fact = 0; fact < run.Facts.Length; fact++)
            foreach (var line in $"  fact {fact + 1}: {run.Facts[fact]}".Split('\n')) yield return line;
    }

    /// <summary>Returns the lines that show one event in a sequence diagram.</summary>
    public static IEnumerable<string> Rows(RunEvent entry, int nodes)
    {
        var row = new StringBuilder(new string(' ', Left));
        for (var node = 1; node <= nodes; node++) Put(row, X(node), "│");
        var rules = entry.Rules.IsDefaultOrEmpty ? ""
            : $"  [{string.Join(' ', entry.Rules.Take(3))}{(entry.Rules.Length > 3 ? " …" : "")}]";
        var lanes = row.ToString();
        Put(row, 0, $"{entry.Move,4}");
        if (entry is { Kind: RunEventKind.Difference, From: > 0 }) entry = entry with { Node = entry.From, From = 0 };
        if (entry.From != entry.Node
            && (entry.Kind == RunEventKind.Message
                || (entry.From > 0 && !entry.Text.StartsWith("lost", StringComparison.Ordinal))))
        {
            var (a, b) = (Math.Min(entry.From, entry.Node), Math.Max(entry.From, entry.Node));
            var remark = entry.Text.IndexOf("  (", StringComparison.Ordinal);
            if (remark < 0) remark = entry.Text.Length;
            var (label, rest) = (entry.Text[..remark], entry.Text[remark..]);
            var shaft = new string(entry.Kind == RunEventKind.Fault ? '╌' : '─', X(b) - X(a) - 1);
            Put(row, X(a), entry.Kind != RunEventKind.Message ? "├" : entry.Node == a ? "◀" : "├");
            Put(row, X(a) + 1, shaft);
            Put(row, X(b), entry.Kind != RunEventKind.Message ? "┤" : entry.Node == b ? "▶" : "┤");
            var inside = label.Length <= shaft.Length - 6;
            if (inside) Put(row, X(a) + 1 + (shaft.Length - label.Length) / 2 - 1, $" {label} ");
            return Beside(row, lanes, (inside ? "" : $" {label}") + rest + rules, inside ? nodes : b, end: "");
        }
        var mark = entry.Kind switch { RunEventKind.Fault => "✗", RunEventKind.Difference => "►", _ => "●" };
        Put(row, X(entry.Node), mark);
        return Beside(row, lanes, $" {entry.Text}{rules}", entry.Node, end: " ");
    }

    /// <summary>Draws a counterexample as a sequence diagram, and returns the diagram in Mermaid's text
    /// format.</summary>
    public static string Mermaid(Counterexample run) =>
        Mermaid(run.Events, run.Nodes, run.Facts.Prepend($"BROKEN {run.Invariant}: {run.Claim}"));

    /// <summary>Returns a sequence diagram of the given events, in Mermaid's text format. The lines of
    /// <paramref name="endNote"/> appear at the bottom of the diagram.</summary>
    public static string Mermaid(IEnumerable<RunEvent> events, int nodes, IEnumerable<string> endNote)
    {
        var page = new StringBuilder("sequenceDiagram\n");
        for (var node = 1; node <= nodes; node++) page.Append($"    participant {node}\n");
        foreach (var entry in events)
        {
            var rules = entry.Rules.IsDefaultOrEmpty ? "" : $"<br/>[{string.Join(' ', entry.Rules)}]";
            var text = Escaped(entry.Text) + rules;
            page.Append(entry switch
            {
                { Kind: RunEventKind.Message } => $"    {entry.From}->>{entry.Node}: {text}\n",
                { Kind: RunEventKind.Fault, From: > 0 } =>
                    $"    Note over {Math.Min(entry.From, entry.Node)},{Math.Max(entry.From, entry.Node)}: ✗ {text}\n",
                { From: > 0 } =>
                    $"    Note over {Math.Min(entry.From, entry.Node)},{Math.Max(entry.From, entry.Node)}: {text}\n",
                { Kind: RunEventKind.Fault } => $"    Note over {entry.Node}: ✗ {text}\n",
                { Kind: RunEventKind.Difference } => $"    Note over {entry.Node}: ► {text}\n",
                _ => $"    Note over {entry.Node}: {text}\n",
            });
        }
        var note = string.Join("<br/>", endNote.SelectMany(fact => fact.Split('\n')).Select(Escaped));
        if (note.Length > 0) page.Append($"    Note over 1,{nodes}: {note}\n");
        return page.ToString();
    }

    private static string Escaped(string text) =>
        text.Replace(";", ",", StringComparison.Ordinal).Replace("#", "no. ", StringComparison.Ordinal);

    public static string Coloured(RunEventKind kind, string line) => kind switch
    {
        RunEventKind.Fault => $"\e[31m{line}\e[0m",
        RunEventKind.Difference => $"\e[33m{line}\e[0m",
        _ => line,
    };

    private static int X(int node) => Left + 2 + (node - 1) * Gap;

    /// <summary>Writes a text to the right of a node's lane. What doesn't fit goes on in further rows.</summary>
    private static List<string> Beside(StringBuilder row, string lanes, string text, int node, string end)
    {
        List<string> lines = [];
        foreach (var part in Wrapped(text, Math.Max(MinRoom, Width - X(node) - 1), indent: "   "))
        {
            Put(row, X(node) + 1, part + end);
            lines.Add(row.ToString().TrimEnd());
            row = new(lanes);
        }
        return lines;
    }

    private static void Put(StringBuilder row, int at, string text)
    {
        while (row.Length < at + text.Length) row.Append(' ');
        for (var i = 0; i < text.Length; i++) row[at + i] = text[i];
    }

    /// <summary>Breaks a text at blanks into lines that fit a terminal.</summary>
    internal static IEnumerable<string> Wrapped(string text, int width = Width, string indent = "")
    {
        while (text.Length > width)
        {
            var at = text.LastIndexOf(' ', width);
            if (at <= indent.Length) break;
            yield return text[..at].TrimEnd();
            text = indent + text[(at + 1)..];
        }
        yield return text;
    }
}
