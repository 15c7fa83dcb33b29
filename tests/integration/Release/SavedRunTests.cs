using System.Text.RegularExpressions;
using Reference.Checking.Playing;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Wire.Traces;
using Reference.Worlds.Playground;

namespace Reference.Integration.Release;

/// <summary>What a release has recorded must open. A protocol may have changed since, and then the replay must say at
/// which step.</summary>
public sealed class SavedRunTests
{
    public static TheoryData<string> Releases =>
        [.. Recording.Releases.Except([Recording.NameOf(ReleasedBuild.FormatOne)])];

    [Theory, MemberData(nameof(Releases)), Trait("Tier", "Full")]
    public async Task The_traces_of_a_release_replay_or_name_the_step_that_differs(string release)
    {
        using var recording = await Recording.UnpackAsync(release);
        var traces = Directory.GetFiles(recording.At(Recording.Traces));
        Assert.Equal(2 * LocalCluster.Size, traces.Length);

        Assert.All(traces, file =>
        {
            using var trace = File.OpenRead(file);
            var report = Replay.Run(trace);
            Assert.NotEmpty(report.Cores);
            // A state that differs at once has a new layout, which belongs into TraceFormat.
            if (!report.Conforms) Assert.Matches(@", step (?!1,)\d+, ", report.Difference);
        });
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Replay_goes_on_with_the_replicas_of_a_broker_whose_controller_differs()
    {
        using var recording = await Recording.UnpackAsync("46a86ea7");
        var reports = Directory.GetFiles(recording.At(Recording.Traces))
            .Select(file => Replay.Run(new MemoryStream(File.ReadAllBytes(file))));

        var report = Assert.Single(reports, each => each.Difference?.StartsWith("controller") == true);

        Assert.Contains(report.Cores, core => core is ("replica", _, > 0));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Replay_names_the_state_machines_of_which_it_compares_only_the_types_of_effects()
    {
        using var recording = await Recording.UnpackAsync("46a86ea7");
        var trace = Directory.GetFiles(recording.At(Recording.Traces)).Order(StringComparer.Ordinal).Last();
        List<string> lines = [];

        TraceCheck.Run(trace, (line, _) => lines.Add(line));

        Assert.Contains(lines, line => line.EndsWith("types of effects were compared for: broadcast, service"));
    }

    [Theory, MemberData(nameof(Releases)), Trait("Tier", "Nightly")]
    public async Task The_saved_runs_of_a_release_replay_or_name_the_step_that_differs(string release)
    {
        using var recording = await Recording.UnpackAsync(release);
        var files = Directory.GetFiles(recording.At(Recording.Runs));
        Assert.Equal(release == Recording.NameOf(ReleasedBuild.FormatTwo) ? 10 : 9, files.Length);

        var replayed = await Installed.Run(ClusterProcess.OwnProgram, "", ["replay", .. files]);

        Assert.Equal("", replayed.StandardError);
        Assert.Contains(replayed.ExitCode, (int[])[ExitCodes.Failure, ExitCodes.NoLongerFails]);
        // A run of simulate has no steps, only a seed and its faults.
        Assert.All(files.Where(file => !file.Contains("simulate-")), file => Assert.Matches(
            $"{Regex.Escape(file)}: the run (still breaks|.* differs at step)", replayed.StandardOutput));
    }

    [Theory, MemberData(nameof(Releases)), Trait("Tier", "Nightly")]
    public async Task The_page_addresses_of_a_release_open(string release)
    {
        using var recording = await Recording.UnpackAsync(release);
        var addresses = File.ReadLines(recording.At(Recording.Addresses)).Select(Address.Parse).ToList();
        Assert.NotEmpty(addresses);
        Assert.All(addresses, address =>
        {
            var (last, differsAt) = address.Replay(Moment.First(new Scenario(address.World, address.Off).Stage()));
            Assert.True(differsAt is not null || last.Broken is not null, $"{address}");
        });
    }

    /// <summary>Each page of <c>spec/</c> has an address on the web page, and each rule an anchor.</summary>
    [Fact, Trait("Tier", "Full")]
    public async Task The_pages_and_rules_of_the_released_specification_still_exist()
    {
        var commit = ReleasedBuild.LastCommit;
        var pages = (await Checkout.Run("git", "ls-tree", "-r", "--name-only", commit, "spec")).Split('\n');
        Assert.DoesNotContain(pages, page => page.EndsWith(".md") && !File.Exists(Installed.InRepository(page)));
        Assert.Empty((await Rules(commit)).Except(await Rules()));

        static async Task<IEnumerable<string>> Rules(params string[] commit) =>
            (await Checkout.Run("git", ["grep", "-oE", @"^> \*\*[A-Z]+(-[A-Z]+)*-[0-9]+", .. commit, "--", "spec"]))
            .Split('\n').Select(line => line[Math.Max(0, line.IndexOf("spec/", StringComparison.Ordinal))..]);
    }
}
