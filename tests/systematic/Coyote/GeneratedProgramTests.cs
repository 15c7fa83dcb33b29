using System.Diagnostics;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Coyote;

/// <summary>Runs <c>tests/schedules</c>, which tests the exhaustive search on generated programs.</summary>
public class GeneratedProgramTests
{
    [Fact, Trait("Tier", "Nightly")]
    public Task The_exhaustive_search_finds_every_outcome_of_30_generated_programs() =>
        AssertNoDifference(1, count: 30);

    [Fact, Trait("Tier", "Nightly")]
    public Task The_exhaustive_search_finds_every_outcome_of_500_generated_programs() =>
        AssertNoDifference(100, count: 500);

    private static async Task AssertNoDifference(int first, int count)
    {
        var build = Path.GetRelativePath(Path.Combine(RuleIndex.Root(), "tests/systematic"), AppContext.BaseDirectory);
        var program = Path.Combine(RuleIndex.Root(), "tests/schedules", build, "Reference.Schedules.dll");
        using var dotnet = Process.Start(
            new ProcessStartInfo("dotnet", [program, $"{first}", $"{count}"]) { RedirectStandardOutput = true })!;
        var output = await dotnet.StandardOutput.ReadToEndAsync();
        await dotnet.WaitForExitAsync();
        Assert.Matches($"^{count} programs, 0 differences", output);
    }
}
