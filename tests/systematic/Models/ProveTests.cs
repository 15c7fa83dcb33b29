using System.Diagnostics;
using Reference.Commands;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Models;

public class ProveTests
{
    /// <summary>The solver that has verified the proofs of <c>eng/proved-commit</c>.</summary>
    private const string ProvedWith = "Z3 version 4.8.12 ";

    public static TheoryData<string> Models =>
        [.. ProvedModel.In(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository)).Select(model => model.Name)];

    [SolverTheory, MemberData(nameof(Models)), Trait("Tier", "Nightly")]
    public Task Dafny_verifies_each_model_with_a_fresh_seed(string model) => AssertProved(model, Random.Shared.Next());

    [SolverTheory, MemberData(nameof(Models)), Trait("Tier", "Full")]
    public async Task A_model_is_proved_unless_its_files_and_tools_equal_those_of_the_proved_commit(string model)
    {
        var source = $"{ProvedModel.InRepository}/{model}.*";
        Assert.Contains($"/{model}.dfy", await Run(0, "git", "ls-files", "--cached", "--others", "--", source));

        var changed = await ChangedSinceProof(
        [
            .. ModelsUnder(model).Select(used => $"{ProvedModel.InRepository}/{used}.*"),
            $"{CompiledModels.InRepository}/{model}.g.cs", "src/Models/Commands", ":!*/ProveCommand.cs",
        ]);

        if (changed != "" || !(await Run(0, "z3", "--version")).StartsWith(ProvedWith))
            await AssertProved(model, seed: 0);
    }

    [Fact]
    public void A_change_to_the_proof_of_a_partition_or_of_compaction_makes_the_proof_of_transactions_run_again() =>
        Assert.Equal(["Compaction", "Partition", "Transactions"], ModelsUnder("Transactions").Order());

    [SolverTheory, Trait("Tier", "Nightly")]
    [InlineData("HeedReports", 2, "HeedsReports")]
    [InlineData("HeedsReports", 0, "without HeedsReports (CTRL-REBOOT-1), ControllerKeepsInv fails at Admission.")]
    public async Task Prove_names_the_lemma_that_fails_without_a_condition_and_rejects_a_typo(
        string guard, int code, string why) =>
        Assert.Contains(why, await Prove(code, "--guards", guard));

    private static async Task AssertProved(string model, int seed)
    {
        var output = await Prove(0, model, "--seed", $"{seed}");
        Assert.Contains("The compiled models are current.", output);
        Assert.Contains($"{model} is proved", output);
    }

    /// <summary>Returns a model, and those whose files its proof includes.</summary>
    private static IEnumerable<string> ModelsUnder(string model) => Directory
        .GetFiles(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository), $"{model}.*").SelectMany(File.ReadLines)
        .Where(line => line.TrimStart().StartsWith("include ")).Select(line => line.Split('"', '.')[1])
        .Where(used => used != model).SelectMany(ModelsUnder).Prepend(model).Distinct();

    /// <summary>Lists the files that differ from the proved commit's, also those that Git doesn't know yet, and the
    /// list of tools if Dafny's line differs.</summary>
    private static async Task<string> ChangedSinceProof(params string[] paths)
    {
        var proved = File.ReadAllText(Path.Combine(RuleIndex.Root(), "eng/proved-commit")).Trim();
        return await Run(0, "git", ["diff", "--name-only", proved, "--", .. paths])
            + await Run(0, "git", "diff", "--name-only", "-Gdafny", proved, "--", ".config/dotnet-tools.json")
            + await Run(0, "git", ["ls-files", "--others", "--", .. paths]);
    }

    private static Task<string> Prove(int exitCode, params string[] arguments) =>
        Run(exitCode, "dotnet", [typeof(ProveCommand).Assembly.Location, "prove", .. arguments]);

    private static async Task<string> Run(int exitCode, string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = RuleIndex.Root(),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output =
            await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == exitCode, $"{program} {string.Join(' ', arguments)}\n{string.Concat(output)}");
        return string.Concat(output);
    }

    private sealed class SolverTheoryAttribute : TheoryAttribute
    {
        public SolverTheoryAttribute() => Skip = File.Exists("/usr/bin/z3") ? null : "the package z3 isn't installed";
    }
}
