using Reference.Checking.Observed;
using Reference.Deterministic.Machines;
using Reference.Deterministic.Runs;

namespace Reference.Deterministic.Watching.Hosts;

/// <summary>One process of a server, as the checks of <see cref="HostProperties"/> see it.</summary>
internal sealed class WatchedHost(ClusterRun run, Server server)
{
    private readonly int _refusals = server.Disk.Refusals;

    public ClusterRun Run => run;

    public Server Server => server;

    public Disk Disk => server.Disk;

    /// <summary>The checks' own choices, which leave those of the run as they are.</summary>
    public Random Random { get; } = new((int)run.Scheduler.Steps);

    public Deadlines Timers => field ??= new(this);

    public Deadlines DiskWork => field ??= new(this) { WaitForFlushes = true };

    /// <summary>Whether the process is ending, or has had a reason to, so that it owes its cores nothing.</summary>
    public bool IsExcused =>
        field |= server.IsStopping || server.IsCorrupted || server.FailedCalls.Count > 0 || Disk.Refusals > _refusals;

    public void Report(Property property, string facts) =>
        run.Checker.Report(property.BrokenBy($"{server.Name}: {facts}"));
}
