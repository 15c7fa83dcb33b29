using System.Diagnostics;
using Reference.Commands;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Models;

[Trait("Tier", "Full")]
public class ProveTests
{
    [SolverFact]
    public async Task Each_model_is_proved_and_current_and_a_removed_guard_names_its_lemma()
    {
        var models = ProvedModel.In(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository)).ConvertAll(m => m.Name);

        // Before a guard is removed, its model is proved.
        var output = await Prove(0, [.. models.Except(["Admission"])]) + await Prove(0, "--guards", "HeedsReports");

        Assert.Contains("The compiled models are current.", output);
        Assert.All(models, model => Assert.Contains($"{model} is proved", output));
        Assert.Contains("without HeedsReports (CTRL-REBOOT-1), ControllerKeepsInv fails at Admission.", output);
    }

    [SolverFact]
    public async Task A_mistyped_guard_gets_the_right_name() =>
        Assert.Contains("HeedsReports", await Prove(2, "--guards", "HeedReports"));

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
