using Reference.Deterministic.Machines;
using Reference.Deterministic.Scheduling;

namespace Reference.Deterministic.Runs;

/// <summary>Injects faults, such as crashes and broken links, into a simulated cluster.</summary>
/// <remarks>No protocol keeps data if too many copies are destroyed. So at most one ensemble server and one broker may
/// be missing acknowledged data at a time. A fault that would exceed this limit only kills the server's
/// process.</remarks>
internal sealed class ClusterFaultInjector(ClusterSimulation run)
{
    public const int ThinBytesPerSecond = 20_000, MtuBytes = 1400;

    private const int StallBeforePowerLossMs = 1000, ShutdownMs = 5000, MaxJumpMs = 3_600_000, NearMs = 1000;
    private const int CueMs = 2000, MaxCrawlMs = 4000, CorruptMs = 12_000, TrapsAloneMs = 45_000;
    private const int CrashesAgainOneIn = 4;

    private readonly List<ServerMachine> _lostData = [];
    private readonly List<ServerMachine> _faulty = [];
    private readonly List<long> _beginningsMs = [];
    private readonly List<(int Machine, FaultKind Kind)> _active = [];

    /// <summary>The number of milliseconds until the test clients begin a burst of requests, or a negative number while
    /// a burst is in progress. Each burst starts one second before a fault begins, and lasts two seconds.</summary>
    public long UntilBurstMs => _beginningsMs
        .Select(at => at - run.Scheduler.NowUs / 1000)
        .Where(left => left > -NearMs)
        .DefaultIfEmpty(Plan.MinuteMs).Min() - NearMs;

    public IoFaultInjector Calls => field ??= new(run, EndProcess);

    /// <summary>Whether a server has lost acknowledged data, and may not have copied it back yet.</summary>
    public bool IsDataMissing => _lostData.Count > 0;

    /// <summary>Whether at most one ensemble server and one broker have an active fault. A broker that has ended
    /// because a call failed counts until it has restarted. An ensemble server that has lost its disk counts until it
    /// has its vote back, because it is part of no quorum before that.</summary>
    public bool IsSurvivable => _faulty.Union(run.Servers.Where(server => server is { IsBroker: true, Process: null }))
        .Union(_lostData.Where(lost => lost.IsInEnsemble && !run.Ensemble.HasVote(lost.Id)))
        .CountBy(server => server.IsBroker).All(kind => kind.Value <= 1);

    /// <summary>Tells the fault injector that the cluster has recovered from all data losses. Between two calls, the
    /// injector destroys data on at most one broker and one ZooKeeper server.</summary>
    public void Recovered() => _lostData.Clear();

    /// <summary>Injects each of a minute's faults at its time, and later ends it.</summary>
    public async Task InjectAsync(List<Fault> faults)
    {
        if (run.Plan.Mix?.Focus == FaultFocus.HalfDead)
        {
            foreach (var phase in faults.GroupBy(f => (f.AtMs / LastingFaults.PhaseMs, f.Kind == FaultKind.WrongMtu)))
                await LiveWith([.. phase]);
            return;
        }
        var operated = OperateAsync(faults.FindAll(fault => fault.Procedure is not null));
        faults = faults.FindAll(fault => fault.Procedure is null);
        var timed = faults.FindAll(fault => fault.Trap is null);
        var (never, begun) = (new TaskCompletionSource().Task, timed.ConvertAll(_ => new TaskCompletionSource()));
        var ended = timed.Count == 0 && faults.Count > 0 ? Sleep(TrapsAloneMs)
            : Substitutes.ForTask.WhenAll(timed.Select((fault, i) => InjectAsync(fault,
                fault.Relieves && i > 0 ? begun[i - 1].Task : Task.CompletedTask, begun[i],
                timed.ElementAtOrDefault(i + 1) is { Relieves: true } ? begun[i + 1].Task : never)));
        await Substitutes.ForTask.WhenAll([ended, .. faults.Except(timed).Select(fault => SetTrap(fault, ended))]);
        await operated;
    }

    private async Task OperateAsync(List<Fault> procedures)
    {
        if (procedures is not [var first, ..]) return;
        var (server, earlier) = (run.ServerOn(first.Machine), _lostData.Count);
        _lostData.Add(server);
        // A loss that is admitted during this wait may happen only after it.
        if (earlier > 0 && await run.AwaitRecovery()) _lostData.RemoveRange(0, earlier);
        foreach (var fault in procedures) await run.Operator.PerformAsync(fault.Procedure!.Value, server);
    }

