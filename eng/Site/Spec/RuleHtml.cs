using System.Text.RegularExpressions;
using Markdig.Syntax;
using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;
using static Reference.Site.Spec.Markup;

namespace Reference.Site.Spec;

/// <summary>Writes a rule of the specification as HTML. The HTML also shows the rule's code, its known bugs, and a
/// simulated run that goes wrong without the rule.</summary>
/// <param name="runs">The saved runs.</param>
/// <param name="code">The C# members that implement each rule.</param>
/// <param name="gaps">The methods of each rule that can be switched off unnoticed.</param>
internal sealed partial class RuleHtml(
    BrokenRuns runs, ILookup<string, CodeExcerpt> code, IReadOnlyDictionary<string, string> gaps)
{
    private const int ShortRunSteps = 20;

    private static readonly string[] SimulatedProjects = ["Kernel", "Zab", "Coordination", "Replication"];

    private readonly HashSet<SpecPage> _pagesWithDrawing = [];

    public static string PlayLink(SpecPage page, Address address) =>
        $"<a class=\"pill\" {Target(page, address)}>Play this run</a>";

    public string Of(SpecPage page, SpecRule rule, QuoteBlock definition)
    {
        var run = runs.Show(rule);
        var text = RemarkLabel().Replace(string.Concat(definition.Select(Html)),
            label => $"{(label.Value[0] == '\n' ? "</p>" : "")}<p class=\"remark\">{label.Groups[1]}", count: 1);
        return $"""
            <section class="clause" id="{rule.Id}"><div>{text}</div>
            <aside>{(run is null ? WhyNoRun(rule) : Finding(page, rule, run))}{Bugs(page, rule)}</aside>
            {(run is null ? "" : Drawing(page, run))}{Code(rule)}</section>

            """;
    }

    private static string Target(SpecPage page, Address address) =>
        $"href=\"{page.Up}../index.html{Escaped(address.ToString())}\"";

    private static string TicketLinks(string bug) =>
        string.Concat(Tickets.Of(bug).Select(id => $" <small><a href=\"{Tickets.LinkTo(id)}\">{id}</a></small>"));

    private static bool IsInvariant(SpecRule rule) =>
        rule.File is "invariants.md" || rule.Id.Contains("-INV-", StringComparison.Ordinal);

    private static string Finding(SpecPage page, SpecRule rule, BrokenRun run) =>
        $"<p class=\"harm\">{(IsInvariant(rule) ? "When a bug breaks this invariant" : "Without this rule")}</p>"
        + $"<p class=\"headline\">{Escaped(run.Last.Verdict!.Headline)}</p>{PlayLink(page, run.Address)}";

    private string WhyNoRun(SpecRule rule)
    {
        if (gaps.TryGetValue(rule.Id, out var methods))
            return Html(Parse($"No saved run breaks without this rule. No check notices a wrong {methods}."));
        if (IsInvariant(rule)) return "<p>No saved run of a known bug ends by breaking this invariant.</p>";
        if (!code[rule.Id].Any(member => SimulatedProjects.Contains(member.File.Split('/')[1])))
            return "<p>There is no run to play, because this rule's code is outside the simulated state machines.</p>";
        return runs.CanSwitchOff(rule) ? "<p>A simulation can switch this rule off, but no saved run shows harm.</p>"
            : "<p>There is no run to play, because no simulation can switch this rule off.</p>";
    }

    private string Bugs(SpecPage page, SpecRule rule)
    {
        var items = string.Concat(runs.BugsOf(rule).Select(known => $"<li><b>{known.Bug.Id}</b> "
            + (known.Run is { } run ? $"<a {Target(page, run.Address)}>{Escaped(known.Bug.Title)}</a>"
                : Escaped(known.Bug.Title)) + TicketLinks(known.Bug.Id)));
        return items is "" ? "" : $"<p class=\"known\">Known bugs that break it</p><ul>{items}</ul>";
    }

    /// <summary>Returns a collapsible HTML section with the diagram of a simulated run. The section is initially open
    /// only if the run is short and no other diagram on the page is open.</summary>
    private string Drawing(SpecPage page, BrokenRun run) =>
        $"<details{(run.Last.Number <= ShortRunSteps && _pagesWithDrawing.Add(page) ? " open" : "")}>"
        + $"<summary>Picture of the run <span>{Words.Count(run.Last.Number, "step")}</span></summary>"
        + $"{Figure(page.Up + run.DrawingFile, run.Drawing)}</details>";

    private string Code(SpecRule rule)
    {
        if (!code.Contains(rule.Id)) return "";
        var names = string.Join(", ", code[rule.Id].Select(member => member.Name).Distinct());
        var members = code[rule.Id].Select(member => $"<p class=\"remark\">{member.File}, line {member.Line}</p>"
            + $"<pre>{string.Join('\n', member.Lines.Select(CodeLine))}</pre>");
        return $"<details><summary>Code <span>{names}</span></summary>{string.Concat(members)}</details>";
    }

    private static string CodeLine(string line) =>
        line.TrimStart().StartsWith("//", StringComparison.Ordinal) ? $"<i>{Escaped(line)}</i>" : Escaped(line);

    /// <summary>Matches a label such as "Why" at the start of a line or paragraph. The first one begins the remarks
    /// below a rule.</summary>
    [GeneratedRegex(@"(?:\n|<p>)(<em>(?:Why|Source|Departs|Checked by)</em>)")]
    private static partial Regex RemarkLabel();
}
