using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Worlds.Groups;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>The command <c>compare --only group</c> also tries every simple wrong form of a coordinator.</summary>
[Trait("Tier", "Full")]
public class GroupReductionTests
{
    [Theory]
    [InlineData(2, 1, 1, 1, 0, false)]
    [InlineData(2, 2, 0, 0, 1, false)]
    [InlineData(2, 1, 1, 0, 0, true)]
    [InlineData(3, 0, 1, 0, 0, false)]
    public void Explorations_with_and_without_reductions_find_the_same_groups(
        int members, int commits, int crashes, int failovers, int stalls, bool isCooperative)
    {
        var setup = GroupWorlds.Group(null, [], members, isCooperative ? 2 : 1, 2, commits, crashes, failovers, stalls);

        var (reduced, groups) = Explore(setup with { IsCooperative = isCooperative }, reduced: true);
        var (whole, allGroups) = Explore(setup with { IsCooperative = isCooperative }, reduced: false);

        Assert.True(reduced.Fixpoint && whole.Fixpoint && reduced.States < whole.States, $"{reduced}; {whole}");
        Assert.Equal(allGroups, groups);
        Assert.Equal(whole.Reached.Select(goal => goal.Value > 0), reduced.Reached.Select(goal => goal.Value > 0));
    }

    [Theory, InlineData("E8", 2, 2, 3, 0, 1), InlineData("E9", 3, 3, 0, 0, 0), InlineData("E12", 2, 2, 1, 1, 0)]
    public void Reductions_hide_no_known_bug(
        string id, int members, int generations, int commits, int failovers, int stalls)
    {
        var bug = ZooBugs.All.Single(known => known.Id == id);
        var setup = GroupWorlds.Group(null, [], members, members - 1, generations, commits, 0, failovers, stalls);

        var found = ComparedWorld.Group(id, setup).Explore(bug.AddTo(Rules.Correct), bug.Invariants, true, new());

        Assert.Equal(bug.Invariants[0], found.Violation?.Broken.Invariant);
        Assert.Equal(bug.Invariants[0], bug.Stage.Replay(found.Violation!.Moves).Broken?.Invariant);
    }

    private static (Exploration Result, SortedSet<ulong> Groups) Explore(GroupSetup setup, bool reduced)
    {
        SortedSet<ulong> groups = [];
        var model = new WorldModel<GroupWorld>(() => GroupWorld.ForExplorer(setup, reduced), judge: world =>
        {
            if (world.Group?.Generation <= setup.Generations) groups.Add(Fingerprint.Of(world.Group));
            return null;
        });
        return (Explorer.Run(model, new(Workers: 1)), groups);
    }
}
