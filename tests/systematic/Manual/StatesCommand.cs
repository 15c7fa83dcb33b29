using System.CommandLine;
using Reference.Checking.Tools;

namespace Reference.Systematic.Manual;

/// <summary>The command <c>states</c> explores worlds, and writes their counts to docs/reference/states.md.</summary>
internal static class StatesCommand
{
    public static Command Make()
    {
        var names = new Argument<string[]>("world")
        {
            Description = "The worlds to explore. Without this argument, all are explored.",
            HelpName = "world",
            Arity = ArgumentArity.ZeroOrMore,
        }.AcceptOnlyFromAmong([.. StateCounts.Worlds.SelectMany(world => world.Aliases.Prepend(world.Name))]);
        var max = new Option<long>("--max-states")
        {
            Description = "Stop a world after this number of states.",
            DefaultValueFactory = _ => 50_000_000,
        };
        var command = new Command("states", "Explore worlds, and write their state counts to docs/reference/states.md. "
            + "The exit code is 1 if an invariant is broken.")
        {
            names, max,
        };
        command.SetAction(parsed =>
        {
            var named = parsed.GetValue(names) ?? [];
            foreach (var world in StateCounts.Worlds.Where(world => named.Length == 0 || named.Any(world.HasName)))
            {
                var found = ExploreCommand.Explore(world, new(0, true, new(parsed.GetValue(max))));
                if (found.Violation is { } violation)
                {
                    world.Tell(violation, Console.Out);
                    return 1;
                }
                StateCounts.Write(StateCount.Of(world.Name, found));
            }
            return 0;
        });
        return command;
    }
}
