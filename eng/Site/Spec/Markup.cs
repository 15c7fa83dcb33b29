using System.Xml.Linq;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Reference.Site.Spec;

/// <summary>Reads Markdown as GitHub does, and writes HTML or plain text.</summary>
internal static class Markup
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    public static MarkdownDocument Parse(string markdown) => Markdown.Parse(markdown, Pipeline);

    public static string Html(MarkdownObject part)
    {
        var renderer = new HtmlRenderer(new StringWriter());
        Pipeline.Setup(renderer);
        return $"{renderer.Render(part)}";
    }

    /// <summary>Returns the text of a Markdown element as one line, without formatting.</summary>
    public static string PlainText(MarkdownObject part) => part switch
    {
        ContainerBlock blocks => string.Join(' ', blocks.Select(PlainText)).Trim(),
        LeafBlock { Inline: { } inline } => PlainText(inline),
        ContainerInline inlines => string.Concat(inlines.Select(PlainText)),
        LiteralInline literal => literal.Content.ToString(),
        CodeInline code => code.Content,
        LineBreakInline or HtmlInline => " ",
        _ => "",
    };

    /// <summary>Escapes a text for use as the content of an HTML element.</summary>
    public static string Escaped(string text) => text.Replace("&", "&amp;").Replace("<", "&lt;");

    /// <summary>Returns the HTML for a lazily loaded image. On a narrow screen, the image scrolls sideways so that the
    /// text in the image stays readable.</summary>
    public static string Figure(string link, string svg)
    {
        var drawing = XElement.Parse(svg);
        var description = new XAttribute("alt", drawing.Element(drawing.Name.Namespace + "desc")?.Value ?? "");
        return Scrolling($"""<img loading="lazy" src="{link}" """
            + $"{drawing.Attribute("width")} {drawing.Attribute("height")} {description}>");
    }

    /// <summary>Puts content that may be wider than the screen into a box that scrolls sideways.</summary>
    public static string Scrolling(string html) => $"<div class=\"wide\">{html}</div>\n";
}
