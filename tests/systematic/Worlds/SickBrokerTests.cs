using Reference.Checking;
using Reference.Replication.Controllers;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Worlds;

[Trait("Rule", "CTRL-TIME-1")]
public class SickBrokerTests
{
    [Fact, Trait("Tier", "Full")]
    public void Writes_resume_beside_a_sick_broker() => Assert.Null(Search(Rules.Correct, runs: 100));

    [Fact, Trait("Tier", "Nightly")]
    public void Writes_resume_in_5_000_runs() => Assert.Null(Search(Rules.Correct, runs: 5_000));

    [Fact, Trait("Tier", "Full"), Trait("Rule", "CTRL-REACH-9")]
    public void The_search_finds_a_controller_that_never_suspects_its_own_links() =>
        Assert.Equal("CTRL-TIME-1", Search(Rules.Correct.With(typeof(TrustsItsLinks)), runs: 1000)?.Broken.Invariant);

    private static Finding? Search(Rules rules, int runs) =>
        TimedClusterWorlds.Sick.Unguarded(new(rules, [], Narrates: false)).Simulate(seed: 1, runs).Found;

    private sealed class TrustsItsLinks(ControllerSettings settings) : Controller(settings)
    {
        protected override bool SuspectsOwnLinks(ControllerState s) => false;
    }
}
