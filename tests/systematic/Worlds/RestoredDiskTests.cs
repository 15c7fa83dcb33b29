using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;

namespace Reference.Systematic.Worlds;

public class RestoredDiskTests
{
    [Theory, InlineData(2), InlineData(3), InlineData(5), Trait("Tier", "Nightly")]
    [Trait("Rule", "ZAB-VOTE-5"), Trait("Rule", "ZAB-VOTE-6")]
    public void Random_runs_in_which_one_voter_is_restored_break_no_invariant(int voters)
    {
        var setup = EnsembleWorlds.RestoredDisk() with
        {
            Servers = voters,
            Disks = [.. Enumerable.Repeat(EnsembleWorlds.Disk(1, 0), voters)],
            LosesOnlyWrittenDisks = false,
            Crashes = 1,
            Breaks = 1,
            Proposals = 3,
        };

        var runs = Entries.Ensemble("restored", setup).Unguarded(new(Rules.Correct, [])).Simulate(seed: 1, runs: 2000);

        Assert.True(runs.Found is null, $"{runs.Found}");
        Assert.NotEqual(0, runs.Reached["committed"]);
    }
}
