using Reference.Checking;
using Reference.Checking.Purity;
using Reference.Checking.Tools;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;

namespace Reference.Systematic.Checking;

public sealed class CheckpointTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("checkpoint").FullName;

    private string Saved => Path.Combine(_folder, "search");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, InlineData("election"), InlineData("cluster-2"), InlineData("oracle-1"), Trait("Tier", "Full")]
    public void A_search_in_three_parts_has_the_result_of_a_whole_one(string world)
    {
        var whole = ExploredWorldTests.FixpointOf(world);

        Assert.StartsWith("bound reached", Explore(world, whole.States / 2).Stopped);
        Assert.StartsWith("interrupted", Explore(world, isInterrupted: true).Stopped);
        var last = Explore(world);

        Assert.Equal((true, whole.States, whole.Transitions, whole.Depth, whole.Chain),
            (last.Fixpoint, last.States, last.Transitions, last.Depth, last.Chain));
        Assert.Equal(whole.Reached, last.Reached);
    }

    [Fact]
    public void A_counterexample_leads_through_all_earlier_parts()
    {
        var model = new ZabModel(EnsembleWorlds.Oracle(rounds: 1, crashes: 0), check: world =>
            world.Observed.Log.IsEmpty ? null : new("TEST", "nothing is committed", ""));
        var bounds = new Bounds(Workers: 1) { Checkpoint = new CheckpointFile(Saved, "", new(canceled: true)) };

        var parts = Enumerable.Range(0, 100).Select(_ => Explorer.Run(model, bounds)).Index();
        var (index, last) = parts.First(part => part.Item.Violation is not null);

        Assert.True(index > 2);
        Assert.Equal<Move>(Explorer.Run(model, new(Workers: 1)).Violation!.Moves, last.Violation!.Moves);
    }

    [Fact]
    public void A_damaged_file_and_that_of_another_search_are_refused_and_kept()
    {
        Explore("election", 100);
        Assert.Contains("isn't a checkpoint", Assert.Throws<RefusalException>(() => Explore("oracle-1")).Message);

        var bytes = File.ReadAllBytes(Saved);
        bytes[200] ^= 1;
        File.WriteAllBytes(Saved, bytes);

        Assert.Contains("is damaged", Assert.Throws<RefusalException>(() => Explore("election")).Message);
        Assert.Equal(bytes, File.ReadAllBytes(Saved));
    }

    [Fact]
    public void A_search_for_cycles_refuses_a_checkpoint() => Assert.Contains("Leave out --checkpoint",
        Assert.Throws<RefusalException>(() => Explore("election-ends-silent")).Message);

    private Exploration Explore(string world, long states = long.MaxValue, bool isInterrupted = false) =>
        ExploredWorlds.All.Single(w => w.Name == world)
            .Explore(new(0, true, new(states) { Checkpoint = new CheckpointFile(Saved, world, new(isInterrupted)) }));
}
