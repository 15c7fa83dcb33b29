using System.Text.RegularExpressions;

namespace Reference.Coyote.Assemblies;

/// <summary>The assemblies with which tests are made, by the names of their files. They aren't under test.</summary>
internal static partial class Tools
{
    /// <summary>Whether this runs tests or is a part of Coyote, and so must never be under its control.</summary>
    public static bool IsHarness(string name) => Harness().IsMatch(name);

    /// <summary>Whether this is rewritten only if the project names it.</summary>
    public static bool IsHelper(string name) => Helper().IsMatch(name);

    [GeneratedRegex(@"^(xunit|nunit|TUnit|MSTest|testhost|coverlet|Mono\.Cecil|Reference\.Coyote|Microsoft\.(Coyote"
        + @"|Testing|TestPlatform|VisualStudio\.(Test\w+|CodeCoverage)|ApplicationInsights"
        + @"|Extensions\.DependencyModel))\d*\.", RegexOptions.IgnoreCase)]
    private static partial Regex Harness();

    /// <summary>Mocks, assertions, test data, serializers and compilers, in which switches would only cost time. Our
    /// own packages would lose their precompiled code.</summary>
    [GeneratedRegex(@"^(Moq|NSubstitute|FakeItEasy|Castle\.Core|FluentAssertions|AwesomeAssertions|Shouldly|Verify"
        + @"|FsCheck|CsCheck|AutoFixture|Bogus|Newtonsoft\.Json|Microsoft\.CodeAnalysis|Reference)\.")]
    private static partial Regex Helper();
}
