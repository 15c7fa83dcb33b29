using System.Text.RegularExpressions;
using Markdig.Syntax;
using Reference.Checking;
using Reference.Checking.Playing;
using static Reference.Site.Spec.Markup;

namespace Reference.Site.Spec;

/// <summary>Writes a rule as HTML, together with the run that breaks without the rule, the rule's code, and the known
/// bugs that break the rule.</summary>
/// <param name="runs">The saved runs.</param>
/// <param name="code">The members that cite each rule.</param>
/// <param name="gaps">For some rules, the reason why no run breaks without the rule.</param>
internal sealed partial class RuleHtml(
    BrokenRuns runs, ILookup<string, CodeExcerpt> code, IReadOnlyDictionary<string, string> gaps)
{
    private static readonly string[] SimulatedProjects = ["Kernel", "Zab", "Coordination", "Replication"];

    private readonly HashSet<SpecPage> _pagesWithDrawing = [];

    public static string PlayLink(SpecPage page, Address address) =>
        $"<a class=\"pill\" {Target(page, address)}>Play this run</a>";

    public string Of(SpecPage page, string id, QuoteBlock definition)
    {
        var run = runs.Show(id);
        var text = RemarkLabel().Replace(string.Concat(definition.Select(Html)), "</p><p class=\"remark\">$1");
        return $"""
            <section class="clause" id="{id}"><div>{text}</div>
            <aside>{(run is null ? WhyNoRun(id) : Finding(page, id, run))}{Bugs(page, id)}</aside>
            {(run is null ? "" : Drawing(page, run))}{Code(id)}</section>

            """;
    }

    private static string Target(SpecPage page, Address address) =>
        $"href=\"{page.Up}../index.html{Escaped(address.ToString())}\"";

    private static bool IsInvariant(string id) => id.Contains("-INV-", StringComparison.Ordinal);

    private static string Finding(SpecPage page, string id, BrokenRun run) =>
        $"<p class=\"harm\">{(IsInvariant(id) ? "When a bug breaks this invariant" : "Without this rule")}</p>"
        + $"<p class=\"headline\">{Escaped(run.Last.Verdict!.Headline)}</p>{PlayLink(page, run.Address)}";

    private string WhyNoRun(string id)
    {
        if (gaps.TryGetValue(id, out var reason))
            return Html(Parse($"No saved run breaks without this rule. {reason}"));
        if (IsInvariant(id)) return "<p>No saved run of a known bug ends by breaking this invariant.</p>";
        if (!code[id].Any(member => SimulatedProjects.Contains(member.File.Split('/')[1])))
            return "<p>There is no run to play, because this rule's code is outside the simulated state machines.</p>";
        return "<p>There is no run to play. The simulations can't switch this rule off, "
            + "or found no harm without it.</p>";
    }

    private string Bugs(SpecPage page, string id)
    {
        var items = string.Concat(runs.BugsOf(id).Select(known => $"<li><b>{known.Bug.Id}</b> " + (known.Run is { } run
            ? $"<a {Target(page, run.Address)}>{Escaped(known.Bug.Title)}</a>" : Escaped(known.Bug.Title))));
        return items is "" ? "" : $"<p class=\"known\">Known bugs that break it</p><ul>{items}</ul>";
    }

    /// <summary>Returns the drawing of a run. Only the first drawing of a page is visible without a click.</summary>
    private string Drawing(SpecPage page, BrokenRun run) => $"<details{(_pagesWithDrawing.Add(page) ? " open" : "")}>"
        + $"<summary>Picture of the run <span>{Words.Count(run.Last.Number, "step")}</span></summary>"
        + $"{Figure(page.Up + run.DrawingFile, run.Drawing)}</details>";

    private string Code(string id)
    {
        if (!code.Contains(id)) return "";
        var names = string.Join(", ", code[id].Select(member => member.Name).Distinct());
        var members = code[id].Select(member => $"<p class=\"remark\">{member.File}, line {member.Line}</p>"
            + $"<pre>{string.Join('\n', member.Lines.Select(CodeLine))}</pre>");
        return $"<details><summary>Code <span>{names}</span></summary>{string.Concat(members)}</details>";
    }

    private static string CodeLine(string line) =>
        line.TrimStart().StartsWith("//", StringComparison.Ordinal) ? $"<i>{Escaped(line)}</i>" : Escaped(line);

    /// <summary>Matches the labels that begin a new paragraph below the text of a rule.</summary>
    [GeneratedRegex(@"\n(<em>(?:Why|Source|Departs|Checked by)</em>)")]
    private static partial Regex RemarkLabel();
}
