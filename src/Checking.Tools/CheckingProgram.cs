using System.CommandLine;
using Reference.Checking.Purity;
using Reference.Checking.Tools.Sharding;

namespace Reference.Checking.Tools;

/// <summary>Gives your own program the commands <c>explore</c>, <c>walk</c>, <c>merge</c>, <c>replay</c> and
/// <c>show</c>.</summary>
public static class CheckingProgram
{
    private const int WrongUsage = 2;

    /// <summary>Runs the command that the arguments name, with the given simulations. Returns 0 if no check fails, 1 if
    /// a check fails or can't judge the code, and 2 for wrong arguments or an unusable file.</summary>
    public static int Run(string[] arguments, params IReadOnlyList<ExploredWorld> worlds)
    {
        var parsed = Commands(worlds).Parse(arguments);
        try
        {
            var exitCode = parsed.Invoke(new() { EnableDefaultExceptionHandler = false });
            return parsed.Errors.Count > 0 ? WrongUsage : exitCode;
        }
        catch (RefusalException refusal)
        {
            Console.Error.WriteLine(refusal.Message);
            return 1;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(e.Message);
            return WrongUsage;
        }
    }

    private static RootCommand Commands(IReadOnlyList<ExploredWorld> worlds)
    {
        var stages = worlds.Select(world => world.Make(true)).ToList();
        var replay = new RunReplay(run => stages.Find(stage => stage.World == run.World)
            ?? throw new InvalidDataException($"there is no world {run.World}"));
        return new("Check a protocol in small simulations.")
        {
            ExploreCommand.Make(worlds, example: worlds[0].Name), WalkCommand.Make(stages), replay.MakeCommand(),
            MergeCommand.Make(("walk", (all, json) => WalkCommand.Merged(all, json, stages))),
            ShowCommand.Make(worlds),
        };
    }
}
