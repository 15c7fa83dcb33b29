using System.Reflection;
using System.Runtime.Loader;
using System.Text.RegularExpressions;
using CliWrap;
using Reference.Checking.Playing;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Wire.Traces;
using Reference.Worlds.Playground;

namespace Reference.Integration.Release;

/// <summary>What a release has recorded must open. A protocol may have changed since, and then the replay must say at
/// which step.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Full")]
public sealed class SavedRunTests
{
    [Theory, InlineData("last"), InlineData("second")]
    public async Task The_traces_of_a_release_replay_or_name_the_step_that_differs(string release)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = (await ReleasedBuild.Named(release)).ClusterIn(folder, trace: true);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, default);
        await ClusterContent.Write(cluster);
        await cluster.StopAsync();

        Assert.All(cluster.Processes, process =>
        {
            using var trace = File.OpenRead(Assert.Single(process.Traces));
            var report = Replay.Run(trace);
            Assert.NotEmpty(report.Cores);
            // A state that differs at once has a new layout, which belongs into TraceFormat.
            if (!report.Conforms) Assert.Matches(@", step (?!1,)\d+, ", report.Difference);
        });
    }

    [Theory, InlineData("last"), InlineData("second")]
    public async Task The_saved_runs_of_a_release_replay_or_name_the_step_that_differs(string name)
    {
        using var folder = new TemporaryFolder();
        var release = await ReleasedBuild.Named(name);
        List<string> searches = ["zoo A1 B3 C11 D1 D8 E1 E7 E13", "break ZAB-SYNC-9 --naive"];
        // Later releases take many minutes to shrink this run.
        if (name == "second") searches.Add("simulate --seed 1 --bug early-ack");
        foreach (var search in searches)
            await Cli.Wrap(release.Program).WithArguments(search).WithWorkingDirectory(folder.Path)
                .WithValidation(CommandResultValidation.None).ExecuteAsync();
        var files = Directory.GetFiles(folder.At("counterexamples"));
        Assert.Equal(name == "second" ? 10 : 9, files.Length);

        var replayed = await Installed.Run(ClusterProcess.OwnProgram, "", ["replay", .. files]);

        Assert.Equal("", replayed.StandardError);
        Assert.Contains(replayed.ExitCode, (int[])[ExitCodes.Failure, ExitCodes.NoLongerFails]);
        // A run of simulate has no steps, only a seed and its faults.
        Assert.All(files.Where(file => !file.Contains("simulate-")), file => Assert.Matches(
            $"{Regex.Escape(file)}: the run (still breaks|.* differs at step)", replayed.StandardOutput));
    }

    [Theory, InlineData("last"), InlineData("second")]
    public async Task The_page_addresses_of_a_release_open(string release)
    {
        var addresses = AddressesOf(await ReleasedBuild.Named(release)).Select(Address.Parse).ToList();
        Assert.NotEmpty(addresses);
        Assert.All(addresses, address =>
        {
            var (last, differsAt) = address.Replay(Moment.First(new Scenario(address.World, address.Off).Stage()));
            Assert.True(differsAt is not null || last.Broken is not null, $"{address}");
        });
    }

    /// <summary>Each page of <c>spec/</c> has an address on the web page, and each rule an anchor.</summary>
    [Fact]
    public async Task The_pages_and_rules_of_the_released_specification_still_exist()
    {
        var commit = (await ReleasedBuild.Last).Commit;
        var pages = (await Checkout.Run("git", "ls-tree", "-r", "--name-only", commit, "spec")).Split('\n');
        Assert.DoesNotContain(pages, page => page.EndsWith(".md") && !File.Exists(Installed.InRepository(page)));
        Assert.Empty((await Rules(commit)).Except(await Rules()));

        static async Task<IEnumerable<string>> Rules(params string[] commit) =>
            (await Checkout.Run("git", ["grep", "-oE", @"^> \*\*[A-Z]+(-[A-Z]+)*-[0-9]+", .. commit, "--", "spec"]))
            .Split('\n').Select(line => line[Math.Max(0, line.IndexOf("spec/", StringComparison.Ordinal))..]);
    }

    /// <summary>Lets the release's own code write the links that its page would share, with their checksums.</summary>
    private static List<string> AddressesOf(ReleasedBuild release)
    {
        var code = new AssemblyLoadContext("release");
        foreach (var name in "Kernel Zab Coordination Replication Checking Worlds".Split(' '))
            code.LoadFromAssemblyPath(Path.Combine(release.Folder, $"Reference.{name}.dll"));

        var runs = (IEnumerable<dynamic>)Old(typeof(SavedRuns)).GetProperty(nameof(SavedRuns.All))!.GetValue(null)!;
        return [.. runs.Select(string (run) =>
        {
            dynamic scenario = Activator.CreateInstance(Old(typeof(Scenario)), run.World, run.Off)!;
            var last = run.Replay(Call(typeof(Moment), nameof(Moment.First), [scenario.Stage()])).Item1;
            return Call(typeof(Address), nameof(Address.Of), [run.World, run.Off, last]).ToString();
        })];

        Type Old(Type type) => code.LoadFromAssemblyName(new(type.Assembly.GetName().Name!)).GetType(type.FullName!)!;

        dynamic Call(Type type, string method, object[] arguments) =>
            Old(type).GetMethods(BindingFlags.Public | BindingFlags.Static)
                .First(one => one.Name == method && one.GetParameters().Length == arguments.Length)
                .Invoke(null, arguments)!;
    }
}
