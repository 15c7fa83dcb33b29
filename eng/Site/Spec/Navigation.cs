using Markdig.Renderers.Html;
using Markdig.Syntax;

namespace Reference.Site.Spec;

/// <summary>Writes the links above and beside each page of the specification.</summary>
internal static class Navigation
{
    private static readonly (string Group, string File, string Label)[] Chapters =
    [
        ("Start", "README.md", "Overview"),
        ("Start", "glossary.md", "Glossary"),
        ("Start", Specification.Labs, "Labs"),
        ("Rules", "zab.md", "ZAB"),
        ("Rules", "coordination.md", "Coordination"),
        ("Rules", "replication.md", "Replication"),
        ("Rules", "controller.md", "The controller"),
        ("Rules", "groups.md", "Consumer groups"),
        ("Rules", "transactions.md", "Transactions"),
        ("Rules", "security.md", "Security"),
        ("Rules", "log.md", "The partition log"),
        ("Rules", "limits.md", "Limits"),
        ("Rules", "kernel.md", "The kernel"),
        ("Rules", "departures.md", "Departures"),
        ("Checks", "invariants.md", "Invariants"),
        ("Checks", "exploration.md", "How the checks work"),
        ("Checks", "zoo.md", "Known bugs and their harm"),
        ("Checks", "found.md", "Bugs in our own code"),
        ("Checks", "gaps.md", "Gaps"),
        ("Models", "specifications/zab.md", "Model of ZAB"),
        ("Models", "specifications/coordination.md", "Model of coordination"),
        ("Models", "specifications/replicas.md", "Model of a replica"),
        ("Models", "specifications/controllers.md", "Model of the controller"),
        ("Models", "specifications/groups.md", "Model of a group"),
        ("Models", "specifications/transactions.md", "Model of transactions"),
        ("Models", "specifications/security.md", "Model of ACLs and quotas"),
        ("From the code", "generated/normal-run.md", "A run without faults"),
        ("From the code", "generated/phases.md", "Phases"),
        ("From the code", "generated/rules.md", "Code and tests"),
        ("From the code", "generated/coverage.md", "Coverage"),
    ];

    public static string TopBar(SpecPage page) => $"""
        <header class="top"><b>Reference</b><nav>
        <a href="{page.Up}../index.html#play">Play</a><a href="{page.Up}../index.html#stories">Stories</a>
        <a href="{page.Up}../index.html#bugs">Bugs</a><a href="{page.Up}index.html" aria-current="page">Spec</a>
        <a href="{page.Up}../index.html#live">Live cluster</a></nav>
        <input class="ask" type="search" placeholder="Search the specification" aria-label="Search the specification">
        <div class="hits" hidden><p role="status"></p><ol></ol></div></header>
        """;

    /// <summary>Returns the HTML that lists all pages, and the sections of the current page. The HTML contains the list
    /// twice: as a sidebar for wide screens, and as a collapsed menu for narrow screens.</summary>
    public static string SideBar(Specification spec, SpecPage current)
    {
        var unlisted = spec.Pages.Where(page => !page.IsGenerated).ExceptBy(Chapters.Select(c => c.File), p => p.File)
            .Select(page => (Group: "More", page.File, Label: page.Title));
        var links = string.Concat(Chapters.Concat(unlisted)
            .GroupBy(chapter => chapter.Group, chapter => Link(current, spec.PageOf(chapter.File), chapter.Label))
            .Select(group => $"<p>{group.Key}</p>{string.Concat(group)}"));
        var list = $"<nav class=\"chapters\" aria-label=\"Contents\">{links}</nav>";
        return $"{list}<details><summary>Contents</summary>{list}</details>";
    }

    private static string Link(SpecPage current, SpecPage? page, string label)
    {
        if (page is null) return "";
        if (page != current) return $"<a href=\"{current.Up}{page.Link}\">{Markup.Escaped(label)}</a>";
        var sections = page.Document.OfType<HeadingBlock>().Where(heading => heading.Level == 2).Select(heading =>
            $"<a href=\"#{heading.GetAttributes().Id}\">{Markup.Escaped(Markup.PlainText(heading))}</a>");
        return $"<a href=\"#text\" aria-current=\"page\">{Markup.Escaped(label)}</a>"
            + $"<div>{string.Concat(sections)}</div>";
    }
}
