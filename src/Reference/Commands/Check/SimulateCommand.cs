using System.CommandLine;
using System.Diagnostics;
using Reference.Deterministic;
using Reference.Deterministic.Rewriting;
using Reference.Deterministic.Runs;

namespace Reference.Commands;

/// <summary>The command <c>simulate</c> runs whole clusters with faults in one process. The seed determines everything
/// that happens.</summary>
public static class SimulateCommand
{
    private const string Folder = "counterexamples";

    public static Command Make()
    {
        var seed = new Option<int?>("--seed")
        {
            Description = "The same seed gives exactly the same runs. Without this option, the seed is random.",
            CustomParser = argument => NumberRange.Read(argument, "--seed", 0, int.MaxValue),
        };
        var minutes = new Option<int>("--minutes")
        {
            Description = "How many simulated minutes the faults go on. Every ten minutes, a new cluster starts.",
            DefaultValueFactory = _ => 100,
            CustomParser = argument => NumberRange.Read(argument, "--minutes", 1, 1_000_000),
        };
        var json = new Option<string?>("--json") { Description = "Write the result to this file as JSON." };
        var bug = new Option<string?>("--bug")
        {
            Description = "Put a bug into the servers, to show that the checks find it. "
                + string.Join(' ', PlantedBug.All.Select(b => $"{b.Name}: {b.Description}")),
        };
        bug.AcceptOnlyFromAmong([.. PlantedBug.All.Select(b => b.Name)]);
        var command = new Command("simulate", "Run real servers and clients in one process, with a simulated network, "
            + "disks and clocks, and with random faults. Example: simulate --seed 1 --minutes 100. Exit code 0: the "
            + "cluster kept all its promises. 1: the cluster broke a promise.")
        {
            seed, minutes, json, bug,
        };
        command.SetAction(parsed => !SimulationRuntime.IsConfigured
            ? SimulationRuntime.Run(parsed.Tokens.Select(token => token.Value))
            : Search(parsed.GetValue(seed) ?? Random.Shared.Next(100_000), parsed.GetValue(minutes),
                parsed.GetValue(bug), parsed.GetValue(json)));
        return command;
    }

    private static int Search(int seed, int minutes, string? bug, string? json)
    {
        Screen.Line($"seed {seed}: simulating three ensemble servers, three brokers and their clients", "bold");
        var watch = Stopwatch.StartNew();
        var simulator = new Simulator(PlantedBug.Named(bug));
        var runs = simulator.RunAll(Plan.Draw(seed, minutes));
        var report = Report.Of(seed, bug, runs);
        Screen.Line($"{report.Minutes:N0} simulated minutes in {watch.Elapsed.TotalSeconds:F1} s: {report.Faults:N0} "
            + $"faults, {report.Requests:N0} client requests, {report.Acknowledged:N0} acknowledged writes");
        Screen.Line($"fewest in one minute: faults {report.FewestFaults}, client requests {report.FewestRequests}");
        Screen.Line($"hash of all network traffic: {report.Digest}");
        if (runs[^1].HasFailed) report = ShrinkAndSave(simulator, report, runs[^1]);
        else Screen.Line("the cluster kept all its promises", "bold green");
        if (json is not null) report.Save(json);
        return report.Failure is null ? 0 : 1;
    }

    /// <summary>Removes unnecessary faults from a failed run, prints the run's timeline, and saves the run to a file.
    /// Returns a copy of the report that includes the simplified run.</summary>
    private static Report ShrinkAndSave(Simulator simulator, Report report, Outcome failed)
    {
        Screen.Line($"a run with {failed.Plan.Faults.Length} faults failed: removing unnecessary faults", "bold red");
        var shrunk = simulator.Shrink(failed);
        foreach (var line in Timeline.Of(shrunk, withLogs: false)) Console.WriteLine(line);
        report = report with { Failure = shrunk.Plan, Findings = shrunk.Findings };
        var file = Path.Combine(Folder, $"simulate-{report.Seed}.json");
        report.Save(file);
        Screen.Line($"To repeat this run and see the servers' logs: replay {file}");
        return report;
    }
}
