using System.Globalization;
using System.Text.Json.Nodes;
using Reference.Checking;
using Reference.Checking.Tools;
using Reference.Hosting;
using Reference.Worlds.Zoo;
using Spectre.Console;

namespace Reference.Commands;

/// <summary>Tests whether the simulations find historical bugs in the protocols, and prints the results.</summary>
/// <param name="tells">Whether to print each run that breaks an invariant.</param>
/// <param name="folder">The folder for these runs, or null to save none.</param>
public sealed class ZooReport(bool tells, string? folder)
{
    private sealed record Hunted(ZooBug ZooBug, ulong Seed, HuntResult Result, Finding? Shrunk, string? File)
    {
        public bool IsKilled => Shrunk is not null;
    }

    private readonly List<Hunted> _hunted = [];
    private readonly List<(ZooBug Control, HuntResult Result)> _spared = [];
    private readonly List<(ZooBug ZooBug, bool Died)> _canaries = [];
    private readonly List<(ZooBug ZooBug, HuntResult Result)> _watched = [];

    /// <summary>Whether the checks found every injected bug, refuted every deliberately false invariant, and reported
    /// no error in correct code.</summary>
    public bool IsGood => _hunted.All(h => h.IsKilled) && _spared.All(s => s.Result.Found is null)
        && _canaries.All(c => c.Died) && _watched.All(w => w.Result.Found is null);

    /// <summary>Looks for a run in which a bug breaks an invariant. Shortens the run and saves it.</summary>
    public void Hunt(ZooBug bug, ulong seed)
    {
        var result = bug.Hunt(seed, Effort.Usual);
        var shrunk = result.Found is { } found ? bug.Stage.Shrink(found) : null;
        var file = shrunk is null || folder is null ? null : Path.Combine(folder, $"{bug.Id}.json");
        if (file is not null) Counterexample.Of(bug.Stage, shrunk!, bug.Engine).Save(file);
        _hunted.Add(new(bug, seed, result, shrunk, file));
        var all = result.IsWhole ? " (all of them)" : "";
        var line = shrunk is null
            ? $"{bug.Id,-4} {bug.Name,-26} NOT FOUND in {Work(bug, result)}{all}, after {result.Seconds:F1} s"
            : string.Create(CultureInfo.InvariantCulture,
                $"{bug.Id,-4} {bug.Name,-26} breaks {shrunk.Broken.Invariant}: found in {result.Seconds:F2} s, after "
                + $"{Work(bug, result)} of {bug.World}. The run has {shrunk.Moves.Length} events");
        if (!IsWatched || tells) Console.Out.WriteLine(line);
        else Console.Error.Write($"\r{line,-110}");
        if (shrunk is not null && tells) Story.Tell(bug.Stage, shrunk, Console.Out);
    }

    /// <summary>Checks that the bug search raises no false alarms. The search runs on a protocol with a harmless
    /// change, and must find no invariant violation.</summary>
    public void Spare(ZooBug control)
    {
        var result = control.Hunt(1, new(1_000, 400_000));
        _spared.Add((control, result));
        if (IsWatched) return;
        Console.Out.WriteLine(result.Found is null
            ? $"{control.Id} {control.Name} is harmless: {Work(control, result)} broke no invariant"
            : $"{control.Id} {control.Name} is harmless, but breaks {result.Found.Broken.Invariant}: the check is too "
                + $"strict");
    }

    /// <summary>Tests the bug search itself. This method adds a deliberately false invariant to the given bug's
    /// simulation, and checks that the search reports a violation.</summary>
    public void Sing(ZooBug bug)
    {
        var died = bug.Canary().Found?.Broken == Canaries.Dead;
        _canaries.Add((bug, died));
        if (!died)
            Console.Out.WriteLine($"the {bug.Engine} doesn't notice a false invariant in {bug.World}, so its other "
                + $"results there mean nothing");
    }

    /// <summary>Checks that no invariant is violated when the given bugs are switched off in their simulations. Each
    /// check may try ten times as many runs or states as a normal bug search.</summary>
    public void Watch(IReadOnlyCollection<ZooBug> bugs)
    {
        foreach (var bug in bugs.Where(a => a.Engine == ZooBug.ByExplorer)) Watch(bug);
        Parallel.ForEach(bugs.Where(a => a.Engine == ZooBug.BySimulation),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, Watch);
    }

