using System.CommandLine;
using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Simulation;

namespace Reference.Systematic.Coyote;

/// <summary>The command <c>coyote</c> lets Microsoft Coyote look for bugs in the protocol's state machines and in the
/// production code of the ensemble server.</summary>
public static class CoyoteCommand
{
    public const string Name = "coyote";

    private const uint CoreIterations = 10_000, HostIterations = 1_000;

    public static Command Make()
    {
        var cores = string.Join(", ", CoreWorlds.Names);
        var servers = string.Join(", ", HostSetup.All.Select(h => h.Name));
        var world = new Argument<string?>("world")
        {
            Description = $"The world to explore. Cores: {cores}. Real servers: {servers}. The default is all worlds.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var iterations = new Option<uint?>("--iterations")
        {
            Description = "The number of schedules for each world. "
                + $"The default is {CoreIterations} for cores, and {HostIterations} for real servers.",
        };
        var strategy = new Option<string>("--strategy")
        {
            Description = "How Coyote chooses the order of events: " + string.Join(", ", CoyoteStrategies.Names) + ".",
            DefaultValueFactory = _ => "random",
        };
        var seed = new Option<uint>("--seed")
        {
            Description = "The seed of all random choices.",
            DefaultValueFactory = _ => 1,
        };
        var disk = new Option<DiskKind>("--disk")
        {
            Description = "The disks of the real servers. Any value but Sound is a fault that Coyote must find.",
            DefaultValueFactory = _ => DiskKind.Sound,
        };
        var canary = new Option<bool>("--canary") { Description = "Add a false invariant, which Coyote must report." };
        var processes = new Option<int>("--processes")
        {
            Description = "The number of processes that explore in parallel. Each has its own seed.",
            DefaultValueFactory = _ => CoyoteProcesses.DefaultCount,
        };
        var here = new Option<bool>("--here") { Description = "Explore only in this process.", Hidden = true };
        var json = new Option<string?>("--json") { Description = "Write the results to this file as JSON." };
        var command = new Command(Name,
            "Run cores or real servers with Microsoft Coyote, which tries many orders of events.")
        {
            world, iterations, strategy, seed, disk, canary, processes, here, json,
        };
        command.SetAction(parsed =>
        {
            var (name, how) = (parsed.GetValue(world), parsed.GetValue(strategy)!);
            string[] all = [.. CoreWorlds.Names, .. HostSetup.All.Select(h => h.Name)];
            if (name is not null && !all.Contains(name))
                return UsageError($"There is no world '{name}'. Choose one of these: {string.Join(", ", all)}.");
            if (!CoyoteStrategies.Names.Contains(how))
                return UsageError($"There is no strategy '{how}'. Choose one of these: "
                    + $"{string.Join(", ", CoyoteStrategies.Names)}.");
            List<CoyoteReport> reports = [];
            foreach (var one in name is null ? all : [name])
            {
                var hosts = HostSetup.All.SingleOrDefault(h => h.Name == one);
                var count = parsed.GetValue(iterations) ?? (hosts is null ? CoreIterations : HostIterations);
                var configured = hosts is null
                    ? null
                    : hosts with { Disk = parsed.GetValue(disk), Canary = parsed.GetValue(canary) };
                var report = (configured, parsed.GetValue(here)) switch
                {
                    (null, true) => CoreWorlds.Explore(one, how, count, parsed.GetValue(seed), parsed.GetValue(canary)),
                    (null, false) => CoyoteProcesses.Explore(
                        one, how, count, parsed.GetValue(seed), parsed.GetValue(canary), parsed.GetValue(processes)),
                    ({ } setup, true) => CoyoteProcesses.ExploreInProcess(
                        setup, how, count, parsed.GetValue(seed), parsed.GetValue(json)),
                    ({ } setup, false) =>
                        CoyoteProcesses.Explore(setup, how, count, parsed.GetValue(seed), parsed.GetValue(processes)),
                };
                Console.Out.WriteLine(report);
                foreach (var call in report.Uncontrolled)
                    Console.Out.WriteLine($"  a call that Coyote can't control: {call}");
                reports.Add(report);
            }
            if (parsed.GetValue(json) is { } file)
                File.WriteAllText(file,
                    name is null ? $"[{string.Join(",\n", reports.Select(r => r.ToJson()))}]" : reports[0].ToJson());
            return reports.Any(r => r.Bugs > 0) ? 1 : 0;
        });
        return command;
    }

    private static int UsageError(string what)
    {
        Console.Error.WriteLine(what);
        return 2;
    }
}
