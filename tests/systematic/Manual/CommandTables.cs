using System.CommandLine;
using System.Globalization;
using System.Text;
using Reference.Commands;

namespace Reference.Systematic.Manual;

/// <summary>Describes the program's commands in Markdown, with the texts of <c>--help</c>.</summary>
internal static class CommandTables
{
    /// <summary>An option that so many commands have in the same form is described only once.</summary>
    private const int CommonFrom = 10;

    public static string ExitCodeTable() => GeneratedPart.Table(
        [["code", "commands", "meaning"], .. ExitCodes.All.Select(e => new[] { $"{e.Code}", e.Commands, e.Meaning })]);

    public static string Commands()
    {
        string[] common =
        [
            .. CommandList.All.Select(listed => listed.Make()).SelectMany(command => command.Options)
                .Where(option => !option.Hidden).CountBy(TextOf).Where(row => row.Value >= CommonFrom)
                .Select(row => row.Key),
        ];
        var page = new StringBuilder("\n## Common options\n\n")
            .Append(GeneratedPart.Table([["option", "meaning"], .. common.Select(row => row.Split('\n'))]));
        foreach (var (title, commands) in CommandList.Groups)
        {
            page.Append($"\n## {title}\n");
            foreach (var command in commands.Select(listed => listed.Make()))
            {
                Describe(page, command, $"### {command.Name}", common);
                foreach (var part in command.Subcommands)
                    Describe(page, part, $"#### {command.Name} {part.Name}", common);
            }
        }
        return page.Append('\n').ToString();
    }

    private static void Describe(StringBuilder page, Command command, string heading, string[] common)
    {
        page.Append($"\n{heading}\n\n{Wrapped(Escaped(command.Description))}\n");
        var options = command.Options.Where(o => !o.Hidden).ToLookup(o => common.Contains(TextOf(o)));
        string[][] rows =
        [
            .. command.Arguments.Where(a => !a.Hidden).Select(RowOf),
            .. options[false].Select(RowOf),
        ];
        if (rows.Length > 0) page.Append('\n').Append(GeneratedPart.Table([["option", "meaning"], .. rows]));
        if (options.Contains(true))
            page.Append($"\n[Also](#common-options) {string.Join(", ", options[true].Select(o => $"`{o.Name}`"))}.\n");
    }

    private static string TextOf(Option option) => string.Join('\n', RowOf(option));

    private static string[] RowOf(Argument argument) =>
    [
        $"`{argument.Name.ToUpperInvariant()}`",
        Escaped(argument.Description) + Default(argument.HasDefaultValue ? argument.GetDefaultValue() : null),
    ];

    private static string[] RowOf(Option option) =>
    [
        string.Join(", ", option.Aliases.Order(StringComparer.Ordinal).Prepend(option.Name).Select(n => $"`{n}`")),
        Escaped(option.Description) + (option.Required ? " Required." : "")
            + Default(option.HasDefaultValue ? option.GetDefaultValue() : null),
    ];

    private static string Default(object? value) => value is IConvertible and not (false or "")
        ? $" Default: `{Convert.ToString(value, CultureInfo.InvariantCulture)}`."
        : "";

    private static string Escaped(string? text) =>
        (text ?? "").ReplaceLineEndings(" ").Replace("<", "&lt;").Replace("*", "\\*").Replace("__", "\\_\\_");

    private static string Wrapped(string text) => text.Split(' ').Aggregate((lines, word) =>
        lines + (lines.Length - lines.LastIndexOf('\n') + word.Length > 120 ? '\n' : ' ') + word);
}