    /// <summary>Injects faults that end only once the clients have shown that they can live with them.</summary>
    private async Task LiveWith(List<Fault> phase)
    {
        var survived = new TaskCompletionSource();
        var ended = Substitutes.ForTask.WhenAll(phase.Select(fault => InjectAsync(fault with
        {
            AtMs = fault.AtMs % LastingFaults.PhaseMs,
            LastsMs = fault.Kind is FaultKind.Kill or FaultKind.Isolation ? fault.LastsMs : 10 * Plan.MinuteMs,
        }, Task.CompletedTask, new(), survived.Task)));
        if (phase[0].Kind == FaultKind.WrongMtu) await run.Survival!.AwaitWritesAboveMtuAsync(afterMs: CueMs);
        await (phase.Find(fault => fault.Kind == FaultKind.ThinLinks) is { } thin
            ? run.Survival!.AwaitLargeWriteAsync(run.ServerOn(thin.Machine))
            : run.Survival!.AwaitWritersAsync("servers were half-dead", run.Scheduler.Random.Any(5000, 8000, 17_000)));
        foreach (var fault in phase.Where(fault => fault.Kind == FaultKind.WrongMtu && Plan.IsBroker(fault.Machine)))
            await run.Bystander.AwaitRefusalsAsync(run.ServerOn(fault.Machine));
        survived.SetResult();
        await ended;
        await run.AwaitRecovery();
    }

    private async Task SetTrap(Fault fault, Task expired)
    {
        await Sleep(fault.AtMs % Plan.MinuteMs);
        await run.IoFaults.SetAsync(fault.Trap!, async call =>
        {
            _faulty.Add(call.Server);
            await Calls.InjectAsync(call, fault);
            _faulty.Remove(call.Server);
        }, expired);
    }

    /// <summary>Ends a process that has made its last call, perhaps with its machine.</summary>
    private Task EndProcess(ServerMachine server, Fault fault)
    {
        var losesPower = run.Scheduler.Random.Next(2) == 0 && TryAdmit(server, FaultKind.PowerLoss);
        return Kill(new(server, fault, new TaskCompletionSource().Task),
            losesPower ? "the machine loses power" : "the process is killed", losesPower: losesPower);
    }

    private async Task InjectAsync(Fault fault, Task turn, TaskCompletionSource begun, Task relieved)
    {
        _beginningsMs.Add(run.Scheduler.NowUs / 1000 + fault.AtMs % Plan.MinuteMs);
        await Sleep(fault.AtMs % Plan.MinuteMs);
        await turn;
        // A reconfiguration takes only milliseconds, so a fault must wait for one in order to hit it.
        if (run.Members is not null && fault.Cue == nameof(Zab.Proposed))
            fault = fault with { Cue = nameof(Zab.MemberConfig) };
        if (fault.Cue is not null && await run.Triggers.AwaitAsync(fault.Cue, CueMs) is > 0 and var machine)
            fault = fault with { Machine = machine };
        fault = fault with { Machine = run.Plan.HostOf(fault.Machine), Other = run.Plan.HostOf(fault.Other) };
        var server = run.ServerOn(fault.Machine);
        var hit = new InjectedFault(server, fault, relieved);
        _faulty.Add(server);
        Process.Running.Post(begun.SetResult);
        await ((TryAdmit(server, fault.Kind) ? fault.Kind : FaultKind.Kill) switch
        {
            FaultKind.Kill => Kill(hit, "the process is killed"),
            FaultKind.Shutdown => ShutDown(hit),
            FaultKind.Pause => Pause(hit),
            FaultKind.PowerLoss => LosePower(hit),
            FaultKind.EmptyDisk => Kill(hit, "the process is killed", server.EmptyOneFolder),
            FaultKind.RottenDisk => Corrupt(hit),
            FaultKind.FullDisk => Hold(hit, "the disk is full",
                on => (server.Disk.IsFull, server.Disk.FullFolder) = (on, fault.Folder ?? "")),
            FaultKind.StalledDisk => Stall(hit),
            FaultKind.OneWayLink => Cut(hit, $"no packet reaches {Plan.NameOf(fault.Other)}",
                [(fault.Machine, fault.Other)]),
            FaultKind.Isolation => Cut(hit, "no packet arrives or leaves"
                + (fault.Other > 0 ? $", except those of the {Plan.NameOf(fault.Other)}" : ""), LinksOf(fault)),
            FaultKind.Reset => Reset(server),
            FaultKind.ClockJump => Jump(hit, run.Scheduler.Random.Next(-MaxJumpMs, MaxJumpMs)),
            FaultKind.CrawlingDisk => Crawl(hit, run.Scheduler.Random.Next(MaxCrawlMs)),
            FaultKind.Refusal => AmongPeers(hit, "its peers refuse its connections",
                (peer, on) => Block(fault.Machine, peer, refuses: true, on)),
            FaultKind.Unreachable => AmongPeers(hit, "the connections of its peers are dropped",
                (peer, on) => Block(peer, fault.Machine, refuses: false, on)),
            FaultKind.Severance => AmongPeers(hit, "it is cut from its peers", (peer, on) =>
            {
                Block(fault.Machine, peer, refuses: false, on);
                Block(peer, fault.Machine, refuses: false, on);
            }),
            FaultKind.DeadLinks => AmongPeers(hit, "its open connections with its peers fall silent", (peer, on) =>
            {
                if (on) run.Network.Deaden(fault.Machine, peer);
            }),
            FaultKind.PartialNetwork => Cut(hit, new(fault.Links)),
            FaultKind.WrongMtu => LoseLargePackets(hit),
            FaultKind.ThinLinks => Thin(hit),
            FaultKind.SlowMove => run.Bystander.MoveAsync(server, fault.LastsMs),
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        });
        _faulty.Remove(server);
    }

