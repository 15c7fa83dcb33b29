using Reference.Checking;
using Reference.Worlds.Zoo;
using static Reference.Systematic.Replication.Replicas.ReplicaTests;

namespace Reference.Systematic.Replication.Replicas;

public class MutantTests
{
    [Theory, InlineData("D1"), InlineData("D2"), InlineData("D3"), InlineData("D6"), InlineData("D8"), InlineData("D9")]
    [InlineData("D10"), InlineData("D11"), InlineData("D12"), InlineData("D15")]
    [Trait("Tier", "Full")]
    public void Long_random_runs_find_each_known_replication_bug(string bug)
    {
        var rules = ZooBugs.Find(bug)!.AddTo(Rules.Correct);
        Assert.NotNull(SimulatedRuns.Run("long", () => LongRun(rules), 1, runs: 5000, stepsPerRun: Steps).Found);
    }
}
