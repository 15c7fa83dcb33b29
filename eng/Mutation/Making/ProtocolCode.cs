using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Reference.Mutation.Making;

/// <summary>Selects the code that may be mutated. Code that only checks, hashes or prints a protocol's states is
/// excluded.</summary>
internal static partial class ProtocolCode
{
    /// <summary>Returns all syntax nodes of a file that may be mutated.</summary>
    public static IEnumerable<SyntaxNode> In(SyntaxTree file) =>
        Checker().IsMatch(Path.GetFileName(file.FilePath).Split('.')[0]) ? []
            : file.GetRoot().DescendantNodes(IsProtocol).Where(IsProtocol);

    /// <summary>Returns the name of a method, property, field or type.</summary>
    public static string NameOf(MemberDeclarationSyntax member) => member switch
    {
        MethodDeclarationSyntax method => method.Identifier.Text,
        PropertyDeclarationSyntax property => property.Identifier.Text,
        FieldDeclarationSyntax field => field.Declaration.Variables[0].Identifier.Text,
        BaseTypeDeclarationSyntax type => type.Identifier.Text,
        _ => member.Parent is BaseTypeDeclarationSyntax type ? type.Identifier.Text : "",
    };

    private static bool IsProtocol(SyntaxNode node) => node switch
    {
        AttributeListSyntax or ParameterSyntax or EnumDeclarationSyntax => false,
        ThrowExpressionSyntax or ThrowStatementSyntax or InterpolatedStringExpressionSyntax => false,
        TypeDeclarationSyntax type => !Checker().IsMatch(type.Identifier.Text),
        FieldDeclarationSyntax { Declaration.Type: GenericNameSyntax { Identifier.Text: "Invariant" } } => false,
        MemberDeclarationSyntax member =>
            NameOf(member) is not ("ToString" or "AddTo" or "GetHashCode" or "Fingerprint" or "Hash" or "HashOf"),
        _ => true,
    };

    /// <summary>Matches the names of files and types that contain verification code, such as invariants, and no
    /// protocol logic.</summary>
    [GeneratedRegex(@"^(\w*Invariants|\w+History|Liveness|\w+Progress|\w+Properties|Specification|TakenStep"
        + "|SessionTime|FollowerUnderLoad|MetadataStore)$")]
    private static partial Regex Checker();
}
