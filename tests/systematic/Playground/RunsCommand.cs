using System.CommandLine;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Playground;

/// <summary>The <c>runs</c> command, which updates the saved simulated runs. The web page uses these runs to illustrate
/// known bugs and protocol rules.</summary>
public static class RunsCommand
{
    public static Command Make()
    {
        var seconds = new Option<double>("--seconds")
        {
            Description = "How long to search for each rule that has no run.",
            DefaultValueFactory = _ => 1,
        };
        var rules = new Argument<string[]>("rules")
        {
            Description = "Search only for rules whose numbers begin with these texts, such as ZAB-SYNC.",
            DefaultValueFactory = _ => [""],
        };
        var command = new Command("runs",
            $"Write {SavedRunFinder.File}. Keep the runs that still break an invariant, and look for missing runs.")
        {
            rules, seconds,
        };
        command.SetAction(parsed =>
            new SavedRunFinder(RuleIndex.Root(), TimeSpan.FromSeconds(parsed.GetValue(seconds)), Console.Out)
                .Write(parsed.GetValue(rules)!));
        return command;
    }
}
