using System.Diagnostics;
using Reference.Commands;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Models;

[Trait("Tier", "Full")]
public class ProveTests
{
    [SolverFact]
    public async Task The_proofs_hold_and_fail_by_the_name_of_a_lemma_without_a_guard()
    {
        var output = await Prove(0, "--guards", "EarnsVote", "ShowsOnlyCommitted", "HeedsReports");
        Assert.Contains("The compiled models are current.", output);
        Assert.All(ProvedModel.In(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository)),
            model => Assert.Contains($"{model.Name} is proved", output));
        Assert.Contains("without EarnsVote (ZAB-VOTE-4), OnGainVote fails at Zab.Events.dfy", output);
    }

    [SolverFact]
    public async Task A_mistyped_guard_gets_the_nearest_name() =>
        Assert.Contains("EarnsVote", await Prove(2, "--guards", "EarnVote"));

    private static async Task<string> Prove(int exitCode, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(ProveCommand).Assembly.Location, "prove", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var prove = Process.Start(start)!;
        var output = await Task.WhenAll(prove.StandardOutput.ReadToEndAsync(), prove.StandardError.ReadToEndAsync());
        await prove.WaitForExitAsync();
        Assert.True(prove.ExitCode == exitCode, string.Concat(output));
        return string.Concat(output);
    }

    private sealed class SolverFactAttribute : FactAttribute
    {
        public SolverFactAttribute() => Skip = File.Exists("/usr/bin/z3") ? null : "the package z3 isn't installed";
    }
}
