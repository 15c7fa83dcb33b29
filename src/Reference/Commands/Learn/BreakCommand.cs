using System.CommandLine;
using System.Text.Json.Nodes;
using Reference.Checking;
using Reference.Checking.Tools;
using Reference.Worlds.Breaking;

namespace Reference.Commands;

/// <summary>The command <c>break</c> deliberately implements one rule of the specification incorrectly, and shows what
/// goes wrong as a result.</summary>
public static class BreakCommand
{
    public static Command Make()
    {
        var rule = new Argument<string>("rule")
        {
            HelpName = "RULE",
            Description = "A rule of the specification, such as ZAB-SYNC-9. For an area such as ZAB, the command "
                + "breaks all rules of the area, and prints one line for each.",
        };
        rule.AcceptOnlyFromAmong(
        [
            .. RuleBreaking.Breakable,
            .. RuleBreaking.Areas,
            .. EmbeddedSpec.Gaps().Keys.Except(RuleBreaking.Breakable),
        ]);
        var seed = new Option<ulong>("--seed")
        {
            Description = "The seed of the random choices.",
            DefaultValueFactory = _ => 1,
        };
        var runs = new Option<long>("--runs")
        {
            Description = "How many runs to simulate in each world for each wrong form of the rule.",
            DefaultValueFactory = _ => 6_000,
        };
        var naive = new Option<bool>("--naive")
        {
            Description = "Use only simple wrong forms of the rule, and no historical bugs.",
        };
        var folder = new Option<string>("--folder")
        {
            Description = "The folder for the run that breaks an invariant.",
            DefaultValueFactory = _ => "counterexamples",
        };
        var mermaid = new Option<bool>("--mermaid")
        {
            Description = "Draw the run that breaks an invariant as a Mermaid sequenceDiagram.",
        };
        var json = new Option<string?>("--json") { Description = "Write the results to this file." };
        var command = new Command("break", "Replace a rule of the protocols by a wrong one, and show what goes wrong. "
            + "Example: break ZAB-SYNC-9. Exit code 1: a check noticed the wrong rule. 0: no check noticed it. 2: the "
            + "rule doesn't exist.")
        {
            rule, seed, runs, naive, folder, mermaid, json,
        };
        command.SetAction(parsed =>
        {
            var id = parsed.GetValue(rule)!;
            if (RuleBreaking.Areas.Contains(id))
                return BreakArea(id, parsed.GetValue(seed), parsed.GetValue(runs), !parsed.GetValue(naive));
            var entry = EmbeddedSpec.Rules()[id];
            foreach (var line in $"{id}  {entry.Text}\n  {entry.Why}\n".Split('\n')
                .SelectMany(text => Diagram.Wrapped(text, indent: "  "))) Console.Out.WriteLine(line);
            var noticed = Search(id, entry.Why, parsed.GetValue(seed), parsed.GetValue(runs), !parsed.GetValue(naive));
            string? file = null;
            if (noticed?.Counterexample is { } kept)
            {
                file = Path.Combine(parsed.GetValue(folder)!, $"{id}.json");
                kept.Save(file);
                Console.Out.WriteLine($"Broken by: {noticed.Bug}\n");
                if (parsed.GetValue(mermaid)) Console.Out.Write(Diagram.Mermaid(kept));
                else Diagram.Write(kept, Console.Out, colours: !Console.IsOutputRedirected);
                Console.Out.WriteLine($"\nThe run is saved. To repeat it step by step: replay {file} --step");
            }
            else if (noticed is not null)
                Console.Out.WriteLine($"Broken by: {noticed.Bug}. All invariants hold, but no run of "
                    + $"{noticed.World} reaches the goal '{noticed.LostGoal}' any more.");
            else
            {
                var known = EmbeddedSpec.Gaps().TryGetValue(id, out var reason);
                Console.Out.WriteLine("GAP: without this rule, all invariants hold and runs still reach all goals"
                    + (known ? $". The reason is in spec/gaps.md: {reason}" : ""));
            }
            if (parsed.GetValue(json) is { } to)
                File.WriteAllText(to, new JsonObject
                {
                    ["rule"] = id,
                    ["noticed"] = noticed is not null,
                    ["by"] = noticed?.Bug,
                    ["world"] = noticed?.World,
                    ["invariant"] = noticed?.Counterexample?.Invariant,
                    ["goal"] = noticed?.LostGoal,
                    ["events"] = noticed?.Counterexample?.Moves.Length,
                    ["file"] = file,
                }.ToJsonString());
            return noticed is null ? 0 : 1;
        });
        return command;
    }

    /// <summary>Hostile inputs come last, because a run of a whole cluster shows better why a rule is needed.</summary>
    private static Detection? Search(string rule, string why, ulong seed, long runs, bool useZooBugs)
    {
        var inCluster = RuleBreaking.Search(rule, why, seed, runs, useZooBugs);
        return inCluster?.Counterexample is null or { Invariant: Thrown.InvariantId }
            && RuleBreaking.FindIn(OurWorlds.Hostile(), rule, seed, Math.Max(100, runs / 10)) is var (stage, found)
            ? RuleBreaking.DetectionOf(stage, found) : inCluster;
    }

    private static int BreakArea(string area, ulong seed, long runs, bool useZooBugs)
    {
        var index = EmbeddedSpec.Rules();
        var reasons = EmbeddedSpec.Gaps();
        var any = false;
        foreach (var id in RuleBreaking.Breakable.Where(r => r.StartsWith(area + "-", StringComparison.Ordinal)))
        {
            var noticed = Search(id, index[id].Why, seed, runs, useZooBugs);
            any |= noticed is not null;
            Console.Out.WriteLine($"{id,-15} {noticed switch
            {
                { Counterexample: { } kept } =>
                    $"{kept.Invariant,-12} {kept.Moves.Length,3} moves in {noticed.World,-10} {noticed.Bug}",
                { LostGoal: { } goal } => $"goal '{goal}' in {noticed.World}: {noticed.Bug}",
                _ => $"GAP{(reasons.ContainsKey(id) ? ", explained in spec/gaps.md" : "")}",
            }}");
        }
        return any ? 1 : 0;
    }
}
