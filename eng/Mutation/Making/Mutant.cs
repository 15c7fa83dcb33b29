using System.Security.Cryptography;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Reference.Mutation.Making;

internal enum ChangeKind
{
    ShiftedComparison, NegatedCondition, DroppedEffect, DroppedAssignment, SwappedArguments, PlusOrMinusOne,
}

/// <summary>One small change to the code of a protocol.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Original">The expression or statement that changes.</param>
/// <param name="Replacement">The code that runs instead of the original code.</param>
/// <param name="Change">A description of the change, for the report.</param>
internal sealed record Mutant(ChangeKind Kind, SyntaxNode Original, SyntaxNode Replacement, string Change)
{
    /// <summary>A hash that identifies this mutant. The hash stays the same until the code of the mutated
    /// method changes.</summary>
    public string Id => field ??= Hash($"{File} {Member} {Original.SpanStart - Member.SpanStart} {Replacement}");

    public string File => Original.SyntaxTree.FilePath;

    public int Line => Original.GetLocation().GetLineSpan().StartLinePosition.Line + 1;

    public MemberDeclarationSyntax Member => Original.FirstAncestorOrSelf<MemberDeclarationSyntax>()!;

    /// <summary>Returns a hash of ten hexadecimal digits that is the same on every machine.</summary>
    public static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n"))), 0, 5);
}
