using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;

namespace Reference.Mutation.Making;

/// <summary>Lists the small code changes (mutants) that can be made to one source file. Some of these changes don't
/// compile.</summary>
internal sealed class Changes(SemanticModel model)
{
    private static readonly Dictionary<SyntaxKind, string> Shifted = new()
    {
        [SyntaxKind.LessThanToken] = "<=",
        [SyntaxKind.LessThanEqualsToken] = "<",
        [SyntaxKind.GreaterThanToken] = ">=",
        [SyntaxKind.GreaterThanEqualsToken] = ">",
    };

    public IEnumerable<Mutant> All() => ProtocolCode.In(model.SyntaxTree).SelectMany(IEnumerable<Mutant> (node) =>
    [
        .. Shift(node), .. Negate(node), .. DropEffect(node), .. DropAssignment(node), .. Swap(node), .. AddOne(node),
    ]);

    private static IEnumerable<Mutant> Shift(SyntaxNode node)
    {
        var sign = (node as BinaryExpressionSyntax)?.OperatorToken ?? (node as RelationalPatternSyntax)?.OperatorToken;
        if (sign is not { } old || !Shifted.TryGetValue(old.Kind(), out var shifted)) yield break;
        if (node.FirstAncestorOrSelf<ExpressionSyntax>() is not { } whole) yield break;

        var at = old.SpanStart - whole.SpanStart;
        var changed = ParseExpression(whole.ToString().Remove(at, old.Span.Length).Insert(at, shifted));
        yield return new(ChangeKind.ShiftedComparison, whole, changed, $"use {shifted} in {Quote(node)}");
    }

    private IEnumerable<Mutant> Negate(SyntaxNode node)
    {
        var isCondition = node.Parent switch
        {
            IfStatementSyntax or WhileStatementSyntax or WhenClauseSyntax => true,
            ArrowExpressionClauseSyntax or ReturnStatementSyntax or LambdaExpressionSyntax => true,
            ConditionalExpressionSyntax choice => choice.Condition == node,
            var parent => parent?.Kind() is SyntaxKind.LogicalAndExpression or SyntaxKind.LogicalOrExpression,
        };
        if (isCondition && TypeOf(node)?.SpecialType == SpecialType.System_Boolean)
            yield return new(ChangeKind.NegatedCondition, node, ParseExpression($"!({node})"), $"negate {Quote(node)}");
    }

    private IEnumerable<Mutant> DropEffect(SyntaxNode node)
    {
        IEnumerable<(SyntaxNode Dropped, SyntaxNode Left)> drops = node switch
        {
            CollectionExpressionSyntax list => list.Elements.Where(HasEffects).Select(e => Without(list, e)),
            ExpressionStatementSyntax statement when Emits(statement.Expression) => [(node, Block())],
            YieldStatementSyntax when HasEffects(node) => [(node, Block())],
            InvocationExpressionSyntax
            {
                Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "Then" } then,
                ArgumentList.Arguments: [var only],
            } => [(only, then.Expression)],
            InvocationExpressionSyntax call when MethodOf(call)?.Parameters is [.., { IsParams: true }] =>
                call.ArgumentList.Arguments.Where(HasEffects).Select(argument => Without(call, argument)),
            _ => [],
        };
        return drops.Select(d => new Mutant(ChangeKind.DroppedEffect, node, d.Left, $"drop {Quote(d.Dropped)}"));
    }

    /// <summary>Guesses whether a C# statement produces an effect, such as "send this message". Two forms of statement
    /// count. One passes an effect to a method. The other looks like <c>x = F(x, …)</c>, where <c>F</c> might add an
    /// effect to <c>x</c>.</summary>
    private bool Emits(ExpressionSyntax statement) => statement switch
    {
        InvocationExpressionSyntax call => call.ArgumentList.Arguments.Any(HasEffects),
        AssignmentExpressionSyntax
        {
            Right: InvocationExpressionSyntax { Expression: IdentifierNameSyntax, ArgumentList.Arguments: [var s, ..] },
        } assignment => $"{s}" == $"{assignment.Left}",
        _ => false,
    };

    private static IEnumerable<Mutant> DropAssignment(SyntaxNode node) => node is not WithExpressionSyntax with ? []
        : with.Initializer.Expressions.Select(assignment => new Mutant(ChangeKind.DroppedAssignment, with,
            Without(with, assignment).Left, $"drop {Quote(assignment)}"));

    private IEnumerable<Mutant> Swap(SyntaxNode node)
    {
        if (node is not ArgumentListSyntax { Parent: ExpressionSyntax call, Arguments.Count: > 1 } list) return [];
        // Swapping the arguments of a symmetric method, such as Min, would change nothing.
        if (MethodOf(call)?.Name is "Min" or "Max" or "Equals" or "ReferenceEquals" or "FixedTimeEquals") return [];

        var values = list.Arguments.Select(argument => argument.Expression).ToArray();
        return from one in values
               from other in values
               where one.SpanStart < other.SpanStart && $"{one}" != $"{other}"
               where SymbolEqualityComparer.Default.Equals(
                   model.GetTypeInfo(one).ConvertedType, model.GetTypeInfo(other).ConvertedType)
               select new Mutant(ChangeKind.SwappedArguments, call,
                   call.ReplaceNodes([one, other], (old, _) => old == one ? other : one),
                   $"swap {Quote(one)} and {Quote(other)}");
    }

    private IEnumerable<Mutant> AddOne(SyntaxNode node)
    {
        var isValue = node.Parent switch
        {
            // The argument of CreateBuilder is only an initial capacity, so it isn't worth mutating.
            ArgumentSyntax { Parent.Parent: { } call } => MethodOf(call)?.Name != "CreateBuilder",
            AssignmentExpressionSyntax assignment => assignment.Right == node,
            BinaryExpressionSyntax { OperatorToken.Text: "==" or "!=" } comparison => comparison.Right == node,
            var parent => parent is EqualsValueClauseSyntax or ArrowExpressionClauseSyntax or ReturnStatementSyntax,
        };
        if (!isValue || node is DeclarationExpressionSyntax || TypeOf(node)?.SpecialType
            is not (SpecialType.System_Int32 or SpecialType.System_UInt32 or SpecialType.System_Int64)) yield break;

        yield return new(ChangeKind.PlusOrMinusOne, node, ParseExpression($"({node}) + 1"), $"add 1 to {Quote(node)}");
        yield return new(ChangeKind.PlusOrMinusOne, node, ParseExpression($"({node}) - 1"),
            $"subtract 1 from {Quote(node)}");
    }

    private bool HasEffects(SyntaxNode node) => node.ChildNodes().Select(TypeOf)
        .Any(type => IsEffect(type) || type is INamedTypeSymbol { TypeArguments: [var element] } && IsEffect(element));

    private static bool IsEffect(ITypeSymbol? type) =>
        type is not null && (type.Name.EndsWith("Effect", StringComparison.Ordinal) || IsEffect(type.BaseType));

    private ITypeSymbol? TypeOf(SyntaxNode node) => node is ExpressionSyntax ? model.GetTypeInfo(node).Type : null;

    private IMethodSymbol? MethodOf(SyntaxNode call) => model.GetSymbolInfo(call).Symbol as IMethodSymbol;

    private static (SyntaxNode Dropped, SyntaxNode Left) Without(SyntaxNode whole, SyntaxNode part) =>
        (part, whole.RemoveNode(part, SyntaxRemoveOptions.KeepNoTrivia)!);

    private static string Quote(SyntaxNode code) =>
        $"`{string.Join(' ', code.ToString().Split('\n', StringSplitOptions.TrimEntries))}`";
}
