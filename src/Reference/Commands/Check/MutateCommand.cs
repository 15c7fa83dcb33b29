using System.CommandLine;
using System.Diagnostics;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>The command <c>mutate</c> puts small bugs into the protocols, and measures how many of them the simulations
/// detect. The command starts the separate program <c>eng/Mutation</c>, which includes the C# compiler.</summary>
public static class MutateCommand
{
    private const string Tool = "eng/Mutation/Mutation.csproj";

    public static Command Make()
    {
        var core = new Argument<string>("CORE")
        {
            Description = "The protocol to change. The name replication stands for replicas, controllers and groups.",
            DefaultValueFactory = _ => "all",
        }.AcceptOnlyFromAmong("all", "zab", "coordination", "replication", "replicas", "controllers", "groups");
        var seed = new Option<ulong>("--seed")
        {
            Description = "The same seed chooses the same mutants.",
            DefaultValueFactory = _ => 1,
        };
        var count = new Option<int>("--count")
        {
            Description = "The number of mutants for each protocol.",
            DefaultValueFactory = _ => 100,
            CustomParser = argument => NumberRange.Read(argument, "--count", 1, 100_000),
        };
        var seconds = new Option<double>("--seconds")
        {
            Description = "The CPU time for each mutant in each of three phases: comparisons with a specification, "
                + "other simulations, and unit tests.",
            DefaultValueFactory = _ => 2,
            CustomParser = argument => NumberRange.Read(argument, "--seconds", 0.1, 600),
        };
        var only = new Option<string[]>("--only")
        {
            Description = "Try only the mutants with these ids, which an earlier run has printed.",
            AllowMultipleArgumentsPerToken = true,
        };
        var json = new Option<FileInfo>("--json") { Description = "Write the result for each mutant to this file." };
        var command = new Command("mutate", "Make small wrong changes (mutants) to a copy of the protocols' code, and "
            + "list those that no simulation finds. Example: mutate zab --count 20")
        {
            core, seed, count, seconds, only, json,
        };
        command.SetAction(parsed => RunTool(
        [
            parsed.GetValue(core)!, $"{parsed.GetValue(seed)}", $"{parsed.GetValue(count)}",
            $"{parsed.GetValue(seconds)}", parsed.GetValue(json)?.FullName ?? "-", .. parsed.GetValue(only) ?? [],
        ]));
        return command;
    }

    private static int RunTool(string[] arguments)
    {
        var root = Repository();
        using var tool = Process.Start("dotnet",
            ["run", "-c", "Release", "--project", Path.Combine(root, Tool), "--", root, .. arguments]);
        tool.WaitForExit();
        return tool.ExitCode;
    }

    private static string Repository()
    {
        for (var folder = AppContext.BaseDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
            if (File.Exists(Path.Combine(folder, Tool))) return folder;
        throw new UserError("The command mutate needs the source code. In a clone of the repository, "
            + "use: dotnet run -c Release --project src/Reference -- mutate");
    }
}
