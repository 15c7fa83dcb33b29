using Markdig.Syntax;
using Reference.Checking;

namespace Reference.Site.Spec;

/// <summary>One Markdown page of the specification.</summary>
/// <param name="file">The page's name inside the folder <c>spec/</c>, such as <c>generated/phases.md</c>.</param>
/// <param name="text">The content of the file.</param>
internal sealed class SpecPage(string file, string text)
{
    public string File { get; } = file;

    public MarkdownDocument Document { get; } = Markup.Parse(text);

    public ImmutableArray<SpecRule> Rules { get; } = [.. SpecRule.Read(file, text.Split('\n'))];

    public string Title => field ??= Markup.PlainText(Document.OfType<HeadingBlock>().First());

    /// <summary>The name of the page's HTML file.</summary>
    public string Link => File switch
    {
        "README.md" => "index.html",
        Specification.Labs => "labs.html",
        _ => Path.ChangeExtension(File, "html"),
    };

    /// <summary>The relative link from this page to the folder <c>spec/</c>.</summary>
    public string Up => string.Concat(Enumerable.Repeat("../", Link.Count('/')));

    public bool IsGenerated => File.StartsWith("generated/", StringComparison.Ordinal);

    /// <summary>Returns the protocol rule that is defined in the given Markdown element, or null if the element defines
    /// no rule.</summary>
    public SpecRule? RuleIn(MarkdownObject part) => Rules.FirstOrDefault(rule => rule.Line == part.Line + 1);
}
