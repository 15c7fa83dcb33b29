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
    public async Task A_model_is_proved_and_its_compiled_form_is_current(string model)
    {
        var output = await Prove(0, model);
        Assert.Contains("The compiled models are current.", output);
        Assert.Contains($"{model} is proved", output);
    }

    [SolverTheory, InlineData("HeedReports", 2, "HeedsReports")]
    [InlineData("HeedsReports", 0, "without HeedsReports (CTRL-REBOOT-1), ControllerKeepsInv fails at Admission.")]
    public async Task A_removed_guard_names_its_lemma_and_a_mistyped_one_its_name(string guard, int code, string why) =>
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
