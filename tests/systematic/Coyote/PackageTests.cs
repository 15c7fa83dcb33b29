using System.Text.RegularExpressions;

namespace Reference.Systematic.Coyote;

/// <summary>The verdicts that the packed package gives.</summary>
public sealed class PackageTests : CoyotePackageTestBase
{
    [Fact, Trait("Tier", "Nightly")]
    public Task A_new_test_project_gets_the_right_verdicts_and_replays_a_failure() => RunCases(runtimeAsync: false);

    [Fact, Trait("Tier", "Nightly")]
    public Task A_project_with_runtime_async_gets_the_same_verdicts_and_replays_a_failure() =>
        RunCases(runtimeAsync: true);

    [Theory, Trait("Tier", "Nightly"), InlineData(false), InlineData(true)]
    public async Task Libraries_are_rewritten_once_and_their_failures_replay(bool runtimeAsync)
    {
        await Install(runtimeAsync);
        var libraries = Path.Combine(_folder, "Libraries");

        var verdicts = await Dotnet(libraries, "test");
        Assert.True(Regex.IsMatch(verdicts, @"Failed: +1, Passed: +\d\d+, Skipped: +0"), verdicts);

        var cached = Path.Combine(libraries, "obj/Debug/net11.0/rewritten-packages/Polly.Core.dll");
        var rewritten = File.GetLastWriteTimeUtc(cached);
        await File.WriteAllTextAsync(Path.Combine(libraries, "Added.cs"), "internal sealed class Added;");
        var replayed = await Dotnet(libraries, Regex.Match(verdicts, "dotnet (test -e .*\")").Groups[1].Value);
        Assert.True(replayed.Contains("a call is lost", StringComparison.Ordinal), replayed);
        Assert.True(File.Exists(cached) && File.GetLastWriteTimeUtc(cached) == rewritten, "it was rewritten again");
    }

    [Theory, Trait("Tier", "Nightly"), InlineData(false), InlineData(true)]
    public async Task A_skipped_project_works_and_is_named_where_it_is_in_the_way(bool runtimeAsync)
    {
        await Install(runtimeAsync);

        var verdicts = await Dotnet(Path.Combine(_folder, "Skipping"), "test");
        Assert.True(Regex.IsMatch(verdicts, "Failed: +0, Passed: +2, Skipped: +0"), verdicts);
    }

    [Theory, Trait("Tier", "Nightly"), InlineData(false, false), InlineData(true, false), InlineData(false, true)]
    public async Task UnderCoyote_gives_the_right_verdicts_with_each_test_framework(bool xunit3, bool runtimeAsync)
    {
        await Install(runtimeAsync);
        _properties["Xunit3"] = $"{xunit3}";
        // By default, VSTest kills its host 100 ms after the last test, perhaps before a ProcessExit handler has run.
        _properties["VSTEST_TESTHOST_SHUTDOWN_TIMEOUT"] = "60000";
        var marked = Path.Combine(_folder, "Marked");

        var output = await Dotnet(marked, "test");
        var rows = File.ReadLines(Path.Combine(marked, "bin/Debug/net11.0/coyote-results.tsv")).Skip(1)
            .Select(line => line.Split('\t')).ToList();
        Assert.All(rows,
            row => Assert.Contains($".{row[0].Replace(' ', '_')}_", row[3], StringComparison.OrdinalIgnoreCase));
        var failed = rows.Count(row => row[0] == "failed");
        var totals = $"Failed: +{failed}, .* Skipped: +{(xunit3 ? 6 : 7)}, Total: +{rows.Count},";
        Assert.True(Regex.IsMatch(output, totals), output);
        Assert.True(xunit3 || File.Exists(Path.Combine(marked, "bin/Debug/net11.0/exited")), "ProcessExit has hung");

        var replayed = await Dotnet(marked, Regex.Match(output, "dotnet (test -e .*lost_update\")").Groups[1].Value);
        Assert.True(Regex.IsMatch(replayed, "Failed: +1, Passed: +0"), replayed);
        Assert.Matches("COYOTE1: .*AsParallel", await Dotnet(marked, "test --no-build --filter torn_down"));
    }

    [Theory, Trait("Tier", "Nightly"), InlineData(false), InlineData(true)]
    public async Task A_web_API_is_tested_without_a_list_of_assemblies(bool runtimeAsync)
    {
        await Install(runtimeAsync);

        var verdicts = await Dotnet(Path.Combine(_folder, "Web"), "test");
        Assert.True(Regex.IsMatch(verdicts, "Failed: +0, Passed: +5, Skipped: +0"), verdicts);
        Assert.Matches(@"Coyote: [1-9] explored, \d in every schedule", verdicts);
        Assert.DoesNotContain("can't be rewritten", verdicts, StringComparison.Ordinal);
    }

    private async Task RunCases(bool runtimeAsync)
    {
        await Install(runtimeAsync);
        var cases = Path.Combine(_folder, "Cases");

        var verdicts = await Dotnet(cases, "test");
        Assert.True(Regex.IsMatch(verdicts, @"Failed: +1, Passed: +\d\d+, Skipped: +0"), verdicts);
        Assert.Contains("Failed Cases.Replayed.No_deposit_is_lost", verdicts, StringComparison.Ordinal);
        Assert.DoesNotContain("in run 1.", verdicts, StringComparison.Ordinal);
        var compiled = await File.ReadAllBytesAsync(Path.Combine(cases, "obj/Debug/net11.0/Cases.dll"));
        Assert.Equal(runtimeAsync, compiled.IndexOf("AsyncHelpers"u8) >= 0);

        var stamp = Path.Combine(cases, "obj/Debug/net11.0/rewritten/rewritten.stamp");
        var rewritten = File.GetLastWriteTimeUtc(stamp);
        var replayed = await Dotnet(cases, Regex.Match(verdicts, "dotnet (test -e .*\")").Groups[1].Value);
        Assert.True(replayed.Contains("the balance is 2 in run 1.", StringComparison.Ordinal), replayed);
        Assert.Matches("Failed: +1, Passed: +0", replayed);
        Assert.True(File.Exists(stamp) && File.GetLastWriteTimeUtc(stamp) == rewritten, "it was rewritten again");
    }

    private async Task Install(bool runtimeAsync)
    {
        await Pack();
        CopyCases();
        if (runtimeAsync) _properties["Features"] = "runtime-async=on";
    }
}
