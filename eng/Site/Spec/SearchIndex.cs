using System.Text.Encodings.Web;
using System.Text.Json;
using Markdig.Extensions.Tables;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Reference.Site.Spec;

/// <summary>Writes the JSON file in which the script <c>search.js</c> looks for words.</summary>
/// <remarks>The file lists pages as <c>[link, title, passages]</c>. Each passage is <c>[anchor, name, text]</c>, where
/// the name is a heading, a rule's number, or empty. The terms that a passage defines, in bold, follow its
/// text.</remarks>
internal static class SearchIndex
{
    private static readonly JsonSerializerOptions Json =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the search index as JSON. This method also adds a link anchor to each indexed passage, so call
    /// it before you render the pages as HTML.</summary>
    public static string Of(Specification spec) => JsonSerializer.Serialize(
        spec.Pages.Select(page => new object[] { page.Link, page.Title, Passages(page) }), Json);

    /// <summary>Returns the searchable passages of a page. For a generated page, returns only the title, because the
    /// text of such pages is very repetitive.</summary>
    private static IEnumerable<string[]> Passages(SpecPage page) =>
        (page.IsGenerated ? page.Document.Take(1) : page.Document).SelectMany(Parts)
            .Select((block, number) => Passage(page, block, number));

    private static IEnumerable<Block> Parts(Block block) => block switch
    {
        ListBlock list => list,
        Table table => table.Skip(1),
        HeadingBlock or ParagraphBlock or QuoteBlock => [block],
        _ => [],
    };

    private static string[] Passage(SpecPage page, Block block, int number)
    {
        var text = Markup.PlainText(block);
        if (page.RuleIn(block) is { } rule) return [rule.Id, rule.Id, text[rule.Id.Length..].TrimStart()];
        var anchor = block.GetAttributes().Id ??= $"p{number}";
        return block is HeadingBlock ? [anchor, text, ""] : [anchor, "", text, .. Terms(block)];
    }

    private static IEnumerable<string> Terms(Block block) =>
        ((block as LeafBlock)?.Inline ?? (MarkdownObject)block).Descendants().OfType<EmphasisInline>()
            .Where(emphasis => emphasis.DelimiterCount == 2).Select(Markup.PlainText);
}
