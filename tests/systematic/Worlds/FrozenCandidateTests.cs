using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

public class FrozenCandidateTests
{
    [Fact, Trait("Rule", "ZAB-LIVE-2"), Trait("Rule", "ZAB-ELECT-7")]
    public void Every_election_ends_although_the_best_candidate_freezes()
    {
        var explored = ElectionCheck.Frozen.Explore(Rules.Correct, seed: 0, new());

        Assert.True(explored is { Fixpoint: true, Violation: null }, $"{explored}");
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_that_never_gives_up_on_its_candidate_causes_a_livelock()
    {
        var explored = ElectionCheck.Frozen.Explore(Rules.Correct.With(typeof(WaitsForFrozenCandidate)), 0, new());

        Assert.Equal("ZAB-LIVE-2", explored.Violation?.Broken.Invariant);
    }
}
