using System.Diagnostics;
using Reference.Checking.Tools.Coyote;
using Reference.Simulation;

namespace Reference.Systematic.Coyote;

/// <summary>Runs Microsoft Coyote in several processes at the same time, one for each processor.</summary>
/// <remarks>Coyote lets only one thread run at a time. Each process is pinned to one processor, which makes thread
/// switches three times as fast.</remarks>
public static class CoyoteProcesses
{
    /// <summary>Parallel Coyote test processes get random seeds that differ by this amount. If the seeds were close
    /// together, the processes would repeat each other's runs.</summary>
    private const uint SeedDistance = 10_000_000;

    /// <summary>Environment variables that tune the .NET runtime of the Coyote processes. They cut the time of a search
    /// for bugs by a third.</summary>
    private static readonly (string Name, string Value)[] RuntimeSettings =
    [
        ("DOTNET_TieredPGO", "0"),
        ("DOTNET_TC_CallCountingDelayMs", "0"),
        ("DOTNET_gcConcurrent", "0"),
        ("DOTNET_GCgen0size", "0x4000000"),
    ];

    /// <summary>The default number of Coyote processes, which is one for each CPU.</summary>
    public static int DefaultCount => Environment.ProcessorCount;

    /// <summary>Starts several processes in which Microsoft Coyote looks for bugs in a simulation. Each process has its
    /// own seed.</summary>
    public static CoyoteReport Explore(
        string world, string strategy, uint iterations, uint seed, bool canary = false, int processes = 0) =>
        Run([world, .. canary ? ["--canary"] : (string[])[]], strategy, iterations, seed, processes);

    /// <summary>Starts several processes in which Microsoft Coyote looks for bugs in the production code of the
    /// ensemble server. Each process has its own seed.</summary>
    public static CoyoteReport Explore(
        HostSetup setup, string strategy, uint iterations, uint seed, int processes = 0) =>
        Run([setup.Name, "--disk", $"{setup.Disk}", .. setup.Canary ? ["--canary"] : (string[])[]],
            strategy, iterations, seed, processes);

    /// <summary>Uses Microsoft Coyote to look for concurrency bugs in our ZooKeeper server, without starting a child
    /// process. <c>json</c> is an optional file path. As soon as Coyote finds a bug, the method writes a report to that
    /// file.</summary>
    public static CoyoteReport ExploreInProcess(
        HostSetup setup, string strategy, uint iterations, uint seed, string? json)
    {
        return Of(HostExploration.Run(setup, CoyoteStrategies.Of(strategy, iterations, seed), strategy, broken =>
        {
            if (json is not null) File.WriteAllText(json, Of(broken).ToJson());
        }));

        static CoyoteReport Of(HostReport report) =>
            new(report.World, report.Strategy, report.Iterations, report.Seconds, report.Bugs, report.Uncontrolled,
                report.Reached, report.Bug);
    }

    private static CoyoteReport Run(string[] arguments, string strategy, uint iterations, uint seed, int processes)
    {
        var program = typeof(CoyoteProcesses).Assembly.Location;
        var count = (uint)Math.Max(1, Math.Min(processes > 0 ? processes : DefaultCount, iterations));
        var clock = Stopwatch.StartNew();
        var running = new List<Child>();
        try
        {
            for (var at = 0u; at < count; at++)
            {
                var share = iterations / count + (at < iterations % count ? 1u : 0u);
                var own = seed + at * SeedDistance;
                running.Add(new(program,
                    [.. arguments, "--iterations", $"{share}", "--strategy", strategy, "--seed", $"{own}", "--here"],
                    processor: (int)at % Environment.ProcessorCount));
            }
            var merged = running.Select(r => r.WaitForReport()).Aggregate((a, b) => a.Merge(b));
            return merged with { Seconds = clock.Elapsed.TotalSeconds };
        }
        finally
        {
            foreach (var child in running) child.Dispose();
        }
    }

    private sealed class Child : IDisposable
    {
        private readonly string _json = Path.GetTempFileName();
        private readonly Process _process;
        private readonly Task<string> _output, _errors;

        public Child(string program, string[] arguments, int processor)
        {
            var host = Environment.ProcessPath is { } path && Path.GetFileNameWithoutExtension(path) == "dotnet"
                ? path
                : "dotnet";
            var start = new ProcessStartInfo(host, ["exec", program, CoyoteCommand.Name, .. arguments, "--json", _json])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            foreach (var (name, value) in RuntimeSettings) start.Environment[name] = value;
            _process = Process.Start(start)!;
            if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows()) _process.ProcessorAffinity = 1 << processor;
            (_output, _errors) = (_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
        }

        /// <summary>Waits until the process ends, and returns its results.</summary>
        public CoyoteReport WaitForReport()
        {
            _process.WaitForExit();
            var text = File.ReadAllText(_json);
            if (text.Length > 0) return CoyoteReport.FromJson(text);
            throw new InvalidOperationException(
                $"a process of the exploration failed with exit code {_process.ExitCode}: "
                + $"{_output.Result}{_errors.Result}");
        }

        public void Dispose()
        {
            if (!_process.HasExited) _process.Kill();
            _process.Dispose();
            File.Delete(_json);
        }
    }
}
