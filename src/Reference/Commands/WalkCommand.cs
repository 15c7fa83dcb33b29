using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Reference.Checking;
using Reference.Hosting;
using Reference.Specifications.Catalog;
using Reference.Worlds.Catalog;

namespace Reference.Commands;

/// <summary>The command <c>walk</c> simulates random runs of a small system. If a run breaks an invariant, the command
/// shortens this run and prints it.</summary>
public static class WalkCommand
{
    public static Command Make()
    {
        var world = new Argument<string>("world")
        {
            Description = "The world to simulate. A world is a small simulated system.",
        };
        var worlds = WorldCatalog.All.AddRange(ProgressChecks.Recoveries);
        // The native executable leaves out the specifications, so that the file stays small.
        if (RuntimeFeature.IsDynamicCodeSupported) worlds = worlds.AddRange(SpecifiedWorlds.All);
        world.AcceptOnlyFromAmong([.. worlds.Select(w => w.Name)]);
        var seed = new Option<ulong>("--seed")
        {
            Description = "The seed of the random choices.",
            DefaultValueFactory = _ => 1,
        };
        var seconds = new Option<double>("--seconds")
        {
            Description = "How many seconds to simulate.",
            DefaultValueFactory = _ => 10,
        };
        var steps = new Option<int>("--steps")
        {
            Description = "The number of steps in each run.",
            DefaultValueFactory = _ => 250,
        };
        var json = new Option<string?>("--json") { Description = "Write the results to this file." };
        var command = new Command("walk", "Simulate random runs of a small system, and check all invariants after "
            + "every step. Example: walk zab --seconds 30")
        {
            world, seed, seconds, steps, json,
        };
        command.SetAction(parsed =>
        {
            var stage = worlds.First(w => w.Name == parsed.GetValue(world)).Make(Rules.True, [], null);
            var result = stage.Simulate(parsed.GetValue(seed), budget: TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                stepsPerRun: parsed.GetValue(steps));
            Console.Out.WriteLine($"{stage.World}, seed {parsed.GetValue(seed)}: {result}");
            if (parsed.GetValue(json) is { } file)
                File.WriteAllText(file, new JsonObject
                {
                    ["world"] = stage.World,
                    ["seed"] = parsed.GetValue(seed),
                    ["runs"] = result.Runs,
                    ["steps"] = result.Steps,
                    ["seconds"] = result.Seconds,
                    ["reached"] = result.Reached.ToJson(),
                    ["violation"] = result.Found?.Broken.ToString(),
                    ["run"] = new JsonArray([.. result.Found?.MoveNames ?? []]),
                }.ToJsonString());
            if (result.Found is not { } found) return 0;
            Story.Tell(stage, stage.Shrink(found), Console.Out);
            if (found.Exception is { } thrown) Console.Out.WriteLine(thrown);
            return 1;
        });
        return command;
    }
}