    private bool TryAdmit(ServerMachine server, FaultKind kind)
    {
        if (run.Plan.Mix is { HasOperator: true } && kind is FaultKind.EmptyDisk or FaultKind.RottenDisk) return false;
        var losesData = kind is FaultKind.EmptyDisk or FaultKind.RottenDisk
            || (kind == FaultKind.PowerLoss && server.IsBroker && !run.Plan.BrokersFlush);
        if (!losesData) return true;
        if (_lostData.Any(other => other != server && other.IsBroker == server.IsBroker)) return false;
        _lostData.Add(server);
        return true;
    }

    private static async Task Kill(InjectedFault hit, string what, Action? damage = null, bool losesPower = false)
    {
        hit.Server.Log(LogLine.OfFault, what);
        hit.Server.Kill(losesPower);
        damage?.Invoke();
        hit.Server.Outages++;
        await hit.LastAsync();
        hit.Server.Outages--;
        hit.Server.Start();
    }

    /// <summary>Kills a ZooKeeper server or a broker, and damages a file. A broker might never notice the
    /// damage, so its disk is later erased if it is still damaged. That forces the broker to copy the data again while
    /// intact replicas still exist.</summary>
    private async Task Corrupt(InjectedFault hit)
    {
        var replacement = Sleep(CorruptMs);
        await Kill(hit, "the process is killed", () => BitRot.Damage(hit.Server, run.Scheduler.Random));
        await replacement;
        if (hit.Server is { IsBroker: true, IsCorrupted: true })
            await Kill(hit with { Relieved = Task.CompletedTask }, "the process is killed", hit.Server.EmptyDisk);
    }

    private static async Task ShutDown(InjectedFault hit)
    {
        hit.Server.Log(LogLine.OfFault, "the process is asked to shut down");
        hit.Server.Stop();
        await Sleep(Math.Min(hit.Fault.LastsMs, ShutdownMs));
        await Kill(hit, hit.Server.Process is null ? "the process has ended" : "the process is killed");
    }

    /// <summary>Stalls a server's disk, and then cuts the server's power. The stall makes it likely that the power
    /// fails during a flush. Some brokers then crash again, before a controller has heard of it.</summary>
    private async Task LosePower(InjectedFault hit)
    {
        if (hit.Fault.Cue is null)
        {
            // The stall outlasts the process, so that no flush ends just before the power fails.
            hit.Server.Disk.StallFlushes(Sleep(StallBeforePowerLossMs + 1));
            await Sleep(StallBeforePowerLossMs);
        }
        await Kill(hit, "the machine loses power", losesPower: true);
        if (hit.Server is { IsBroker: true, IsHurried: true } && run.Scheduler.Random.Next(CrashesAgainOneIn) == 0
            && await run.Triggers.AwaitAsync(hit.Server.CueOfRecovery, CueMs) > 0)
            await Kill(hit with { Relieved = Task.CompletedTask }, "the process is killed");
    }

    private static Task Stall(InjectedFault hit)
    {
        var ended = new TaskCompletionSource();
        return Switch(hit, "the disk finishes no flush", on =>
        {
            if (on) hit.Server.Disk.StallFlushes(ended.Task);
            else ended.SetResult();
        });
    }

    private static Task Crawl(InjectedFault hit, int ms) => Switch(hit, $"each flush takes {ms} ms longer",
        on => hit.Server.Disk.SlownessUs += (on ? ms : -ms) * 1000L);

    /// <summary>
    /// Injects a fault into the links between a server and its peers: the other brokers, or the other ensemble servers.
    /// </summary>
    private Task AmongPeers(InjectedFault hit, string what, Action<int, bool> set) => Switch(hit, what, on =>
    {
        foreach (var peer in run.Servers.Where(peer => peer != hit.Server && peer.IsBroker == hit.Server.IsBroker))
            set(peer.Machine, on);
    });

