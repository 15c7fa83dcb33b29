using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Reference.Fingerprints;

namespace Reference.Systematic.Kernel;

/// <summary>Tests the generator that writes the code for fingerprints (hashes of states) during the build. The build
/// must fail if a fingerprint would miss a field.</summary>
public class FingerprintGeneratorTests
{
    private static readonly ImmutableArray<MetadataReference> Libraries =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file) is var name
                && (name.StartsWith("System.", StringComparison.Ordinal) || name == "Reference.Kernel.dll"))
            .Select(file => MetadataReference.CreateFromFile(file))];

    [Theory]
    [InlineData("sealed partial record Unknown(object Any) : IFingerprinted;", "object can't be part")]
    [InlineData("sealed partial record Vague(IFingerprinted Any) : IFingerprinted;", "IFingerprinted can't be part")]
    [InlineData("sealed partial record Unsorted(ImmutableDictionary<int, int> Map) : IFingerprinted;", "can't be part")]
    [InlineData("sealed partial record Inner(ImmutableArray<(int, object)> All) : IFingerprinted;", "object can't be")]
    [InlineData("sealed partial record Generic<T>(T Any) : IFingerprinted;", "T can't be part")]
    [InlineData("sealed record Whole(int Number) : IFingerprinted;", "must be partial")]
    [InlineData("partial record Open(int Number) : IFingerprinted;", "must be sealed")]
    [InlineData("sealed partial class Hidden(int n) : IFingerprinted { public int Next => n + 1; }", "hidden fields")]
    [InlineData("sealed partial record Half([NotInFingerprint(\"\", Part = \"Length\")] string Text) : IFingerprinted;",
        "can be left out, but not Length")]
    public void The_build_fails_if_a_generated_hash_function_could_miss_a_field(string type, string error) =>
        Assert.Contains(Generate(type).Errors, e => e.Contains(error, StringComparison.Ordinal));

    [Fact, Trait("Tier", "Full")]
    public void A_generated_hash_function_does_not_depend_on_the_order_of_source_files()
    {
        const string One = "sealed partial record Pair : IFingerprinted { public int First { get; init; } }";
        const string Other = "partial record Pair { public int Second { get; init; } }";
        var (code, errors) = Generate(One, Other);
        Assert.Empty(errors);
        Assert.Contains("this.Second", code, StringComparison.Ordinal);
        Assert.Equal(code, Generate(Other, One).Code);
    }

    /// <summary>Compiles source files, and returns the generated code and all errors.</summary>
    private static (string Code, ImmutableArray<string> Errors) Generate(params IEnumerable<string> files)
    {
        const string Header = "using System.Collections.Immutable; using Reference.Kernel; namespace Sample; ";
        var program = CSharpCompilation.Create("Sample", files.Select(f => CSharpSyntaxTree.ParseText(Header + f)),
            Libraries, new(OutputKind.DynamicallyLinkedLibrary));
        var result = CSharpGeneratorDriver.Create(new FingerprintGenerator())
            .RunGeneratorsAndUpdateCompilation(program, out var complete, out var errors).GetRunResult();
        return (string.Concat(result.GeneratedTrees),
            [.. errors.Concat(complete.GetDiagnostics()).Where(d => d.Severity == DiagnosticSeverity.Error)
                .Select(d => d.GetMessage(CultureInfo.InvariantCulture))]);
    }
}
