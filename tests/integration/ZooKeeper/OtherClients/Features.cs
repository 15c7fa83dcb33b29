using CliWrap;
using CliWrap.Buffered;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.ZooKeeper.OtherClients;

/// <summary>Runs kazoo and zkCli.</summary>
internal static class Tools
{
    public const string Kazoo = "/usr/lib/python3/dist-packages/kazoo/client.py";
    public const string ZkCli = "/usr/share/zookeeper/bin/zkCli.sh";

    /// <summary>Runs a task of <c>kazoo_features.py</c>, and returns the lines that it prints.</summary>
    public static async Task<string[]> KazooAsync(string task, object servers, params string[] arguments)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "ZooKeeper", "OtherClients", "kazoo_features.py");
        var result = await RunAsync(
            Cli.Wrap("/usr/bin/python3").WithArguments([script, task, $"{servers}", .. arguments]));
        Assert.True(result.ExitCode == 0, result.StandardError);
        return result.StandardOutput.TrimEnd().Split('\n');
    }

    /// <summary>Returns the lines that zkCli prints, first those of its standard output.</summary>
    public static async Task<string[]> ZkCliAsync(object servers, params string[] commands)
    {
        var result = await RunAsync(Cli.Wrap(ZkCli).WithArguments(["-waitforconnection", "-server", $"{servers}"])
            .WithStandardInputPipe(PipeSource.FromString(string.Join('\n', [.. commands, "quit\n"]))));
        return (result.StandardOutput + result.StandardError).Split('\n', StringSplitOptions.TrimEntries);
    }

    private static async Task<BufferedCommandResult> RunAsync(Command command)
    {
        using var limit = new CancellationTokenSource(Targets.LimitMs);
        return await command.WithValidation(CommandResultValidation.None).ExecuteBufferedAsync(limit.Token);
    }
}

/// <summary>Tests that times to live and quotas work alike on Apache ZooKeeper and on our ensemble.</summary>
[Collection(Targets.Collection)]
public sealed class FeatureTests(Targets targets)
{
    [Needs(Tools.Kazoo, "kazoo"), Apache, Own, Trait("Rule", "COORD-TTL-1"), Trait("Rule", "COORD-TTL-2")]
    [Trait("Tier", "Full")]
    public async Task A_znode_with_a_time_to_live_expires(string target) => Assert.Equal(
        [
            "/long-0000000000 0 ok", "['BadArgumentsError', 'BadArgumentsError', 'BadArgumentsError']",
            "True ['long-0000000000']",
        ],
        await Tools.KazooAsync("ttl", (await targets.GetAsync(target)).Connect, targets.NewRoot()));

    [Needs(Tools.ZkCli, "zkCli.sh"), Apache, Own, Trait("Rule", "COORD-QUOTA-1"), Trait("Rule", "COORD-QUOTA-2")]
    [Trait("Tier", "Full")]
    public async Task ZkCli_sets_lists_and_deletes_a_quota(string target)
    {
        var root = targets.NewRoot();
        string[] commands =
        [
            "create R 12", "create -t 3600000 R/a 345", "setquota -n 1 R", "create R/b", "setquota -N 3 R",
            "create R/c", "setquota -B 6 R", "set R/b 6", "set R/b 67", "listquota R", "delete R/a", "delquota -N R",
            "listquota R", "delquota R", "create R/d 1234567", "listquota R",
        ];

        var lines = await Tools.ZkCliAsync(
            (await targets.GetAsync(target)).Connect, [.. commands.Select(command => command.Replace("R", root))]);

        Assert.Equal(
            [
                "Output quota for R count=1,bytes=-1=;byteHardLimit=6;countHardLimit=3",
                "Output stat for R count=3,bytes=6",
                "Output quota for R count=1,bytes=-1=;byteHardLimit=6;countHardLimit=-1",
                "Output stat for R count=2,bytes=3",
                "Created R", "Created R/a", "Created R/b", "Quota has exceeded : R/c", "Quota has exceeded : R/b",
                "Created R/d", "quota for R does not exist.",
            ],
            lines.Where(line => line.Contains(root) && !line.StartsWith("absolute")).Select(l => l.Replace(root, "R")));
    }
}
