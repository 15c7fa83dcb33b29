using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

public class ClusterModelTests
{
    /// <summary>Runs share one model, so that later ones meet what it has learnt beside other replicas.</summary>
    [Theory, InlineData(true), InlineData(false), Trait("Tier", "Nightly")]
    public void Two_halves_have_the_successors_of_the_whole_world(bool onlyKills)
    {
        var setup = ClusterWorlds.Cluster(records: 2, shrinks: 1, expiries: 0, onlyKills: onlyKills)
            .Moving([1, 2], [2, 3]).WithNarration(false);
        var start = ClusterWorld.Start(setup with { DiskLosses = 1, Forgeries = 1 });
        var (halves, whole) = (new ClusterModel(start, 0), new WorldModel<ClusterWorld>(() => start));
        var random = new Random(1);
        for (var run = 0; run < 100; run++)
        {
            var (pair, world) = (halves.Initial.Single(), start);
            for (var step = 0; step < 50; step++)
            {
                var (got, expected) = (new Found<ClusterModel.Pair>(halves), new Found<ClusterWorld>(whole));
                halves.Expand(pair, got);
                whole.Expand(world, expected);
                Assert.Equal(expected.Steps, got.Steps);
                if (got.Steps.Count == 0) break;
                var chosen = random.Next(got.Steps.Count);
                (pair, world) = (got.States[chosen], expected.States[chosen]);
            }
        }
    }

    [Theory, InlineData("D10"), InlineData("D12"), Trait("Tier", "Full")]
    public void A_replicas_bug_is_found_by_the_same_run(string id)
    {
        var rules = ZooBugs.All.Single(bug => bug.Id == id).AddTo(Rules.Correct);
        var start = ClusterWorld.Start(ClusterWorlds.Cluster(rules, expiries: 0).WithNarration(false));

        var whole = Explorer.Run(new WorldModel<ClusterWorld>(() => start), new(Workers: 1)).Violation!;
        var halves = Explorer.Run(new ClusterModel(start, 0), new(Workers: 1)).Violation!;

        Assert.Equal(whole.Broken.Invariant, halves.Broken.Invariant);
        Assert.Equal(whole.Moves.AsEnumerable(), halves.Moves);
    }

    [Fact]
    public void Another_seed_gives_the_same_number_of_states()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "topic-again");

        var (one, other) = (world.Explore(new(0, true, new())), world.Explore(new(7, true, new())));

        Assert.Equal((one.States, one.Transitions), (other.States, other.Transitions));
        Assert.NotEqual(one.Chain, other.Chain);
    }

    private sealed class Found<T>(IModel<T> model) : Successors<T>
    {
        public List<(Move, ulong, string?)> Steps { get; } = [];
        public List<T> States { get; } = [];

        public override void Add(Move move, in T next, Broken? broken = null, ulong reached = 0)
        {
            Steps.Add((move, model.Fingerprint(next), broken?.Invariant));
            States.Add(next);
        }

        public override void Pass(Move move, in T next, ulong reached = 0) => throw new NotSupportedException();

        public override void Limited(int limit) => throw new NotSupportedException();
    }
}
