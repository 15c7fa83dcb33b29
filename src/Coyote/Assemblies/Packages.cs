using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Reference.Coyote.Assemblies;

/// <summary>Decides which assemblies from packages and shared frameworks are rewritten if a test uses them.</summary>
internal sealed partial class Packages
{
    private readonly Manifest _manifest;
    private readonly HashSet<string> _named;
    private readonly HashSet<string> _kept = new(StringComparer.OrdinalIgnoreCase);

    public Packages(Manifest manifest, HashSet<string> named, IEnumerable<string> skipped)
    {
        (_manifest, _named) = (manifest, named);
        foreach (var name in skipped) Keep(name);
    }

    /// <summary>Whether this runs tests or is a part of Coyote, and so must never be under its control.</summary>
    public static bool IsHarness(string name) => Harness().IsMatch(name);

    /// <summary>Whether this is rewritten only if the project names it.</summary>
    public static bool IsHelper(string name) => Helper().IsMatch(name);

    /// <summary>Returns the file to rewrite, or null if the assembly stays as it is or comes from a project.</summary>
    public string? OriginalOf(string name)
    {
        var isWanted = _named.Contains(name) || !(_kept.Contains(name) || IsHarness(name) || IsHelper(name));
        if (!isWanted || Frameworks.IsBasic(name) || _manifest.Projects.Contains(name)) return null;
        if (_manifest.Packages.Contains(name))
            return _named.Contains(name) || (File.Exists(name) && !_manifest.PerPlatform.Contains(name)) ? name : null;
        return _named.Contains(name) || Frameworks.IsLibrary(name) ? Frameworks.PathOf(name) : null;
    }

    /// <summary>Coyote changes the types of awaiters in signatures. An assembly that stays as it is would miss such a
    /// member, so the member's own assembly must stay too.</summary>
    private void Keep(string name)
    {
        if (!_kept.Add(name) || !File.Exists(name)) return;
        using var module = ModuleDefinition.ReadModule(name);
        foreach (var member in module.GetMemberReferences().Where(member => Awaiter().IsMatch(member.FullName)))
            if (member.DeclaringType.Scope is AssemblyNameReference owner && !member.DeclaringType.IsArray)
                Keep($"{owner.Name}.dll");
    }

    [GeneratedRegex(@"^(xunit|nunit|TUnit|MSTest|testhost|coverlet|Mono\.Cecil|Reference\.Coyote|Microsoft\.(Coyote"
        + @"|Testing|TestPlatform|VisualStudio\.(Test\w+|CodeCoverage)|ApplicationInsights"
        + @"|Extensions\.DependencyModel))\d*\.", RegexOptions.IgnoreCase)]
    private static partial Regex Harness();

    /// <summary>Mocks, assertions, test data, serializers and compilers, in which switches would only cost time. Our
    /// own packages would lose their precompiled code.</summary>
    [GeneratedRegex(@"^(Moq|NSubstitute|FakeItEasy|Castle\.Core|FluentAssertions|AwesomeAssertions|Shouldly|Verify"
        + @"|FsCheck|CsCheck|AutoFixture|Bogus|Newtonsoft\.Json|Microsoft\.CodeAnalysis|Reference)\.")]
    private static partial Regex Helper();

    [GeneratedRegex(@"System\.Runtime\.CompilerServices\.((Configured)?(Value)?Task|Yield)Await")]
    private static partial Regex Awaiter();
}
