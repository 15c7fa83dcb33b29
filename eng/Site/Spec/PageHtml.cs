using System.Text.RegularExpressions;
using Markdig.Extensions.Tables;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Reference.Checking.Playing;
using Reference.Worlds.Breaking;
using static Reference.Site.Spec.Markup;
using Counterexample = Reference.Checking.Counterexample;

namespace Reference.Site.Spec;

/// <summary>Writes a page of the specification as an HTML document.</summary>
internal sealed partial class PageHtml(Specification spec, RuleHtml rules)
{
    public string Of(SpecPage page) => $"""
        <!doctype html>
        <html lang="en"><head><meta charset="utf-8">
        <meta name="viewport" content="width=device-width,initial-scale=1">
        <title>{Escaped(page.Title)} · Reference</title>
        <link rel="icon" href="{page.Up}../icon.svg">
        <link rel="stylesheet" href="{page.Up}../site.css"><link rel="stylesheet" href="{page.Up}spec.css">
        <script defer src="{page.Up}search.js"></script>
        </head><body class="spec"><a class="skip" href="#text">Skip to the text</a>
        {Navigation.TopBar(page)}
        <div class="book">{Navigation.SideBar(spec, page)}
        <main id="text">{Content(page)}</main></div></body></html>

        """;

    private string Content(SpecPage page)
    {
        foreach (var link in page.Document.Descendants<LinkInline>().Where(link => !link.IsImage).ToList())
            Redirect(page, link);
        var html = string.Concat(page.Document.Select(block => HtmlOf(page, block)))
            .Replace("<pre>", "<pre tabindex=\"0\">"); // so that keys can scroll wide code
        return RuleNumberOrMarkup().Replace(html, match =>
            spec.LinkToRule(match.Value) is { } link ? $"<a href=\"{page.Up}{link}\">{match}</a>" : match.Value);
    }

    private string HtmlOf(SpecPage page, Block block) => block switch
    {
        QuoteBlock quote when page.RuleIn(quote) is { } rule => rules.Of(page, rule, quote),
        FencedCodeBlock { Info: "mermaid" } code when PhaseDiagram.CanDraw($"{code.Lines}") =>
            new PhaseDiagram($"{code.Lines}").ToHtml(),
        ParagraphBlock { Inline.FirstChild: LinkInline { IsImage: true, NextSibling: null, Url: { } url } } =>
            PlayLink(page) + Figure(url, File.ReadAllText(PathOf(page, url))),
        // The generated tables contain long names of tests, which may wrap after each underscore.
        Table => Scrolling(page.IsGenerated ? Html(block).Replace("_", "_<wbr>") : Html(block)),
        _ => Html(block),
    };

    /// <summary>Changes a link to a Markdown page into a link to the matching HTML page. If the link's target isn't
    /// part of the web site, this method replaces the link with the target's path as text.</summary>
    private void Redirect(SpecPage page, LinkInline link)
    {
        var target = link.Url!.Split('#')[0];
        if (target is "" || target.Contains(':')) return;

        var file = spec.FileOf(PathOf(page, target));
        if (spec.PageOf(file) is { } other)
        {
            link.Url = page.Up + other.Link + link.Url[target.Length..];
            return;
        }
        var (path, text) = ($"spec/{file}".Replace("spec/../", ""), PlainText(link));
        link.ReplaceBy(path.EndsWith(text, StringComparison.Ordinal) ? new CodeInline(path)
            : new LiteralInline($"{text} (in {path})"), copyChildren: false);
    }

    /// <summary>Returns the link "Play this run" if the page describes a saved run. Otherwise returns an empty
    /// string.</summary>
    private string PlayLink(SpecPage page)
    {
        var path = spec.PathOf($"traces/{Path.GetFileNameWithoutExtension(page.File)}.json");
        if (!File.Exists(path)) return "";
        var run = Counterexample.Parse(File.ReadAllText(path));
        if (Mutants.Stage(run.World, run.Mutant) is not { } stage) return "";
        return RuleHtml.PlayLink(page, new(run.World, run.Mutant ?? "", MoveText.Write(run.MovesIn(stage))));
    }

    private string PathOf(SpecPage page, string link) =>
        spec.PathOf(Path.Combine(Path.GetDirectoryName(page.File)!, link));

    /// <summary>Matches a rule number such as <c>ZAB-SYNC-9</c>. Also matches whole HTML tags, links, code blocks and
    /// drawings, so that the caller can skip the rule numbers inside them.</summary>
    [GeneratedRegex(@"<(a|pre|svg)\b.*?</\1>|<[^>]*>|\b[A-Z]+(?:-[A-Z]+)*-\d+\b", RegexOptions.Singleline)]
    private static partial Regex RuleNumberOrMarkup();
}
