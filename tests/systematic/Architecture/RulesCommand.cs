using System.CommandLine;

namespace Reference.Systematic.Architecture;

/// <summary>The command <c>rules</c> checks that code cites every rule of the specification, and that every cited rule
/// exists.</summary>
public static class RulesCommand
{
    public static Command Make()
    {
        var write = new Option<bool>("--write") { Description = "Also write the page spec/generated/rules.md." };
        var command = new Command("rules",
            "Check that code cites every rule of spec/, and that every citation names a rule.")
        {
            write,
        };
        command.SetAction(parsed =>
        {
            var root = RuleIndex.Root();
            var index = RuleIndex.Read(root);
            foreach (var error in index.Errors) Console.Out.WriteLine(error);
            if (parsed.GetValue(write)) Directory.CreateDirectory(Path.Combine(root, "spec", "generated"));
            if (parsed.GetValue(write))
                File.WriteAllText(Path.Combine(root, "spec", "generated", "rules.md"), index.ToMarkdown());
            return index.Errors.IsEmpty ? 0 : 1;
        });
        return command;
    }
}
