using System.Text.RegularExpressions;

namespace Reference.Coyote.Assemblies;

/// <summary>Recognizes test frameworks and test helper assemblies by file name. They aren't under test.</summary>
internal static partial class Tools
{
    /// <summary>Whether this runs tests or is a part of Coyote, and so must never be under its control.</summary>
    public static bool IsHarness(string name) => Harness().IsMatch(name);

    /// <summary>Whether this is rewritten only if the project names it.</summary>
    public static bool IsHelper(string name) => MocksOrAsserts(name) || Helper().IsMatch(name);

    /// <summary>Whether this is a mocking or assertion library, which is rewritten if a project waits in it. Coyote
    /// then controls its tasks, timers and locks, but adds no scheduling points at its memory accesses.</summary>
    public static bool MocksOrAsserts(string name) => MockOrAssertion().IsMatch(name);

    /// <summary>Switches at the memory accesses of ASP.NET Core would far outnumber those in the application.</summary>
    public static bool SwitchesAtMemory(string name) => !MocksOrAsserts(name) && !Frameworks.IsWeb(name);

    [GeneratedRegex(@"^(xunit|nunit|TUnit|MSTest|testhost|coverlet|Mono\.Cecil|Reference\.Coyote|Microsoft\.(Coyote"
        + @"|Testing|TestPlatform|VisualStudio\.(Test\w+|CodeCoverage)|ApplicationInsights"
        + @"|Extensions\.DependencyModel))\d*\.", RegexOptions.IgnoreCase)]
    private static partial Regex Harness();

    [GeneratedRegex(@"^(Moq|NSubstitute|FakeItEasy|FluentAssertions|AwesomeAssertions|Shouldly)\.")]
    private static partial Regex MockOrAssertion();

    /// <summary>Proxies, test data, serializers and compilers, in which switches would only cost time. Our own packages
    /// would lose their precompiled code.</summary>
    [GeneratedRegex(@"^(Castle\.Core|Verify|FsCheck|CsCheck|AutoFixture|Bogus|Newtonsoft\.Json"
        + @"|Microsoft\.CodeAnalysis|Reference)\.")]
    private static partial Regex Helper();
}