    private void Watch(ZooBug bug)
    {
        var result = bug.HuntAny(2, Effort.Usual.Times(10));
        lock (_watched)
        {
            _watched.Add((bug, result));
            var verdict = result.Found is { } found ? $"BROKEN: {found.Broken}"
                : $"no broken invariant in {Work(bug, result)}{(result.IsWhole ? " (all of them)" : "")}";
            Console.Out.WriteLine($"{bug.World}, {bug.Engine}, correct rules: {verdict}, after {result.Seconds:F0} s");
        }
    }

    /// <summary>Prints one line with the totals of the search for known bugs. On a terminal, a table of the bugs comes
    /// first.</summary>
    public void Print()
    {
        if (IsWatched)
        {
            Console.Error.Write($"\r{"",-110}\r");
            var table = new Table().Border(TableBorder.Simple)
                .AddColumns("", "bug", "broken invariant", "engine", "world");
            table.AddColumn(new TableColumn("seconds").RightAligned())
                .AddColumn(new TableColumn("events").RightAligned());
            foreach (var h in _hunted)
                table.AddRow(h.ZooBug.Id, h.ZooBug.Name, h.Shrunk is { } shrunk ? $"[green]{shrunk.Broken.Invariant}[/]"
                    : "[red]NOT FOUND[/]", h.ZooBug.Engine, h.ZooBug.World.EscapeMarkup(),
                    h.Result.Seconds.ToString("F2", CultureInfo.InvariantCulture),
                        h.Shrunk?.Moves.Length.ToString(CultureInfo.InvariantCulture) ?? "");
            foreach (var (control, result) in _spared)
                table.AddRow("", control.Name, result.Found is null ? "none, as it should be"
                    : $"[red]{result.Found.Broken.Invariant}[/]", control.Engine, control.World.EscapeMarkup(), "", "");
            AnsiConsole.Write(table);
        }
        var killed = _hunted.Where(h => h.IsKilled).ToList();
        Console.Out.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"found {killed.Count} of {_hunted.Count} bugs, in {Median(_hunted.Select(h => h.Result.Seconds)):F2} s "
                + $"(median), at most {_hunted.Select(h => h.Result.Seconds).DefaultIfEmpty().Max():F2} s; events in a "
                + $"run: {Median(killed.Select(h => (double)h.Shrunk!.Moves.Length)):F0} (median); harmless changes "
                + $"without a finding: {_spared.Count(s => s.Result.Found is null)} of {_spared.Count}; false "
                + $"invariants found: {_canaries.Count(c => c.Died)} of {_canaries.Count}"));
    }

    /// <summary>Returns the results as JSON.</summary>
    public string ToJson() => new JsonObject
    {
        ["bugs"] = _hunted.ToJson(h => new JsonObject
        {
            ["id"] = h.ZooBug.Id,
            ["name"] = h.ZooBug.Name,
            ["killed"] = h.IsKilled,
            ["engine"] = h.ZooBug.Engine,
            ["world"] = h.ZooBug.World,
            ["seed"] = h.Seed,
            ["invariant"] = h.Shrunk?.Broken.Invariant,
            ["seconds"] = h.Result.Seconds,
            ["events"] = h.Shrunk?.Moves.Length,
            ["file"] = h.File,
        }),
        ["controls"] = _spared.ToJson(s => new JsonObject
        {
            ["id"] = s.Control.Id,
            ["survived"] = s.Result.Found is null,
        }),
        ["canary"] = _canaries.ToJson(c => new JsonObject
        {
            ["world"] = c.ZooBug.World,
            ["engine"] = c.ZooBug.Engine,
            ["died"] = c.Died,
        }),
        ["clean"] = _watched.ToJson(w => new JsonObject
        {
            ["world"] = w.ZooBug.World,
            ["engine"] = w.ZooBug.Engine,
            ["work"] = w.Result.Work,
            ["fixpoint"] = w.Result.IsWhole,
            ["seconds"] = w.Result.Seconds,
            ["violation"] = w.Result.Found?.Broken.ToString(),
        }),
    }.ToJsonString();

    private static bool IsWatched => !Console.IsOutputRedirected && !Console.IsErrorRedirected;

    private static string Work(ZooBug bug, HuntResult result) =>
        string.Create(CultureInfo.InvariantCulture, $"{result.Work:N0} ")
            + (bug.Engine == ZooBug.BySimulation ? "runs" : "states");

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted.Count == 0 ? 0 : (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}
