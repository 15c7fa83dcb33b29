using System.Diagnostics;
using Reference.Commands;
using Reference.Wire.Traces;

namespace Reference.Integration.Chaos;

[Collection(OwnProcesses.Name)]
public sealed class ChaosCommandTests
{
    [Fact, Trait("Tier", "Nightly")]
    public async Task Nothing_acknowledged_is_lost_while_processes_are_killed_and_paused()
    {
        var (exitCode, output) = await RunAsync("--minutes", "0.5", "--seed", "4");
        Assert.True(exitCode == 0, output);
        Assert.Contains(" kill -9 ", output, StringComparison.Ordinal);
        Assert.Contains(" SIGSTOP ", output, StringComparison.Ordinal);
        Assert.Matches("acknowledged ([0-9]{3,}), read back \\1, lost 0, .* ended by themselves 0", output);
        Assert.All(TracedCores.All, core => Assert.Matches($"events by state machine:.* {core.Kind} [1-9]", output));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_secured_cluster_loses_nothing_while_its_certificates_are_replaced()
    {
        var (exitCode, output) = await RunAsync("--minutes", "0.15", "--seed", "4", "--secure");
        Assert.True(exitCode == 0, output);
        Assert.Contains("all servers show their new certificates", output, StringComparison.Ordinal);
        Assert.Matches("acknowledged ([0-9]{3,}), read back \\1, lost 0, .* ended by themselves 0", output);
    }

    [Theory, InlineData("--network"), InlineData("--reconfig"), InlineData("--znodes=1"), Trait("Tier", "Nightly")]
    public async Task Options_that_need_ZooKeeper_clients_are_refused_for_nodes(string option)
    {
        var (exitCode, output) = await RunAsync("--nodes", "apart", option);
        Assert.Equal(2, exitCode);
        Assert.Contains("don't go with --nodes", output, StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task The_command_reports_a_deliberate_loss_and_a_damaged_trace_and_keeps_all_files()
    {
        var folder = Directory.CreateTempSubdirectory("chaos-").FullName;
        try
        {
            var run = RunAsync("--minutes", "0.1", "--seed", "1", "--lose", "--dir", folder);
            await AddDamagedTrace(Path.Combine(folder, "ensemble-1", "trace.1"), run);
            var (exitCode, output) = await run;
            Assert.True(exitCode == 1, output);
            Assert.Matches("plain-0 at offset [0-9]+: record [0-9]+ of producer [23] was acknowledged, and is lost",
                output);
            Assert.Contains("trace.1.damaged: the file is damaged", output, StringComparison.Ordinal);
            Assert.Contains("the replay FAILED for 1 of", output, StringComparison.Ordinal);
            Assert.Contains("the run has failed, because the replay", output, StringComparison.Ordinal);
            Assert.Contains($"Everything is kept in {folder}", output, StringComparison.Ordinal);
            Assert.True(File.Exists(Path.Combine(folder, "broker-1", "server.log")));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>The exit code also depends on the length of pauses, which a test must not judge.</summary>
    [Fact, Trait("Tier", "Nightly")]
    public async Task Network_faults_lose_no_record_and_leave_no_network_device_behind()
    {
        var devices = Directory.GetFileSystemEntries("/sys/class/net");
        var (_, output) = await RunAsync("--network", "--minutes", "0.1", "--seed", "1");
        Assert.Contains("all replicas are in sync", output, StringComparison.Ordinal);
        Assert.Contains("longest single pause of znodes", output, StringComparison.Ordinal);
        Assert.Matches("acknowledged ([0-9]{3,}), read back \\1, lost 0, .* ended by themselves 0", output);
        Assert.Equal(devices, Directory.GetFileSystemEntries("/sys/class/net"));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task The_network_option_names_the_program_that_it_needs_if_that_is_missing()
    {
        var (exitCode, output) = await RunAsync(["--network"], path: "");
        Assert.Equal(2, exitCode);
        Assert.Contains("need the program unshare: install the packages", output, StringComparison.Ordinal);
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("--minutes", "x", "--minutes x: must be a number from 0.1 to 1440.")]
    [InlineData("--seed", "-1", "--seed -1: must be a number from 0 to 2147483647.")]
    [InlineData("--acks", "2", "Argument '2' not recognized. Must be one of: 'all' '1'")]
    public async Task An_invalid_option_is_rejected_with_one_line(string option, string value, string why)
    {
        var (exitCode, output) = await RunAsync(option, value);
        Assert.Equal(2, exitCode);
        Assert.Equal($"{why} See chaos --help.\n", output);
    }

    /// <summary>Waits until a server has started writing its trace file, and then saves a copy with one bit
    /// flipped.</summary>
    private static async Task AddDamagedTrace(string trace, Task run)
    {
        const int CopiedBytes = 20_000, DamagedByte = 100;
        while (new FileInfo(trace) is not { Exists: true, Length: >= CopiedBytes })
            if (await Task.WhenAny(run, Task.Delay(50)) == run) return;

        var bytes = new byte[CopiedBytes];
        await using var file = new FileStream(trace, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        await file.ReadExactlyAsync(bytes);
        bytes[DamagedByte] ^= 1;
        await File.WriteAllBytesAsync($"{trace}.damaged", bytes);
    }

    internal static Task<(int ExitCode, string Output)> RunAsync(params string[] options) =>
        RunAsync(options, Environment.GetEnvironmentVariable("PATH"));

    private static async Task<(int ExitCode, string Output)> RunAsync(string[] options, string? path)
    {
        using var process = Process.Start(new ProcessStartInfo(ClusterProcess.DefaultProgram, ["chaos", .. options])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PATH"] = path },
        })!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, await output + await errors);
    }
}
