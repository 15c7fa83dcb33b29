using Reference.Checking;
using Reference.Specifications.Partitions;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Specifications;

public class PartitionChecksTests
{
    private static WorldEntry OneReplica => PartitionChecks.All.Single(world => world.Name == "spec-replica");

    /// <summary>Only replicas with records can differ in what they have forgotten, as in the worlds compaction-….
    /// And only a coordinator's retries make a marker late, as in the world txn39-late-marker.</summary>
    public static TheoryData<string> Bugs => [.. ZooBugs.All
        .Where(bug => bug.Fits(OneReplica) && !bug.Rule.StartsWith("REPL-FORGET") && bug.Rule != "REPL-TXN-11")
        .Select(bug => bug.Id)];

    [Theory, MemberData(nameof(Bugs)), Trait("Tier", "Full")]
    public void The_specification_finds_each_known_bug_of_a_replica(string id)
    {
        var rules = ZooBugs.All.Single(bug => bug.Id == id).AddTo(Rules.Correct);

        var result = OneReplica.Unguarded(new(rules, [])).Simulate(seed: 1, runs: 1000);

        Assert.NotNull(result.Found);
    }
}
