using System.Reflection;
using System.Runtime.Loader;
using CliWrap;
using Reference.Checking.Playing;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Worlds.Playground;

namespace Reference.Integration.Release;

/// <summary>The files that a release has written, kept as <c>Recorded/COMMIT.tar.xz</c> so that tests needn't build
/// that release. To record one, run: <c>dotnet run -c Release --project tests/integration -- record COMMIT</c>.
/// </summary>
/// <remarks>An archive has a folder for each of <see cref="EndsOf"/>, with the data folders of a cluster and what
/// clients read from it. All but the oldest also have traces, saved runs and addresses of the web page.</remarks>
internal static class Recording
{
    public const string Command = "record";
    public const string Stopped = "stopped", Killed = "killed", Nodes = "nodes", Content = "content.txt";
    public const string Traces = "traces", Runs = "counterexamples", Addresses = "addresses.txt";

    private const string Extension = ".tar.xz";

    private static readonly string Folder = Installed.InRepository("tests/integration/Release/Recorded");

    /// <summary><see cref="Nodes"/> is a killed cluster with <c>process.roles</c>, which old releases lack.</summary>
    public static string[] EndsOf(string release) =>
        release is "a8fe47f2" or "a29dc141" or "6711c172" or "f2cfb7cb" ? [Stopped, Killed] : [Stopped, Killed, Nodes];

    public static NodeLayout? LayoutOf(string end) => end == Nodes ? NodeLayout.Combined : null;

    public static IEnumerable<string> Releases =>
        Directory.GetFiles(Folder, $"*{Extension}").Select(file => Path.GetFileName(file)[..^Extension.Length]).Order();

    public static string NameOf(string commit) => commit[..8];

    public static async Task<TemporaryFolder> UnpackAsync(string release)
    {
        var folder = new TemporaryFolder();
        await Checkout.Run("tar", "-xJf", Path.Combine(Folder, release + Extension), "-C", folder.Path);
        return folder;
    }

    public static async Task<int> MakeAsync(string commit)
    {
        var release = await ReleasedBuild.Of((await Checkout.Run("git", "rev-parse", commit)).Trim());
        using var files = new TemporaryFolder();
        foreach (var end in EndsOf(NameOf(release.Commit))) await RecordCluster(release, end, files);
        if (release.Commit != ReleasedBuild.FormatOne)
        {
            await RecordSearches(release, files);
            File.WriteAllLines(files.At(Addresses), AddressesOf(release));
        }
        var archive = Path.Combine(Directory.CreateDirectory(Folder).FullName, NameOf(release.Commit) + Extension);
        await Checkout.Run("tar", "-cJf", archive, "--sort=name", "--owner=0", "--group=0", "-C", files.Path, ".");
        Console.WriteLine(archive);
        return 0;
    }

    private static async Task RecordCluster(ReleasedBuild release, string end, TemporaryFolder files)
    {
        using var folder = new TemporaryFolder();
        var isTraced = end == Stopped && release.Commit != ReleasedBuild.FormatOne;
        await using var cluster = release.ClusterIn(folder, isTraced, LayoutOf(end));
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, default);
        await ClusterContent.Write(cluster);
        File.WriteAllLines(Place(end, Content), await ClusterContent.Read(cluster));

        if (end != Stopped) foreach (var process in cluster.Processes) process.Kill();
        else await cluster.StopAsync();
        Assert.All(await Task.WhenAll(cluster.Processes.Select(process => process.Ended)),
            exitCode => Assert.Equal(end == Stopped, exitCode == 0));

        foreach (var process in cluster.Processes)
        {
            Directory.Move(process.DataFolders[0], Place($"{end}/{process.Name}", "data"));
            if (isTraced) File.Move(Assert.Single(process.Traces), Place(Traces, process.Name));
        }

        string Place(string parent, string name) =>
            Path.Combine(Directory.CreateDirectory(files.At(parent)).FullName, name);
    }

    private static async Task RecordSearches(ReleasedBuild release, TemporaryFolder files)
    {
        List<string> searches = ["zoo A1 B3 C11 D1 D8 E1 E7 E13", "break ZAB-SYNC-9 --naive"];
        // Later releases take many minutes to shrink this run.
        if (release.Commit == ReleasedBuild.FormatTwo) searches.Add("simulate --seed 1 --bug early-ack");
        foreach (var search in searches)
            await Cli.Wrap(release.Program).WithArguments(search).WithWorkingDirectory(files.Path)
                .WithValidation(CommandResultValidation.None).ExecuteAsync();
    }

    /// <summary>Lets the release's own code write the links that its page would share, with their checksums.</summary>
    private static List<string> AddressesOf(ReleasedBuild release)
    {
        var code = new AssemblyLoadContext("release");
        foreach (var file in Directory.GetFiles(release.Folder, "Reference.*.dll")) code.LoadFromAssemblyPath(file);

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
