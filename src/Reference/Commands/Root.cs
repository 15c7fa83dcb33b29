using System.CommandLine;
using System.Runtime.CompilerServices;
using Reference.Checking.Tools;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Runs the commands of this program. The exit code is 0 for success, 1 for a failure or lost data, and 2 for
/// wrong usage or a wrong configuration. <see cref="ServerCommands"/> has further exit codes.</summary>
public static class Root
{
    private static readonly (string Name, Func<Command> Make)[] Commands =
    [
        ("page", PageCommand.Make),
        ("cluster", ClusterCommand.Make),
        ("demo", DemoCommand.Make),
        ("chaos", ChaosCommand.Make),
        ("ensemble", ServerCommands.MakeEnsemble),
        ("broker", ServerCommands.MakeBroker),
        ("topics", ClientCommands.MakeTopics),
        ("produce", ClientCommands.MakeProduce),
        ("consume", ConsumeCommand.Make),
        ("groups", GroupsCommand.Make),
        ("status", StatusCommand.Make),
        ("plan", PlanCommand.Make),
        ("dump-log", DumpLogCommand.Make),
        ("explore", () => ExploreCommand.Make(OurWorlds.ForExplorer(), example: "oracle-2")),
        ("walk", () => WalkCommand.Make(OurWorlds.ForRandomRuns())),
        ("simulate", () => RuntimeFeature.IsDynamicCodeSupported ? SimulateCommand.Make() : NeedsCompiler("simulate")),
        ("zoo", ZooCommand.Make),
        ("break", () => RuntimeFeature.IsDynamicCodeSupported ? BreakCommand.Make() : NeedsCompiler("break")),
        ("replay", ReplayCommand.Make),
        ("compare", () => RuntimeFeature.IsDynamicCodeSupported ? CompareCommand.Make() : NeedsCompiler("compare")),
        ("mutate", () => RuntimeFeature.IsDynamicCodeSupported ? MutateCommand.Make() : NeedsCompiler("mutate")),
        ("calibrate", CalibrateCommand.Make),
    ];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var root = new RootCommand("Run a cluster that ZooKeeper clients and Kafka clients can use, or check the "
            + "protocols behind it. Begin with the command demo, which takes a minute.");
        // Some commands load all simulations and the whole specification. So build only the command that will run.
        var named = Commands.Where(command => command.Name == arguments.FirstOrDefault()).ToArray();
        foreach (var (_, make) in named.Length > 0 ? named : Commands) root.Add(make());
        var parsed = root.Parse(arguments);
        if (parsed.Errors.Count > 0)
        {
            Screen.Error($"{string.Join(' ', parsed.Errors.Select(e => OneLine(e.Message)))} "
                + $"See {string.Join(' ', Names(parsed.CommandResult).Append("--help"))}.");
            return 2;
        }
        try
        {
            return await parsed.InvokeAsync(
                new() { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (UserError e)
        {
            Screen.Error(e.Message);
            return 2;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Screen.Error(e.Message);
            return 1;
        }
    }

    /// <summary>Creates a stub for a command that isn't available in the native executable. The stub tells the user how
    /// to run the command with <c>dotnet run</c>.</summary>
    private static Command NeedsCompiler(string name)
    {
        var advice = $"The command {name} compiles code while it runs, and a native executable has no compiler. "
            + $"Use: dotnet run -c Release --project src/Reference -- {name}";
        var command = new Command(name, advice) { new Argument<string[]>("arguments") { Hidden = true } };
        command.SetAction(int (_) => throw new UserError(advice));
        return command;
    }

    private static string OneLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static IEnumerable<string> Names(System.CommandLine.Parsing.CommandResult result)
    {
        for (var at = result; at is not null; at = at.Parent as System.CommandLine.Parsing.CommandResult)
            if (at.Command is not RootCommand) yield return at.Command.Name;
    }
}
