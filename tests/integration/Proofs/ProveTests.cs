using CliWrap;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;

namespace Reference.Integration.Proofs;

[Trait("Tier", "Full")]
public class ProveTests
{
    [InstalledFact(Installed.Z3)]
    public async Task The_proofs_hold_and_fail_by_the_name_of_a_lemma_without_a_guard()
    {
        var output = await Prove(0, "--guards", "EarnsVote", "ShowsOnlyCommitted");
        Assert.Contains("The compiled models are current.", output);
        Assert.All(ProvedModel.In(Installed.InRepository(ProvedModel.InRepository)),
            model => Assert.Contains($"{model.Name} is proved", output));
        Assert.Contains("without EarnsVote (ZAB-VOTE-4), OnGainVote fails at Zab.Events.dfy", output);
    }

    [InstalledFact(Installed.Z3)]
    public async Task A_mistyped_guard_gets_the_nearest_name() =>
        Assert.Contains("EarnsVote", await Prove(2, "--guards", "EarnVote"));

    private static async Task<string> Prove(int exitCode, params string[] arguments)
    {
        // The servers of other tests go first, so this can take longer than Installed.Run allows.
        var ran = await Cli.Wrap("nice")
            .WithArguments(["dotnet", typeof(ProveCommand).Assembly.Location, "prove", .. arguments])
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync();
        Assert.True(ran.ExitCode == exitCode, ran.StandardOutput + ran.StandardError);
        return ran.StandardOutput + ran.StandardError;
    }
}
