using System.Text.Json.Nodes;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Operating;

[Collection(NativeBuild.Name)]
public sealed class NativeExecutable(NativeBuild build) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [InstalledFact(Installed.Gcc), Trait("Tier", "Nightly")]
    public async Task The_demo_loses_nothing_and_its_traces_replay_in_the_other_build()
    {
        Operator.AssertSuccess(await Run("demo", "--dir", _folder.Path));
        Operator.AssertSuccess(await Installed.Run(ClusterProcess.OwnProgram, "", "replay",
            _folder.At("broker-1/trace.1"), _folder.At("ensemble-1/trace.1")));
    }

    [InstalledFact(Installed.Gcc, Installed.Kcat, Installed.ZkCli), Trait("Tier", "Nightly")]
    public async Task A_native_cluster_serves_kcat_zkCli_and_metrics_without_dotnet_or_OpenSSL()
    {
        var layout = LocalCluster.OnFreePorts(_folder.Path);
        await using var cluster = new BackgroundProcess(await build.FileAsync(), "cluster", "--dir", _folder.Path,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}");
        await cluster.UntilItPrints("^bootstrap: ");

        var page = await cluster.UntilItPrints("(?<=live view: )[^#]+");
        Assert.Contains("Kafka replicate", await Operator.Http.GetStringAsync(page));
        Assert.Contains("broker 3", await Operator.Http.GetStringAsync(page + "live/state"));

        string[] topic = ["-b", layout.Bootstrap, "-t", "numbers"];
        Operator.AssertSuccess(
            await Installed.Run(Installed.Kcat, Operator.Lines(1000), [.. topic, "-P", "-z", "zstd"]));
        var read = await Installed.Run(Installed.Kcat, "", [.. topic, "-C", "-e", "-q"]);
        Assert.Equal(Operator.Lines(1000), Operator.AssertSuccess(read));
        var listed = await Installed.Run(Installed.ZkCli, "addauth digest a:b\nls /brokers/ids\nquit\n",
            ZkCli.WaitForConnection, "-server", layout.EnsembleAddresses);
        Assert.Contains("[1, 2, 3]", listed.StandardOutput);
        foreach (var process in layout.Processes)
        {
            Assert.Contains("process_open_fds", await process.Page("/metrics"));
            Assert.Equal(process.Id, (int)JsonNode.Parse(await process.Page("/state"))!["id"]!);
            var pid = File.ReadAllText(Path.Combine(process.Folder, "pid")).Trim();
            Assert.DoesNotMatch("libcoreclr|libssl", File.ReadAllText($"/proc/{pid}/maps"));
        }
    }

    [InstalledFact(Installed.Gcc, Installed.Kcat), Trait("Tier", "Nightly")]
    public async Task A_native_cluster_is_secured_by_the_OpenSSL_of_the_system() =>
        Assert.Contains("libssl", await Tls.SecuredLocalCluster.ServesAsync(await build.FileAsync(), _folder.Path));

    [InstalledFact(Installed.Gcc, Installed.Cmake, Installed.StaticOpenSsl, Installed.Kcat)]
    [Trait("Tier", "Nightly")]
    public async Task A_static_cluster_is_secured_without_any_shared_library()
    {
        var program = await build.StaticFileAsync();
        var mapped = await Tls.SecuredLocalCluster.ServesAsync(program, _folder.At("cluster"));
        Assert.Contains(program, mapped);
        Assert.DoesNotMatch(@"\.so\b", mapped);
    }

    [InstalledFact(Installed.Gcc), Trait("Tier", "Nightly")]
    public async Task The_explorer_reaches_a_fixpoint()
    {
        Operator.AssertSuccess(await Run("explore", "oracle-1", "--json", _folder.At("result.json")));
        Assert.True((bool)JsonNode.Parse(File.ReadAllText(_folder.At("result.json")))!["fixpoint"]!);
    }

    [InstalledFact(Installed.Gcc), Trait("Tier", "Nightly")]
    public async Task Known_bugs_are_found_saved_and_replayed()
    {
        Operator.AssertSuccess(await Run("zoo", "A1", "D1", "E1", "--folder", _folder.Path));
        Assert.Contains("the run still breaks", (await Run("replay", _folder.At("A1.json"))).StandardOutput);
    }

    [InstalledFact(Installed.Gcc), Trait("Tier", "Nightly")]
    public async Task A_command_that_needs_a_compiler_says_how_to_run_it() =>
        Assert.Contains("dotnet run", (await Run("break", "ZAB-SYNC-9", "--naive")).StandardError);

    [InstalledFact(Installed.Gcc), Trait("Tier", "Nightly")]
    public async Task A_saved_run_that_needs_a_compiler_says_how_to_replay_it()
    {
        File.WriteAllText(_folder.At("saved.json"), """{ "command": "storage", "seed": 1 }""");

        var replayed = await Run("replay", _folder.At("saved.json"), _folder.At("next"));

        Assert.Equal(2, replayed.ExitCode);
        Assert.Contains("next: can't be replayed", replayed.StandardError);
        Assert.Contains("dotnet run -c Release --project src/Reference -- replay", replayed.StandardError);
    }

    public void Dispose() => _folder.Dispose();

    private async Task<BufferedCommandResult> Run(params string[] arguments) =>
        await Installed.Run(await build.FileAsync(), "", arguments);
}
