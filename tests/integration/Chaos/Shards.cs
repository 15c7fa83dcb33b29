using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Chaos;

[Collection(OwnProcesses.Name)]
public sealed class ShardsTests
{
    [Theory, InlineData("walk zab --seed 3 --runs 450 --steps 60", 4), Trait("Tier", "Nightly")]
    public async Task Several_processes_and_a_merge_give_the_result_of_one_run(string command, int n)
    {
        using var folder = new TemporaryFolder();
        string[] shards = [.. Enumerable.Range(1, n).Select(shard => folder.At($"{shard}.json"))];
        var runs = await Task.WhenAll(shards.Select((file, i) => Run($"{command} --shard {i + 1}/{n}", "--json", file))
            .Append(Run(command, "--json", folder.At("whole"))));
        Assert.All(runs, run => Assert.True(run.ExitCode == 0, run.StandardOutput + run.StandardError));

        Assert.Equal(0, (await Run("merge", folder.Path, "--json", folder.At("merged"))).ExitCode);
        Assert.Equal(Result(folder.At("whole")), Result(folder.At("merged")));

        var refused = await Run("merge", shards[1..]);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains($"Shard 1/{n}", refused.StandardError);
    }

    [Fact, Trait("Tier", "Nightly")]
    public Task The_shards_of_a_simulation_give_the_result_of_one_run() =>
        Several_processes_and_a_merge_give_the_result_of_one_run("simulate --seed 3 --minutes 2", 2);

    [Fact, Trait("Tier", "Nightly")]
    public async Task The_shards_of_a_soak_add_up()
    {
        using var folder = new TemporaryFolder();
        const string Soak = "soak --seed 5 --minutes 0.01 --only zab --shard";
        var shards = await Task.WhenAll(Run($"{Soak} 1/2 --json", folder.At("1.json")),
            Run($"{Soak} 2/2 --json", folder.At("2.json")));

        var merged = await Run("merge", folder.Path);

        Assert.All(shards.Append(merged), ran => Assert.EndsWith("seed 5: no run failed\n", ran.StandardOutput));
        Assert.Equal(shards.Sum(RunsOf), RunsOf(merged));

        static int RunsOf(BufferedCommandResult ran) =>
            int.Parse(Regex.Match(ran.StandardOutput, @"(?m)^walk +([\d,]+)").Groups[1].Value.Replace(",", ""));
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("simulate --shard 1/4 --json unused", "--shard needs --seed")]
    [InlineData("walk zab --shard 1/4", "--shard needs --json")]
    [InlineData("walk zab --shard 5/4 --json unused", "--shard takes I/N")]
    public async Task A_shard_that_could_not_be_merged_does_not_start(string command, string why)
    {
        var refused = await Run(command);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains(why, refused.StandardError);
    }

    private static Task<BufferedCommandResult> Run(string command, params string[] more) =>
        Installed.Run(ClusterProcess.OwnProgram, "", [.. command.Split(' '), .. more]);

    private static string Result(string file)
    {
        var result = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
        result.Remove("seconds");
        return result.ToJsonString();
    }
}
