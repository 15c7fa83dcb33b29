using System.CommandLine;
using Reference.Broker.Storage;
using Reference.Hosting;

namespace Reference.Commands;

/// <summary>The command <c>dump-log</c> shows the files of a partition as text, like Kafka's tool
/// DumpLogSegments, and the transactions that an ensemble server has set aside.</summary>
public static class DumpLogCommand
{
    public static Command Make()
    {
        var files = new Option<string>("--files")
        {
            Description = "The .log, .index, .timeindex, .txnindex or .snapshot files, separated by commas. Also an "
                + "ensemble server's files lost.*.",
            Required = true,
        };
        var deep = new Option<bool>("--deep-iteration") { Description = "Show each record." };
        var contents = new Option<bool>("--print-data-log")
        {
            Description = "Show each record with its key and value.",
        };
        var offsets = new Option<bool>("--offsets-decoder")
        {
            Description = "Decode the keys and values of the topic __consumer_offsets.",
        };
        var command = new Command("dump-log",
            "Show the batches, records and index entries in the files of a partition, and report errors in them. "
            + "Example: dump-log --print-data-log --files 00000000000000000000.log")
        {
            files, deep, contents, offsets,
        };
        command.SetAction(parsed =>
        {
            var decodes = parsed.GetValue(offsets);
            using var output = new StreamWriter(Console.OpenStandardOutput());
            var shown = Console.IsOutputRedirected ? output : Printable.Writer(output);
            var dump = new LogDump(shown, new(parsed.GetValue(deep), parsed.GetValue(contents) || decodes, decodes));
            var lost = new LostTransactionsDump(shown, parsed.GetValue(contents));
            var paths = parsed.GetValue(files)!
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            foreach (var file in paths)
            {
                if (!File.Exists(file))
                    throw new UserError(
                        $"{file} doesn't exist: give files of a partition's folder, such as 00000000000000000000.log");
                try
                {
                    if (LostTransactionsDump.Reads(file)) lost.Dump(file);
                    else dump.Dump(file);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    throw new UserError($"{file} can't be read ({e.Message})");
                }
            }
            return dump.IsIntact && lost.IsIntact ? 0 : 1;
        });
        return command;
    }
}
