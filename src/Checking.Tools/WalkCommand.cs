using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text.Json.Nodes;

namespace Reference.Checking.Tools;

/// <summary>The command <c>walk</c> simulates random runs of a small system. If a run breaks an invariant, the command
/// shortens this run and prints it.</summary>
public static class WalkCommand
{
    /// <summary>Creates the command <c>walk</c> for the given simulations. The command's help text uses the first
    /// simulation as an example.</summary>
    public static Command Make(IReadOnlyList<Stage> worlds)
    {
        var world = new Argument<string>("world")
        {
            Description = "The world to simulate. A world is a small simulated system. --list shows all worlds.",
            HelpName = "world",
        };
        world.AcceptOnlyFromAmong([.. worlds.Select(w => w.World)]);
        var list = new Option<bool>("--list") { Description = "List the worlds.", Action = new ListAction(worlds) };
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
        var save = new SaveOption();
        var command = new Command("walk",
            "Simulate random runs of a small system, and check all invariants after every step. "
            + $"Example: walk {worlds[0].World} --seconds 30")
        {
            world, list, seed, seconds, steps, json, save,
        };
        command.SetAction(parsed =>
        {
            var stage = worlds.First(w => w.World == parsed.GetValue(world));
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
            var shrunk = stage.Shrink(found);
            Story.Print(stage, shrunk, Console.Out);
            save.Save(parsed, stage, shrunk, engine: command.Name);
            if (found.Exception is { } thrown) Console.Out.WriteLine(thrown);
            return 1;
        });
        return command;
    }

    private sealed class ListAction(IReadOnlyList<Stage> worlds) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            foreach (var stage in worlds) Console.Out.WriteLine(stage.World);
            return 0;
        }
    }
}
