using System.Diagnostics;
using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Playground;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Playground;

/// <summary>Searches for simulated runs that show why each protocol rule is needed. In each run, a bug makes the system
/// fail. The class uses all known bugs, and injects an artificial bug for any rule that has no known bug.</summary>
public sealed class SavedRunFinder(string root, TimeSpan timePerRule, TextWriter log)
{
    public const string File = "src/Worlds/Playground/SavedRuns.txt";

    private readonly List<Address> _runs = [];

    private readonly List<Counterexample> _traces = [.. Directory.GetFiles(Path.Combine(root, "spec/traces"))
        .Select(System.IO.File.ReadAllText).Select(Counterexample.Parse)];

    /// <summary>Updates <c>SavedRuns.txt</c>, a file of simulated runs that show how bugs make the system fail. The
    /// method keeps the runs that still fail, and searches for the missing ones. It always searches for runs of known
    /// bugs. It searches for a run that breaks a protocol rule only if the rule's id starts with one of the
    /// <c>prefixes</c>.</summary>
    public void Write(string[] prefixes)
    {
        foreach (var bug in ZooBugs.All)
            Add(bug.Id, IfBreaks(SavedRuns.OfBug(bug.Id)) ?? FromSpecTrace(bug.Id) ?? Search(bug));
        foreach (var rule in RuleBreaking.Breakable.Except(ZooBugs.All.Select(bug => bug.Rule)))
        {
            if (IfBreaks(SavedRuns.OfRule(rule)) is { } kept) Add(rule, kept);
            else if (prefixes.Any(prefix => rule.StartsWith(prefix, StringComparison.Ordinal))) Add(rule, Search(rule));
        }
        System.IO.File.WriteAllText(Path.Combine(root, File), SavedRuns.Write(_runs));
    }

    private void Add(string name, Address? run)
    {
        if (run is not null) _runs.Add(run);
        if (!SavedRuns.All.Contains(run)) log.WriteLine($"{name}: {run?.ToString() ?? "no run found"}");
    }

    private static Address? IfBreaks(Address? run) => run is null || SavedRuns.BrokenBy(run) is null ? null : run;

    /// <summary>Looks in spec/traces for a saved run that demonstrates the given bug. Returns null if there is no such
    /// run, or if it no longer breaks an invariant.</summary>
    private Address? FromSpecTrace(string bug) => _traces.Find(trace => trace.Mutant == bug) is { } found
        ? IfBreaks(new(found.World, bug, MoveText.Write(found.MovesIn(found.Stage()))))
        : null;

    private static Address? Search(ZooBug bug) =>
        bug.Search(3, Effort.Default with { Workers = 1 }).Found is { } found ? Shortened(bug.Stage, found) : null;

    /// <summary>Searches for a run that breaks an invariant when the given rule is switched off. Runs that merely throw
    /// an exception are ignored, because they don't show why the protocol needs the rule.</summary>
    private Address? Search(string rule) => KnownRuns(rule).Concat(RandomRuns(rule))
        .Where(run => run.Found is { Broken.Invariant: not Thrown.InvariantId })
        .Select(run => Shortened(run.Stage, run.Found!)).FirstOrDefault();

    /// <summary>Injects one bug at a time into the given protocol rule, and replays the saved runs to see whether any
    /// of them fails. The saved runs were found for other bugs, but they reach rare situations faster than random runs
    /// do.</summary>
    private IEnumerable<(Stage Stage, Finding? Found)> KnownRuns(string rule) =>
        from run in _runs.DistinctBy(run => (run.World, run.Moves)).OrderBy(run => run.Moves.Length)
        from stage in Stages(rule,
            WorldCatalog.Find(run.World) ?? ZooBugs.All.First(b => b.World == run.World).Simulation)
        let result = stage.Replay(MoveText.Read(run.Moves))
        select (stage, result.Broken is null ? null : new Finding(run.World, 0, result.Done, result.Broken));

    /// <summary>Injects bugs into the given protocol rule, one at a time, and tests each bug with random runs. A bug is
    /// tested in every simulation that supports it. The time budget <c>timePerRule</c> is divided equally among all
    /// combinations of bug and simulation.</summary>
    private IEnumerable<(Stage Stage, Finding? Found)> RandomRuns(string rule)
    {
        var stages = WorldCatalog.All.SelectMany(world => Stages(rule, world));
        var turns = new PriorityQueue<Stage, double>(stages.Select(stage => (stage, 0.0)));
        var clock = Stopwatch.StartNew();
        for (ulong seed = 1; clock.Elapsed < timePerRule && turns.TryDequeue(out var stage, out var seconds); seed++)
        {
            var result = stage.Simulate(seed, runs: 1);
            turns.Enqueue(stage, seconds + result.Seconds);
            yield return (stage, result.Found);
        }
    }

    private static IEnumerable<Stage> Stages(string rule, WorldEntry world) => NaiveForm.Of(rule, world.Cores)
        .Select(form => new Scenario(world.Name, form.Id)).Where(s => s.CanStart()).Select(s => s.Stage());

    private static Address Shortened(Stage stage, Finding found) =>
        new(stage.World, stage.Mutant!, MoveText.Write(stage.Shrink(found).Moves));
}
