using System.Diagnostics;
using Reference.Commands;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Models;

[Trait("Tier", "Full")]
public class ProveTests
{
    public static TheoryData<string> Models =>
        [.. ProvedModel.In(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository)).Select(model => model.Name)];

    [SolverTheory, MemberData(nameof(Models))]
    public async Task Dafny_verifies_each_model_and_its_generated_code_is_up_to_date(string model)
    {
        var output = await Prove(0, model);
        Assert.Contains("The compiled models are current.", output);
        Assert.Contains($"{model} is proved", output);
    }

    [SolverTheory, InlineData("HeedReports", 2, "HeedsReports")]
    [InlineData("HeedsReports", 0, "without HeedsReports (CTRL-REBOOT-1), ControllerKeepsInv fails at Admission.")]
    public async Task Prove_names_the_lemma_that_fails_without_a_condition_and_rejects_a_typo(
        string guard, int code, string why) =>
        Assert.Contains(why, await Prove(code, "--guards", guard));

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

    private sealed class SolverTheoryAttribute : TheoryAttribute
    {
        public SolverTheoryAttribute() => Skip = File.Exists("/usr/bin/z3") ? null : "the package z3 isn't installed";
    }
}
