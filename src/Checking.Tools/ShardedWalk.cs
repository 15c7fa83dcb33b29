using System.Diagnostics;
using System.Text.Json.Nodes;
using Reference.Checking.Tools.Sharding;

namespace Reference.Checking.Tools;

/// <summary>Divides the runs of <c>walk</c> among shards, in blocks, and puts them together again.</summary>
/// <param name="Runs">The number of runs of all shards together.</param>
internal sealed record ShardedWalk(Stage Stage, ulong Seed, long Runs, int Steps)
{
    private const int RunsPerBlock = 100;

    /// <summary>Simulates a shard's blocks until one fails or the time is up, and saves their results.</summary>
    public SimulationResult Run(Shard shard, TimeSpan? budget, string file)
    {
        var (clock, blocks) = (Stopwatch.StartNew(), ImmutableSortedDictionary.CreateBuilder<long, JsonNode>());
        Finding? found = null;
        for (long block = shard.Index; block * RunsPerBlock < Runs && found is null && !(clock.Elapsed > budget);
            block += shard.Count)
        {
            var result = Simulate(block);
            found = result.Found;
            blocks[block] = new JsonObject
            {
                ["runs"] = result.Runs,
                ["steps"] = result.Steps,
                ["seconds"] = result.Seconds,
                ["reached"] = result.Reached.ToJson(),
                ["failed"] = found is not null,
            };
        }
        var arguments = new JsonObject { ["world"] = Stage.World, ["seed"] = Seed, ["runs"] = Runs, ["steps"] = Steps };
        new ShardFile("walk", shard, arguments, blocks.ToImmutable()).Save(file);
        return Sum([.. blocks.Values], found);
    }

    /// <summary>Returns the result of one run, which ends with the first block that fails.</summary>
    public static (ShardedWalk Walk, SimulationResult Result) Merge(ShardFile all, IReadOnlyList<Stage> worlds)
    {
        var (given, name) = (all.Arguments, (string?)all.Arguments["world"]);
        var stage = worlds.FirstOrDefault(world => world.World == name)
            ?? throw new InvalidDataException($"This program has no world {name}.");
        var walk = new ShardedWalk(stage, (ulong)given["seed"]!, (long)given["runs"]!, (int)given["steps"]!);
        var failed = all.Items.Where(block => (bool)block.Value["failed"]!).Select(block => (long?)block.Key).Min();
        var found = failed is null ? null : walk.Simulate(failed.Value).Found
            ?? throw new InvalidDataException("A shard's failed run passes here. Merge with the shards' program.");
        return (walk, Sum([.. all.Items.Where(block => !(block.Key > failed)).Select(block => block.Value)], found));
    }

    private SimulationResult Simulate(long block) => Stage.Accept(new Block(this, block * RunsPerBlock));

    private static SimulationResult Sum(List<JsonNode> blocks, Finding? found) => new(
        blocks.Sum(block => (long)block["runs"]!), blocks.Sum(block => (long)block["steps"]!),
        blocks.Sum(block => (double)block["seconds"]!),
        blocks.SelectMany(block => block["reached"]!.AsObject()).GroupBy(goal => goal.Key, goal => (long)goal.Value!)
            .ToImmutableSortedDictionary(goal => goal.Key, goal => goal.Sum(), StringComparer.Ordinal),
        Chain: 0, found);

    private sealed class Block(ShardedWalk walk, long first) : IStageVisitor<SimulationResult>
    {
        public SimulationResult Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld> =>
            SimulatedRuns.RunFrom(first, walk.Stage.World, make, walk.Seed, Math.Min(RunsPerBlock, walk.Runs - first),
                budget: null, walk.Steps, chain: false);
    }
}
