using Reference.Deterministic.Scheduling;

namespace Reference.Deterministic.Runs;

/// <summary>Injects faults, such as crashes and broken links, into a simulated cluster.</summary>
/// <remarks>No protocol keeps data if too many copies are destroyed. So at most one ensemble server and one broker may
/// be missing acknowledged data at a time. A fault that would exceed this limit only kills the server's
/// process.</remarks>
internal sealed class Injector(ClusterRun run)
{
    private const int StallBeforePowerLossMs = 1000, ShutdownMs = 5000, MaxJumpMs = 3_600_000, NearMs = 1000;
    private const int CorruptUntilMs = 55_000;       // measured from the start of the current minute

    private readonly List<(Server Server, bool IsReal)> _lostData = [];
    private readonly List<Server> _faulty = [];
    private readonly List<long> _beginningsMs = [];
    private readonly List<(int Machine, FaultKind Kind)> _active = [];

    /// <summary>The number of milliseconds until the test clients begin a burst of requests, or a negative number while
    /// a burst is in progress. Each burst starts one second before a fault begins, and lasts two seconds.</summary>
    public long UntilBurstMs => _beginningsMs
        .Select(at => at - run.Scheduler.NowUs / 1000)
        .Where(left => left > -NearMs)
        .DefaultIfEmpty(Plan.MinuteMs).Min() - NearMs;

    /// <summary>Whether a server has lost acknowledged data, and may not have copied it back yet.</summary>
    public bool IsDataMissing => _lostData.Count > 0;

    /// <summary>Whether faults afflict at most one ensemble server and one broker.</summary>
    public bool IsSurvivable => _faulty.Distinct().CountBy(server => server.IsBroker).All(kind => kind.Value <= 1);

    /// <summary>Tells the fault injector that the cluster has recovered from all data losses. Between two calls, the
    /// injector destroys data on at most one broker and one ZooKeeper server.</summary>
    public void Recovered() => _lostData.Clear();

    /// <summary>Waits until the fault's scheduled time, injects the fault, and later ends it.</summary>
    public async Task InjectAsync(Fault fault)
    {
        _beginningsMs.Add(run.Scheduler.NowUs / 1000 + fault.AtMs % Plan.MinuteMs);
        await Sleep(fault.AtMs % Plan.MinuteMs);
        fault = fault with { Machine = await run.Cues.AwaitAsync(fault) };
        var server = run.Servers[fault.Machine - 1];
        _faulty.Add(server);
        await ((TryAdmit(server, fault.Kind) ? fault.Kind : FaultKind.Kill) switch
        {
            FaultKind.Kill => Kill(server, fault, "the process is killed"),
            FaultKind.Shutdown => ShutDown(server, fault),
            FaultKind.Pause => Pause(server, fault),
            FaultKind.PowerLoss => LosePower(server, fault),
            FaultKind.EmptyDisk => Kill(server, fault, "the process is killed", server.EmptyOneFolder),
            FaultKind.RottenDisk => Corrupt(server, fault),
            FaultKind.FullDisk => Hold(server, fault, "the disk is full", on => server.Disk.IsFull = on),
            FaultKind.StalledDisk => Stall(server, fault.LastsMs),
            FaultKind.OneWayLink => Cut(server, fault, $"no packet reaches {Plan.NameOf(fault.Other)}",
                [(fault.Machine, fault.Other)]),
            FaultKind.Isolation => Cut(server, fault, "no packet arrives or leaves", LinksOf(fault.Machine)),
            FaultKind.Reset => Reset(server),
            FaultKind.ClockJump => Jump(server, fault, run.Scheduler.Random.Next(-MaxJumpMs, MaxJumpMs)),
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        });
        _faulty.Remove(server);
    }

    private bool TryAdmit(Server server, FaultKind kind)
    {
        var losesData = kind is FaultKind.EmptyDisk or FaultKind.RottenDisk
            || (kind == FaultKind.PowerLoss && server.IsBroker && !run.Plan.BrokersFlush);
        // A broker that has flushed everything can't know that after a power failure. That does no harm unless another
        // has really lost data, because the controller then waits for an operator.
        if (!losesData && !(kind == FaultKind.PowerLoss && server.IsBroker)) return true;
        if (_lostData.Any(other => other.Server != server && other.Server.IsBroker == server.IsBroker
            && (other.IsReal || losesData))) return false;
        _lostData.Add((server, losesData));
        return true;
    }

