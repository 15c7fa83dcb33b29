using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Reference.Site.Spec;

/// <summary>The source code of a C# member whose <c>[Rule]</c> attribute names a rule of the specification.</summary>
/// <param name="File">The path of the source file inside the repository.</param>
/// <param name="Line">The line at which the member begins, counted from 1.</param>
/// <param name="Name">The name of the member.</param>
/// <param name="Lines">The member with its comments, and without its indentation.</param>
internal sealed record CodeExcerpt(string File, int Line, string Name, ImmutableArray<string> Lines)
{
    /// <summary>Finds all C# members in <c>src/</c> that have a <c>[Rule]</c> attribute, and groups them by
    /// rule.</summary>
    public static ILookup<string, CodeExcerpt> ByRule(string root) =>
        SourceFiles(Path.Combine(root, "src")).Order(StringComparer.Ordinal)
            .SelectMany(path => Citations(root, path)).ToLookup(found => found.Rule, found => found.Code);

    private static IEnumerable<string> SourceFiles(string folder) => Path.GetFileName(folder) is "bin" or "obj" ? []
        : Directory.GetFiles(folder, "*.cs").Concat(Directory.GetDirectories(folder).SelectMany(SourceFiles));

    private static IEnumerable<(string Rule, CodeExcerpt Code)> Citations(string root, string path)
    {
        var text = System.IO.File.ReadAllText(path);
        if (!text.Contains("Rule(\"", StringComparison.Ordinal)) yield break;

        var file = Path.GetRelativePath(root, path).Replace('\\', '/');
        var nodes = CSharpSyntaxTree.ParseText(text).GetRoot()
            .DescendantNodes(node => node is not (BlockSyntax or ExpressionSyntax));
        foreach (var attribute in nodes.OfType<AttributeSyntax>().Where(a => a.Name.ToString() == "Rule"))
        {
            if (attribute.ArgumentList?.Arguments is not [{ Expression: LiteralExpressionSyntax rule }]) continue;
            yield return (rule.Token.ValueText, Of(file, attribute.FirstAncestorOrSelf<MemberDeclarationSyntax>()!));
        }
    }

    private static CodeExcerpt Of(string file, MemberDeclarationSyntax member)
    {
        var start = member.GetLocation().GetLineSpan().StartLinePosition;
        var indentation = new string(' ', start.Character);
        var lines = member.ToFullString().Trim().ReplaceLineEndings("\n").Replace($"\n{indentation}", "\n").Split('\n');
        return new(file, start.Line + 1, NameOf(member), [.. lines]);
    }

    private static string NameOf(MemberDeclarationSyntax member) => member is BaseFieldDeclarationSyntax variable
        ? variable.Declaration.Variables[0].Identifier.Text
        : member.ChildTokens().FirstOrDefault(token => token.Kind() is SyntaxKind.IdentifierToken).Text;
}
