using Reference.Checking;
using Reference.Systematic.Architecture;
using Reference.Worlds.Breaking;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Zoo;

/// <summary>Tests that the simulations still find every known bug when all bug-specific invariants are switched
/// off.</summary>
public class NarrowInvariantTests
{
    private const ulong Seed = 1;

    public static TheoryData<string> Ids => [.. ZooBugs.All.Where(bug => bug.UsesNarrowInvariant()).Select(b => b.Id)];

    [Theory, MemberData(nameof(Ids))]
    [Trait("Rule", "ZAB-LIVE-3"), Trait("Rule", "REPL-LIVE-3"), Trait("Rule", "CTRL-LIVE-8")]
    [Trait("Tier", "Nightly")]
    public void The_checks_find_a_bug_without_any_bug_specific_invariant(string id)
    {
        var bug = ZooBugs.Find(id)!.DetectedByHarm();
        Assert.False(bug.UsesNarrowInvariant());

        var found = bug.Search(Seed, Effort.Default with { Workers = 1 }).Found;
        Assert.NotNull(found);
        Assert.Contains(found.Broken.Invariant, bug.Invariants);

        var replayed = Mutants.Stage(bug.World, id, found.Broken.Invariant)!.Replay(found.Moves);
        Assert.Equal(found.Broken.Invariant, replayed.Broken?.Invariant);
        Assert.Null(bug.Simulation.Make(Rules.Correct, [], null).Replay(found.Moves).Broken);
    }

    [Fact]
    public void The_specification_classifies_every_invariant_that_only_one_bug_uses()
    {
        var page = File.ReadAllText(Path.Combine(RuleIndex.Root(), "spec/zoo.md"));
        var usedOnce = ZooBugs.All.SelectMany(bug => bug.Invariants).CountBy(id => id).Where(use => use.Value == 1);
        Assert.All(usedOnce.Select(use => use.Key).Union(NarrowInvariants.All), id => Assert.Matches($@"{id}\b", page));
    }
}