    private static async Task Kill(Server server, Fault fault, string what, Action? damage = null,
        bool losesPower = false)
    {
        server.Log(LogLine.OfFault, what);
        server.Kill(losesPower);
        damage?.Invoke();
        server.Outages++;
        await Sleep(fault.LastsMs);
        server.Outages--;
        server.Start();
    }

    /// <summary>Kills a ZooKeeper server or a broker, and flips a bit on its disk. A broker might never notice the
    /// damage, so its disk is later erased if it is still damaged. That forces the broker to copy the data again while
    /// intact replicas still exist.</summary>
    private async Task Corrupt(Server server, Fault fault)
    {
        var replacement = Sleep(Math.Max(0, CorruptUntilMs - fault.AtMs % Plan.MinuteMs));
        await Kill(server, fault, "the process is killed", () => BitRot.FlipRandomBit(server, run.Scheduler.Random));
        await replacement;
        if (server is { IsBroker: true, IsCorrupted: true })
            await Kill(server, fault with { LastsMs = 0 }, "the process is killed", server.EmptyDisk);
    }

    private static async Task ShutDown(Server server, Fault fault)
    {
        server.Log(LogLine.OfFault, "the process is asked to shut down");
        server.Stop();
        await Sleep(Math.Min(fault.LastsMs, ShutdownMs));
        await Kill(server, fault, server.Process is null ? "the process has ended" : "the process is killed");
    }

    /// <summary>Stalls a server's disk, and then cuts the server's power. The stall makes it likely that the power
    /// fails during a flush.</summary>
    private async Task LosePower(Server server, Fault fault)
    {
        if (fault.Cue is null) await Stall(server, StallBeforePowerLossMs);
        await Kill(server, fault, "the machine loses power", losesPower: true);
    }

    private Task Stall(Server server, int ms)
    {
        server.Log(LogLine.OfFault, $"the disk finishes no flush for {ms} ms");
        server.Disk.StalledUntilUs = Math.Max(server.Disk.StalledUntilUs, run.Scheduler.NowUs + ms * 1000L);
        return Sleep(ms);
    }

    private Task Reset(Server server)
    {
        server.Log(LogLine.OfFault, "all connections break");
        run.Network.Reset(server.Machine);
        return Task.CompletedTask;
    }

    private Task Pause(Server server, Fault fault) => Hold(server, fault, "the process is paused", on =>
    {
        if (on) server.Process?.Pause();
        else server.Process?.Resume();
    });

    private static Task Jump(Server server, Fault fault, int ms) =>
        Switch(server, fault, $"the clock is wrong by {ms / 1000} s", on => server.Clock.Jump(on ? ms : -ms));

    private Task Cut(Server server, Fault fault, string what, (int, int)[] links) => Switch(server, fault, what, on =>
    {
        foreach (var (from, to) in links)
            if (on) run.Network.Cut(from, to);
            else run.Network.Repair(from, to);
    });

    private static (int, int)[] LinksOf(int machine) => [.. Enumerable.Range(1, Plan.Clients).Except([machine])
        .SelectMany(other => new[] { (machine, other), (other, machine) })];

    /// <summary>Injects a temporary fault into a simulated machine. If faults of the same kind overlap, the machine
    /// stays faulty until all of them have ended.</summary>
    private Task Hold(Server server, Fault fault, string what, Action<bool> set) => Switch(server, fault, what, on =>
    {
        var key = (fault.Machine, fault.Kind);
        if (on) _active.Add(key);
        else _active.Remove(key);
        set(_active.Contains(key));
    });

    /// <summary>Injects a fault, waits for the fault's duration, and then removes the fault.</summary>
    private static async Task Switch(Server server, Fault fault, string what, Action<bool> set)
    {
        server.Log(LogLine.OfFault, what);
        set(true);
        await Sleep(fault.LastsMs);
        server.Log(LogLine.OfRepair, $"this fault ends: {what}");
        set(false);
    }

    private static Task Sleep(int ms) => Process.Running.Sleep(ms * 1000L);
}
