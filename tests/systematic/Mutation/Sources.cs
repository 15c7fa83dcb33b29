using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Reference.Mutation.Making;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Mutation;

public class SourcesTests
{
    /// <summary>The protocols' unit tests must not import the server projects. Those projects aren't available when the
    /// command <c>mutate</c> compiles the tests.</summary>
    [Fact]
    public void The_unit_tests_of_the_protocols_import_only_projects_that_mutate_has()
    {
        var project = File.ReadAllText(Path.Combine(RuleIndex.Root(), "eng/Mutation/Mutation.csproj"));
        var tests = new Sources(RuleIndex.Root()).UnitTests(Core.All.Select(core => core.Project).Distinct());
        var imported = tests.SyntaxTrees.SelectMany(file => file.GetCompilationUnitRoot().Usings)
            .Select(import => $"{import.NamespaceOrType}".Split('.'))
            .Where(name => name is ["Reference", not "Systematic", ..]).Select(name => name[1]).Distinct();

        Assert.All(imported, name => Assert.Contains($"/{name}.csproj", project, StringComparison.Ordinal));
    }

    [Fact, Trait("Tier", "Full")]
    public void The_unit_tests_of_each_protocol_compile_without_the_other_tests() => Assert.Empty(
        from project in Core.All.Select(core => core.Project).Distinct()
        from found in new Sources(RuleIndex.Root()).UnitTests([project]).GetDiagnostics()
        where found.Severity == DiagnosticSeverity.Error
        select found.ToString());
}
