using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Reference.Fingerprints;

namespace Reference.Mutation.Making;

/// <summary>Reads and compiles the protocols and their unit tests, from the repository in the given folder.</summary>
internal sealed class Sources(string root)
{
    public const string TestAssembly = "Reference.Systematic";

    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Collections.Immutable;
        global using System.Linq;
        global using Reference.Kernel;
        """;

    private const string TestUsings = """
        global using System.IO;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Xunit;
        """;

    /// <summary>Stands in for the project files, which this program doesn't read.</summary>
    private const string Attributes = $"""
        [assembly: System.Reflection.AssemblyVersion("1.0.0.0")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("{TestAssembly}")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Reference.Models")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Reference.Worlds")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Reference.Specifications")]
        """;

    private static readonly ImmutableArray<PortableExecutableReference> Libraries =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(file => MetadataReference.CreateFromFile(file))];

    public Compilation Project(string name)
    {
        CSharpGeneratorDriver.Create(new FingerprintGenerator())
            .RunGeneratorsAndUpdateCompilation(Library($"Reference.{name}", Read($"src/{name}")), out var whole, out _);
        return whole;
    }

    public Compilation UnitTests(IEnumerable<string> projects) => Library(TestAssembly,
        projects.SelectMany(project => Read($"tests/systematic/{project}"))
            .Append(CSharpSyntaxTree.ParseText(TestUsings)));

    /// <summary>Sets up the compilation of C# source files into a DLL. The DLL references all other assemblies that are
    /// available to the running process.</summary>
    public static Compilation Library(string name, IEnumerable<SyntaxTree> files) => CSharpCompilation.Create(name,
        [CSharpSyntaxTree.ParseText(Usings + Attributes), .. files],
        Libraries.Where(library => Path.GetFileNameWithoutExtension(library.FilePath) != name),
        new(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release,
            nullableContextOptions: NullableContextOptions.Annotations));

    /// <exception cref="InvalidDataException">The code doesn't compile.</exception>
    public static void Compile(Compilation library, string folder)
    {
        var result = library.Emit(Path.Combine(folder, $"{library.AssemblyName}.dll"));
        var errors = result.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error);
        if (!result.Success) throw new InvalidDataException(string.Join('\n', errors));
    }

    private IEnumerable<SyntaxTree> Read(string folder) =>
        Directory.EnumerateFiles(Path.Combine(root, folder), "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(root, file).Replace('\\', '/'))
            .Where(file => !file.Split('/').Any(part => part is "bin" or "obj")).Order(StringComparer.Ordinal)
            .Select(file => CSharpSyntaxTree.ParseText(File.ReadAllText(Path.Combine(root, file)), path: file));
}
