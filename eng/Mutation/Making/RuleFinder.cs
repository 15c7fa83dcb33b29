using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Reference.Mutation.Making;

/// <summary>Finds out which rules of the specification a piece of mutated code implements.</summary>
internal sealed class RuleFinder(Compilation project)
{
    private readonly Dictionary<SyntaxTree, SemanticModel> _models =
        project.SyntaxTrees.ToDictionary(file => file, file => project.GetSemanticModel(file));

    private readonly ILookup<string, IdentifierNameSyntax> _uses =
        project.SyntaxTrees.SelectMany(ProtocolCode.In).OfType<IdentifierNameSyntax>().ToLookup(n => n.Identifier.Text);

    /// <summary>Returns the ids of the protocol rules that an injected bug affects. The ids come from the <c>[Rule]</c>
    /// attributes of the method with the bug. If that method has none, the search tries its callers, and then the
    /// methods that it calls.</summary>
    public ImmutableArray<string> Of(Mutant mutant) =>
        Nearest(mutant, Callers) is { IsEmpty: false } rules ? rules : Nearest(mutant, Callees);

    private static ImmutableArray<string> Nearest(Mutant mutant,
        Func<MemberDeclarationSyntax, IEnumerable<MemberDeclarationSyntax>> neighbours)
    {
        HashSet<MemberDeclarationSyntax> seen = [mutant.Member];
        MemberDeclarationSyntax[] members = [mutant.Member];
        while (members.Length > 0 && !members.SelectMany(Cited).Any())
            members = [.. members.SelectMany(neighbours).Where(seen.Add)];
        return [.. members.SelectMany(Cited).Distinct()];
    }

    private static IEnumerable<string> Cited(MemberDeclarationSyntax member) =>
        member.AncestorsAndSelf().OfType<MemberDeclarationSyntax>().SelectMany(m => m.AttributeLists)
            .SelectMany(list => list.Attributes).Where(attribute => $"{attribute.Name}" == "Rule")
            .Select(rule => $"{rule.ArgumentList!.Arguments[0]}".Trim('"'));

    private IEnumerable<MemberDeclarationSyntax> Callers(MemberDeclarationSyntax member) =>
        from use in _uses[ProtocolCode.NameOf(member)]
        where Declarations(use).Any(member.Contains)
        from caller in use.Ancestors().OfType<MemberDeclarationSyntax>().Take(1)
        select caller;

    private IEnumerable<MemberDeclarationSyntax> Callees(MemberDeclarationSyntax member) => member.DescendantNodes()
        .OfType<IdentifierNameSyntax>().SelectMany(Declarations).OfType<MethodDeclarationSyntax>();

    private IEnumerable<SyntaxNode> Declarations(IdentifierNameSyntax use) =>
        _models[use.SyntaxTree].GetSymbolInfo(use).Symbol?.DeclaringSyntaxReferences.Select(r => r.GetSyntax()) ?? [];
}
