using System.Collections.Concurrent;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Release;

/// <summary>A released commit, built from Git's history. The build stays in <c>artifacts/releases</c> for later
/// runs.</summary>
internal sealed record ReleasedBuild(string Commit, string Folder, string Program)
{
    /// <summary>The release that wrote data format 1. It kept its commands in <c>src/Broker</c>.</summary>
    public const string FormatOne = "a8fe47f2a3283874933296d6a81549cce5bdfc15";

    /// <summary>The release that wrote data format 2, and the oldest that upgrades one process at a time.</summary>
    public const string FormatTwo = "a29dc141e3ce5623cd507a6e7629baed4257ed6b";

    /// <summary>The last release without <c>reconfig</c>.</summary>
    public const string WithFixedMembers = "6711c172543be54b2270500297fc23f1a09ec35f";

    /// <summary>The last release in which edited files don't change the members.</summary>
    public const string WithoutEditedFiles = "f2cfb7cb7a09307b2332df96820644f44ce120c6";

    /// <summary>The last release whose ensembles have no id, and elect in rounds.</summary>
    public const string WithoutEnsembleIds = "46a86ea7836f59f998cefbf8d644bd7601bf6eda";

    private static readonly ConcurrentDictionary<string, Lazy<Task<ReleasedBuild>>> Builds = [];

    public static string LastCommit => File.ReadAllText(Installed.InRepository("eng/released-commit")).Trim();

    public static Task<ReleasedBuild> Last => Of(LastCommit);

    public static Task<ReleasedBuild> Of(string commit) => Builds.GetOrAdd(commit, _ => new(async () =>
    {
        var folder = Installed.InRepository($"artifacts/releases/{commit}");
        // The guard compares the public types of the last release's libraries too. Aspire brings Testing.
        string[] projects = commit == FormatOne ? ["Broker"]
            : commit == LastCommit ? ["Reference", "Aspire", "Coyote"]
            : ["Reference"];
        if (!Directory.Exists(folder)) await Build(commit, projects, folder);
        return new(commit, folder, Path.Combine(folder, commit == FormatOne ? "Reference.Broker" : "Reference"));
    })).Value;

    /// <summary>Prepares a cluster whose processes run this release.</summary>
    public LocalCluster ClusterIn(TemporaryFolder folder, bool trace = false, NodeLayout? nodes = null)
    {
        var cluster = LocalCluster.OnFreePorts(folder.Path, new(trace, CheckInvariants: false) { Nodes = nodes });
        foreach (var process in cluster.Processes)
        {
            process.Program = Program;
            // The first release has no admin port, and refuses a key that it doesn't know.
            var lines = File.ReadAllLines(process.Configuration)
                .Where(line => Commit != FormatOne || !line.StartsWith("admin."));
            // Short logs, so that a test's few writes leave snapshots too.
            File.WriteAllLines(process.Configuration,
                process.ReadsZooCfg ? lines.Append("snapCount=100") : lines);
        }
        return cluster;
    }

    private static async Task Build(string commit, string[] projects, string folder)
    {
        using var source = new TemporaryFolder();
        var archive = await Installed.Run("git", "",
            "-C", Installed.InRepository(""), "archive", "-o", source.At("source.tar"), commit);
        Assert.True(archive.ExitCode == 0,
            $"The release guard needs the commit {commit}. In a shallow clone, run: git fetch --unshallow");
        await System.Formats.Tar.TarFile.ExtractToDirectoryAsync(source.At("source.tar"), source.Path, false);
        // An old commit may ask for an old SDK. Today's builds it too, with new warnings, and today's runtime runs it.
        File.Delete(source.At("global.json"));
        foreach (var project in projects)
            await Checkout.Run("dotnet", "build", source.At($"src/{project}"), "-c", "Release",
                "-o", folder + ".partial", "-p:BuildPage=false", "-p:NuGetAudit=false", "-p:RunAnalyzers=false",
                "-p:DebugType=none", "-p:GenerateDocumentationFile=false",
                "-p:RollForward=Major", "-p:TreatWarningsAsErrors=false");
        Directory.Move(folder + ".partial", folder);
    }
}
