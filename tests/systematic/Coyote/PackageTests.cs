using System.Diagnostics;
using System.Text.RegularExpressions;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Coyote;

/// <summary>Uses the package Reference.Coyote as a stranger does, on a copy of <c>tests/coyote</c> outside the
/// checkout.</summary>
public sealed class PackageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("coyote-package").FullName;
    private readonly Dictionary<string, string> _properties = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Trait("Tier", "Full")]
    public async Task A_new_test_project_gets_the_right_verdicts_and_replays_a_failure()
    {
        await Pack();
        CopyCases();
        var cases = Path.Combine(_folder, "Cases");

        var verdicts = await Dotnet(cases, "test");
        Assert.True(Regex.IsMatch(verdicts, @"Failed: +1, Passed: +\d\d+, Skipped: +0"), verdicts);
        Assert.Contains("Failed Cases.Replayed.No_deposit_is_lost", verdicts, StringComparison.Ordinal);
        Assert.DoesNotContain("in run 1.", verdicts, StringComparison.Ordinal);

        var stamp = Path.Combine(cases, "obj/Debug/net10.0/rewritten/rewritten.stamp");
        var rewritten = File.GetLastWriteTimeUtc(stamp);
        var replayed = await Dotnet(cases, Regex.Match(verdicts, "dotnet (test -e .*\")").Groups[1].Value);
        Assert.True(replayed.Contains("the balance is 2 in run 1.", StringComparison.Ordinal), replayed);
        Assert.Matches("Failed: +1, Passed: +0", replayed);
        Assert.True(File.Exists(stamp) && File.GetLastWriteTimeUtc(stamp) == rewritten, "it was rewritten again");
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Libraries_are_rewritten_once_and_their_failures_replay()
    {
        await Pack();
        CopyCases();
        var libraries = Path.Combine(_folder, "Libraries");

        var verdicts = await Dotnet(libraries, "test");
        Assert.True(Regex.IsMatch(verdicts, @"Failed: +1, Passed: +\d\d+, Skipped: +0"), verdicts);

        var cached = Path.Combine(libraries, "obj/Debug/net10.0/rewritten-packages/Polly.Core.dll");
        var rewritten = File.GetLastWriteTimeUtc(cached);
        await File.WriteAllTextAsync(Path.Combine(libraries, "Added.cs"), "internal sealed class Added;");
        var replayed = await Dotnet(libraries, Regex.Match(verdicts, "dotnet (test -e .*\")").Groups[1].Value);
        Assert.True(replayed.Contains("a call is lost", StringComparison.Ordinal), replayed);
        Assert.True(File.Exists(cached) && File.GetLastWriteTimeUtc(cached) == rewritten, "it was rewritten again");
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_skipped_project_works_and_is_named_where_it_is_in_the_way()
    {
        await Pack();
        CopyCases();

        var verdicts = await Dotnet(Path.Combine(_folder, "Skipping"), "test");
        Assert.True(Regex.IsMatch(verdicts, "Failed: +0, Passed: +2, Skipped: +0"), verdicts);
    }

    [Theory, Trait("Tier", "Nightly"), InlineData(false), InlineData(true)]
    public async Task UnderCoyote_gives_the_right_verdicts_with_each_test_framework(bool xunit3)
    {
        await Pack();
        CopyCases();
        _properties["Xunit3"] = $"{xunit3}";
        var marked = Path.Combine(_folder, "Marked");

        var output = await Dotnet(marked, "test");
        var rows = File.ReadLines(Path.Combine(marked, "bin/Debug/net10.0/coyote-results.tsv")).Skip(1)
            .Select(line => line.Split('\t')).ToList();
        Assert.All(rows,
            row => Assert.Contains($".{row[0].Replace(' ', '_')}_", row[3], StringComparison.OrdinalIgnoreCase));
        var failed = rows.Count(row => row[0] == "failed");
        var totals = $"Failed: +{failed}, .* Skipped: +{(xunit3 ? 6 : 7)}, Total: +{rows.Count},";
        Assert.True(Regex.IsMatch(output, totals), output);
        Assert.True(xunit3 || File.Exists(Path.Combine(marked, "bin/Debug/net10.0/exited")), "ProcessExit has hung");

        var replayed = await Dotnet(marked, Regex.Match(output, "dotnet (test -e .*lost_update\")").Groups[1].Value);
        Assert.Matches("Failed: +1, Passed: +0", replayed);
        Assert.Matches("COYOTE1: .*AsParallel", await Dotnet(marked, "test --no-build --filter torn_down"));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_web_API_is_tested_without_a_list_of_assemblies()
    {
        await Pack();
        CopyCases();

        var verdicts = await Dotnet(Path.Combine(_folder, "Web"), "test");
        Assert.True(Regex.IsMatch(verdicts, "Failed: +0, Passed: +5, Skipped: +0"), verdicts);
    }

    private async Task Pack()
    {
        var feed = Path.Combine(_folder, "feed");
        var packed = await Dotnet(RuleIndex.Root(),
            $"pack src/Coyote -o \"{feed}\" --artifacts-path \"{Path.Combine(_folder, "artifacts")}\"");
        Assert.True(Directory.Exists(feed), packed);
        var package = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(feed, "*.nupkg")));
        _properties["PackedVersion"] = package["Reference.Coyote.".Length..];
        _properties["RestoreAdditionalProjectSources"] = feed;

        // The machine's cache would keep this build of the package, and give it to the next test.
        _properties["RestorePackagesPath"] = Path.Combine(_folder, "packages");
        _properties["RestoreAdditionalProjectFallbackFolders"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget/packages");
    }

    private void CopyCases()
    {
        foreach (var project in Directory.GetDirectories(Path.Combine(RuleIndex.Root(), "tests/coyote")))
        {
            var copy = Directory.CreateDirectory(Path.Combine(_folder, Path.GetFileName(project))).FullName;
            foreach (var file in Directory.GetFiles(project))
                File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }
    }

    private async Task<string> Dotnet(string folder, string arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // A build node that outlives its build would keep the output open.
            Environment = { ["MSBUILDDISABLENODEREUSE"] = "1", ["DOTNET_CLI_UI_LANGUAGE"] = "en" },
        };
        foreach (var (name, value) in _properties) start.Environment[name] = value;
        using var dotnet = Process.Start(start)!;
        var output = await Task.WhenAll(dotnet.StandardOutput.ReadToEndAsync(), dotnet.StandardError.ReadToEndAsync());
        await dotnet.WaitForExitAsync();
        return string.Concat(output);
    }
}
