using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;

namespace Reference.Mutation.Making;

/// <summary>Compiles many code changes (mutants) into one build, each behind a run-time switch. For example, mutant 7
/// becomes <c>IsOn(7) ? changed : original</c>.</summary>
/// <remarks>Source: Untch, Offutt and Harrold, "Mutation analysis using mutant schemata" (1993).</remarks>
internal static class Schemata
{
    /// <summary>Returns a copy of the project that contains the given code changes (mutants), numbered by their
    /// position in the list. Changes to other projects are skipped.</summary>
    public static Compilation Insert(Compilation project, IEnumerable<Mutant> mutants)
    {
        foreach (var file in mutants.Index().GroupBy(m => m.Item.Original.SyntaxTree))
        {
            if (!project.ContainsSyntaxTree(file.Key)) continue;
            var places = file.ToLookup(m => m.Item.Original);
            var root = file.Key.GetRoot().ReplaceNodes(places.Select(place => place.Key),
                (place, code) => places[place].Aggregate(code, (inner, m) => Switched(m.Index, m.Item, inner)));
            project = project.ReplaceSyntaxTree(file.Key, file.Key.WithRootAndOptions(root, file.Key.Options));
        }
        return project;
    }

    /// <summary>Applies a mutation, and returns whether the mutated method still compiles.</summary>
    public static bool Compiles(Compilation project, Mutant mutant)
    {
        var changed = Insert(project, [mutant]);
        var file = changed.SyntaxTrees.First(tree => tree.FilePath == mutant.File);
        var length = mutant.Member.Span.Length + file.Length - mutant.Original.SyntaxTree.Length;
        return changed.GetSemanticModel(file).GetDiagnostics(new(mutant.Member.SpanStart, length))
            .All(d => d.Severity != DiagnosticSeverity.Error);
    }

    private static SyntaxNode Switched(int number, Mutant mutant, SyntaxNode original)
    {
        var isOn = $"global::{typeof(MutantSwitch).FullName}.{nameof(MutantSwitch.IsOn)}({number})";
        if (original is StatementSyntax)
            return ParseStatement($"{{ if ({isOn}) {mutant.Replacement} else {original} }}");
        // A condition may declare variables, so the generated code must contain the condition only once.
        return ParseExpression(mutant.Kind == ChangeKind.NegatedCondition ? $"({isOn} ^ ({original}))"
            : $"({isOn} ? ({mutant.Replacement}) : ({original}))");
    }
}
