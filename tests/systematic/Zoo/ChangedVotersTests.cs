using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Zoo;

/// <summary>Tests that the zoo finds the bugs in the quorum rule when <c>reconfigEnabled</c> is on.</summary>
public class ChangedVotersTests
{
    /// <summary>Both bugs are harmless with a single voter. So they can only show in the voters that a reconfig has
    /// chosen.</summary>
    [Theory, Trait("Rule", "ZAB-QUORUM-1"), InlineData("A1", 2, 2), InlineData("A2", 3, 3), Trait("Tier", "Full")]
    public void Model_checking_finds_a_miscounted_quorum_after_a_reconfig_has_added_a_voter(
        string id, int servers, int rounds)
    {
        var setup = EnsembleWorlds.Oracle(servers: servers, rounds: rounds, crashes: 0, breaks: 0, proposals: 1)
            .Changing(founders: 1, [[1, 2]]);
        var bug = ZooBugs.All.Single(known => known.Id == id) with
        {
            Simulation = Entries.Ensemble("reconfig-1-to-2", setup),
            Engine = ZooBug.ByExplorer,
            Invariants = ["ZAB-INV-13"],
        };

        var found = bug.Search(1, Effort.Default with { Workers = 1 }).Found;

        Assert.Equal("ZAB-INV-13", found?.Broken.Invariant);
        Assert.Null(bug.Simulation.Unguarded(new(Rules.Correct, [])).Replay(found!.Moves).Broken);
    }
}
