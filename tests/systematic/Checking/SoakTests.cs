using System.Collections.Concurrent;
using Reference.Checking.Tools;
using Reference.Checking.Tools.Sharding;
using Reference.Commands;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Checking;

public sealed class SoakTests : IDisposable
{
    private static readonly TimeSpan UntilAllHaveFailed = TimeSpan.MaxValue;

    private readonly string _folder = Directory.CreateTempSubdirectory("soak").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_world_and_scenario_takes_part()
    {
        var names = SoakedCheck.All(_folder).Select(check => check.Name).ToHashSet();

        Assert.Subset(names, OurWorlds.ForRandomRuns().Select(world => $"walk {world.World}").ToHashSet());
        Assert.Subset(names, Simulation.Scenario.All.Select(scenario => $"coyote {scenario.Name}").ToHashSet());
        Assert.Subset(names, new HashSet<string> { "simulate", "storage" });
    }

    [Fact]
    public async Task A_bug_is_found_and_saved_for_replay_although_another_check_throws()
    {
        var bug = ZooBugs.Find("D6")!;
        SoakedCheck[] checks =
        [
            new("throws", 1, _ => new("", () => throw new IOException("odd"))), SoakedCheck.Walk(bug.Stage, 1, _folder),
        ];
        List<SoakResult> failed = [];

        await new Soak(checks, seed: 1, Shard.Whole, failed.Add).RunAsync(UntilAllHaveFailed, workers: 1);

        Assert.Contains("odd", failed[0].Failure);
        var saved = CounterexampleFile.Load(failed[1].File!);
        var stage = OurWorlds.StageOf(saved);
        Assert.Contains(stage.Replay(saved.MovesIn(stage)).Broken?.Invariant, bug.Invariants);
    }

    [Fact]
    public async Task Shards_divide_the_runs_of_one_seed()
    {
        var whole = await SeedsOf(Shard.Whole, turns: 20);

        Assert.Distinct(whole);
        Assert.Equal(whole, (await SeedsOf(new(0, 2), 10)).Concat(await SeedsOf(new(1, 2), 10)).Order());

        static async Task<IEnumerable<int>> SeedsOf(Shard shard, int turns)
        {
            ConcurrentQueue<int> seeds = [];
            var check = new SoakedCheck("counts", 1, seed => new("", () =>
            {
                seeds.Enqueue(seed);
                return (1, seeds.Count == turns ? "enough" : null, null);
            }));
            await new Soak([check], seed: 7, shard, _ => { }).RunAsync(UntilAllHaveFailed, workers: 1);
            return seeds.Order();
        }
    }
}
