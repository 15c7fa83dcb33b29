using System.Diagnostics;

namespace Reference.Systematic.Coyote;

/// <summary>Runs the program's command <c>coyote</c> as a user does, in a folder of its own.</summary>
public sealed class CommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("coyote-command").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Trait("Tier", "Nightly")]
    public async Task Another_process_replays_a_saved_schedule()
    {
        var found = await Run(1, "coyote heartbeat --bug LeaderWithoutAQuorum --strategy delay");
        var replayed = await Run(1, "coyote heartbeat --replay counterexamples/coyote-heartbeat-C5.json");

        var story = found.Split('\n').Where(line => line.Contains(" s  ") || line.StartsWith("BROKEN  ZAB-INV-18"));
        Assert.Equal(story.Distinct(), replayed.Split('\n').Intersect(story));
        Assert.Contains("BROKEN  ZAB-INV-18", replayed);
        Assert.Contains("[ensemble]", replayed);
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Merged_shards_give_the_result_of_one_run()
    {
        const string Search = "coyote hosts-disk --iterations 50 --seed 3";
        var whole = await Run(0, $"{Search} --json whole.json");
        for (var shard = 0; shard < 2; shard++) await Run(0, $"{Search} --shard {shard}/2 --json shards/{shard}.json");

        Assert.Equal(whole, await Run(0, "merge shards --json merged.json"));
        Assert.Equal(File.ReadAllText($"{_folder}/whole.json"), File.ReadAllText($"{_folder}/merged.json"));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Every_schedule_of_a_small_form_gives_the_states_of_the_explorer_or_a_bug()
    {
        const string Search = "coyote heartbeat --strategy exhaustive";

        Assert.Contains("without Coyote: the same 897 states", await Run(0, Search));
        Assert.Contains("BROKEN", await Run(1, $"{Search} --bug E5"));
    }

    [Theory]
    [InlineData("coyote nowhere", "failover")]
    [InlineData("coyote --bug D10", "Name a scenario")]
    [InlineData("coyote failover --bug D99", "There is no bug 'D99'")]
    [InlineData("coyote failover --bug D13", "zoo D13")]
    [InlineData("coyote half-dead --strategy exhaustive", "heartbeat or power-loss")]
    [InlineData("coyote failover --strategy exhaustive --seed 2", "--seed")]
    [InlineData("coyote epoch --strategy exhaustive --bug unflushed-epoch", "has no hosts")]
    [InlineData("coyote failover --form three", "--form needs --strategy exhaustive")]
    [InlineData("coyote failover --shard 1/2", "--shard needs --json")]
    [InlineData("coyote --replay missing.json", "missing.json isn't a schedule")]
    [Trait("Tier", "Full")]
    public async Task Wrong_usage_gets_advice(string arguments, string advice) =>
        Assert.Contains(advice, await Run(2, arguments));

    private async Task<string> Run(int exitCode, string arguments)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Reference.dll");
        using var process = Process.Start(new ProcessStartInfo("dotnet", [program, .. arguments.Split(' ')])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = string.Concat(
            await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == exitCode, $"exit code {process.ExitCode}:\n{output}");
        return output;
    }
}
