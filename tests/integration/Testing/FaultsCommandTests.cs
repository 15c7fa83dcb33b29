using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using CliWrap;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;

namespace Reference.Integration.Testing;

/// <summary>Runs the command <c>faults</c> as a user would.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class FaultsCommandTests : IDisposable
{
    private static readonly string Example = Installed.InRepository("examples/Faults/counter.py");

    private readonly string _folder = Directory.CreateTempSubdirectory("faults-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [InstalledFact(Installed.Kazoo)]
    public async Task The_manuals_example_has_a_finding_whose_printed_line_repeats_it()
    {
        var json = Path.Combine(_folder, "results.json");

        var (exitCode, output) = await RunAsync("faults", "--json", json, "--", Installed.Python, Example);

        Assert.Equal(1, exitCode);
        Assert.Contains("the test fails when the response to the first setData of znode /visits is lost", output);
        Assert.Contains("one visit was counted 2 times", output);
        Assert.Contains(File.ReadAllText(Example), File.ReadAllText(Installed.InRepository("docs/check/faults.md")));
        var finding = JsonNode.Parse(File.ReadAllText(json))!["findings"]!.AsArray()
            .Single(found => $"{found!["cases"]![0]![0]}" == "lost-response:setData:1:/visits");
        Assert.Equal(1, (await Installed.Run("/bin/sh", "", "-c", $"{finding!["repeat"]}")).ExitCode);
    }

    [InstalledTheory(Installed.Linux)]
    [InlineData("echo broken; exit 3", "fails without a fault (exit code 3)")]
    [InlineData("mkdir \"$0/ran\"", "is flaky")]
    [InlineData("true", "has sent no request")]
    public async Task A_test_that_shows_nothing_about_faults_has_exit_code_2(string script, string why)
    {
        var (exitCode, output) = await RunAsync("faults", "--", "/bin/sh", "-c", script, _folder);

        Assert.Equal(2, exitCode);
        Assert.Contains(why, output);
    }

    [InstalledTheory(Installed.Linux)]
    [InlineData("--case nonsense -- /bin/true", "isn't a case")]
    [InlineData("--case lost-request:Produce:1 --pairs -- /bin/true", "Leave those out")]
    [InlineData("--override log.dirs=x -- /bin/true", "Remove log.dirs")]
    [InlineData("-- /no/such/program", "can't start /no/such/program")]
    public async Task A_wrong_argument_is_named(string arguments, string why)
    {
        var (exitCode, output) = await RunAsync(["faults", .. arguments.Split(' ')]);

        Assert.Equal(2, exitCode);
        Assert.Contains(why, output);
    }

    [InstalledFact(Installed.Linux)]
    public async Task SIGTERM_ends_the_test_and_even_its_orphans()
    {
        var file = Path.Combine(_folder, "pid");
        var script = $"(setsid sleep 600 & echo $! > {file}.new; mv {file}.new {file}); sleep 600";
        using var patience = new CancellationTokenSource(Users.Patience);
        using var command = Process.Start(
            ProgramFile.StartInfo(ClusterProcess.DefaultProgram, "faults", "--", "/bin/sh", "-c", script))!;
        while (!File.Exists(file)) await Task.Delay(10, patience.Token);
        var orphan = $"/proc/{File.ReadAllText(file).Trim()}/cmdline";

        command.Signal(PosixSignal.SIGTERM);
        await command.WaitForExitAsync(patience.Token);

        Assert.Equal(130, command.ExitCode);
        Assert.Equal("", (await Installed.Run("/bin/cat", "", orphan)).StandardOutput);
    }

    internal static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        var start = ProgramFile.StartInfo(ClusterProcess.DefaultProgram, arguments);
        var ran = await Cli.Wrap(start.FileName).WithArguments(start.ArgumentList)
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        return (ran.ExitCode, ran.StandardOutput + ran.StandardError);
    }
}
