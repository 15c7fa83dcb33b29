using System.CommandLine;

namespace Reference.Systematic.Manual;

/// <summary>The command <c>manual</c> writes the parts of <c>docs/reference</c> that come from the code.</summary>
internal static class ManualCommand
{
    public static readonly ImmutableArray<(GeneratedPart Part, Func<string> Content)> Parts =
    [
        (new("commands.md", "exit codes"), CommandTables.ExitCodeTable),
        (new("commands.md", "commands"), CommandTables.Commands),
        (new("compatibility.md", "Kafka requests"), RequestTables.Kafka),
        (new("compatibility.md", "ZooKeeper requests"), RequestTables.ZooKeeper),
    ];

    public static Command Make()
    {
        var command = new Command("manual", "Write the tables of commands and requests in docs/reference.");
        command.SetAction(_ =>
        {
            foreach (var (part, content) in Parts) part.Write(content());
        });
        return command;
    }
}
