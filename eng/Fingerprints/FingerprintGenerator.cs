using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Reference.Fingerprints;

/// <summary>Generates the method <c>AddTo</c> for each type that implements <c>IFingerprinted</c> but lacks this
/// method. The generated method adds every field to the fingerprint, so that no field can be forgotten.</summary>
[Generator]
public sealed class FingerprintGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var methods = context.SyntaxProvider.CreateSyntaxProvider(
            static (node, _) => node is TypeDeclarationSyntax { BaseList: not null } and not InterfaceDeclarationSyntax,
            static (found, _) => MethodOf((TypeDeclarationSyntax)found.Node, found.SemanticModel));
        context.RegisterSourceOutput(methods, static (output, method) =>
        {
            foreach (var error in method.Errors) output.ReportDiagnostic(error);
            if (method.Code.Length > 0) output.AddSource(method.File, method.Code);
        });
    }

    private static (string File, string Code, ImmutableArray<Diagnostic> Errors) MethodOf(
        TypeDeclarationSyntax declaration, SemanticModel model)
    {
        if (model.GetDeclaredSymbol(declaration) is not INamedTypeSymbol type || !NeedsMethod(type)
            || FirstWithBases(type) != declaration) return ("", "", []);
        var method = new AddToMethod(type, declaration.Identifier.GetLocation());
        if (!declaration.Modifiers.Any(SyntaxKind.PartialKeyword))
            method.Fail($"{type.Name} must be partial, so that its method AddTo can be generated");
        return ($"{type.ToDisplayString().Replace('<', '{').Replace('>', '}')}.g.cs", method.Code, method.Errors);
    }

    /// <summary>Returns whether the generator must write the method <c>AddTo</c> for a type. Such a type implements
    /// <c>IFingerprinted</c>, but neither defines nor inherits the method.</summary>
    private static bool NeedsMethod(INamedTypeSymbol type)
    {
        if (!type.AllInterfaces.Any(Fields.IsFingerprinted)) return false;
        if (Fields.WithBases(type).SelectMany(t => t.GetMembers("AddTo")).FirstOrDefault() is { } method)
            return method.IsAbstract && !type.IsAbstract;
        return !type.IsAbstract || !type.BaseType!.AllInterfaces.Any(Fields.IsFingerprinted);
    }

    /// <summary>Among the declarations of a partial type, returns the first one that lists base types. Picking one
    /// declaration keeps the generator from writing <c>AddTo</c> twice.</summary>
    private static TypeDeclarationSyntax FirstWithBases(INamedTypeSymbol type) => type.DeclaringSyntaxReferences
        .Select(r => r.GetSyntax()).OfType<TypeDeclarationSyntax>().First(d => d.BaseList is not null);
}