    /// <summary>Hits the links to the server's peers. For a broker, it may hit those to the ensemble too, or instead.
    /// </summary>
    private Task LoseLargePackets(InjectedFault hit)
    {
        var (toPeers, toEnsemble, others) = (hit.Server.IsBroker ? run.Scheduler.Random.Next(3) : 0) switch
        {
            0 => (true, false, "its peers"),
            1 => (false, true, "the ensemble"),
            _ => (true, true, "all servers"),
        };
        return Switch(hit, $"its links to {others} lose packets above {MtuBytes:N0} bytes", on =>
        {
            foreach (var other in run.Servers.Where(other => other != hit.Server))
                if ((toPeers && other.IsBroker == hit.Server.IsBroker) || (toEnsemble && other.IsInEnsemble))
                    run.Network.LinkOf(hit.Fault.Machine, other.Machine).MaxPacketBytes =
                        run.Network.LinkOf(other.Machine, hit.Fault.Machine).MaxPacketBytes =
                            on ? MtuBytes : OneWayLink.Unlimited;
        });
    }

    /// <summary>Spares a broker's clients, because a producer's timeout must cover its whole batch.</summary>
    private Task Thin(InjectedFault hit) => Switch(hit, $"its links carry {ThinBytesPerSecond:N0} bytes a second", on =>
    {
        foreach (var (from, to) in LinksOf(hit.Fault with { Other = hit.Server.IsBroker ? Plan.Clients : 0 }))
            run.Network.LinkOf(from, to).BytesPerSecond = on ? ThinBytesPerSecond : OneWayLink.Unlimited;
    });

    private void Block(int from, int to, bool refuses, bool on)
    {
        if (on) run.Network.Block(from, to, refuses);
        else run.Network.Unblock(from, to, refuses);
    }

    private Task Reset(ServerMachine server)
    {
        server.Log(LogLine.OfFault, "all connections break");
        run.Network.Reset(server.Machine);
        return Task.CompletedTask;
    }

    private Task Pause(InjectedFault hit) => Hold(hit, "the process is paused", on =>
    {
        if (on) hit.Server.Process?.Pause();
        else hit.Server.Process?.Resume();
    });

    private static Task Jump(InjectedFault hit, int ms) =>
        Switch(hit, $"the clock is wrong by {ms / 1000} s", on => hit.Server.Clock.Jump(on ? ms : -ms));

    private Task Cut(InjectedFault hit, string what, (int, int)[] links) => Switch(hit, what, on =>
    {
        foreach (var (from, to) in links)
            if (on) run.Network.Cut(from, to);
            else run.Network.Repair(from, to);
    });

    private Task Cut(InjectedFault hit, Chaos.PartialNetwork network) => Cut(hit, $"{network}",
    [
        .. network.Cuts.Select(cut => (A: Plan.MachineOfServer(cut.A), B: Plan.MachineOfServer(cut.B)))
            .SelectMany(cut => new[] { cut, (cut.B, cut.A) }),
    ]);

    private static (int, int)[] LinksOf(Fault fault) =>
    [
        .. Enumerable.Range(1, Plan.FifthServer).Except([fault.Machine, fault.Other])
            .SelectMany(other => new[] { (fault.Machine, other), (other, fault.Machine) }),
    ];

    /// <summary>Injects a temporary fault into a simulated machine. If faults of the same kind overlap, the machine
    /// stays faulty until all of them have ended.</summary>
    private Task Hold(InjectedFault hit, string what, Action<bool> set) => Switch(hit, what, on =>
    {
        var key = (hit.Fault.Machine, hit.Fault.Kind);
        if (on) _active.Add(key);
        else _active.Remove(key);
        set(_active.Contains(key));
    });

    /// <summary>Injects a fault, waits for the fault's duration, and then removes the fault.</summary>
    private static async Task Switch(InjectedFault hit, string what, Action<bool> set)
    {
        hit.Server.Log(LogLine.OfFault, what);
        set(true);
        await hit.LastAsync();
        hit.Server.Log(LogLine.OfRepair, $"this fault ends: {what}");
        set(false);
    }

    private static Task Sleep(int ms) => Process.Running.Sleep(ms * 1000L);

    /// <summary>A fault that is in effect on a server.</summary>
    private sealed record InjectedFault(ServerMachine Server, Fault Fault, Task Relieved)
    {
        /// <summary>Waits for as long as the fault lasts.</summary>
        public Task<Task> LastAsync() => Substitutes.ForTask.WhenAny(Sleep(Fault.LastsMs), Relieved);
    }
}
