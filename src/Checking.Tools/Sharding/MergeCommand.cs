using System.CommandLine;

namespace Reference.Checking.Tools.Sharding;

/// <summary>Prints the result of a whole run, writes it to the file <c>json</c> if there is one, and returns the exit
/// code.</summary>
internal delegate int ReportMerged(ShardFile all, string? json);

/// <summary>The command <c>merge</c> turns the files of all shards into the result of one run.</summary>
internal static class MergeCommand
{
    private const int WrongUsage = 2;

    /// <param name="commands">The commands that take <c>--shard</c>.</param>
    public static Command Make(params (string Name, ReportMerged Report)[] commands)
    {
        var files = new Argument<string[]>("FILES")
        {
            Description = "The file of each shard, or a folder whose .json files they are.",
            Arity = ArgumentArity.OneOrMore,
        };
        var json = new Option<string?>("--json") { Description = "Write the result as the command itself would." };
        var command = new Command("merge", $"Merge the shards of {Words.List(commands.Select(c => c.Name))}. "
            + "The result and the exit code are those of an unsharded run. "
            + "Example: merge shard-0.json shard-1.json")
        {
            files, json,
        };
        command.SetAction(parsed =>
        {
            try
            {
                var all = ShardFile.Merge([.. parsed.GetValue(files)!.SelectMany(FilesOf)]);
                var report = commands.FirstOrDefault(known => known.Name == all.Command).Report
                    ?? throw new InvalidDataException($"This program has no command {Printable(all.Command)}.");
                return report(all, parsed.GetValue(json));
            }
            catch (InvalidDataException e)
            {
                Console.Error.WriteLine(Printable(e.Message));
                return WrongUsage;
            }
        });
        return command;
    }

    private static IEnumerable<string> FilesOf(string path) =>
        File.Exists(path) ? [path]
        : !Directory.Exists(path) ? throw new InvalidDataException($"There is no file {path}.")
        : Directory.GetFiles(path, "*.json") is [_, ..] files ? files.Order(StringComparer.Ordinal)
        : throw new InvalidDataException($"The folder {path} has no .json file.");

    private static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? '?' : c));
}
