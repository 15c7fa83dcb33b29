using Microsoft.Coyote.Runtime;

namespace Reference.Simulation;

/// <summary>Runs the production code of an ensemble in a simulation with random faults. At the end the faults stop, and
/// the ensemble must recover.</summary>
internal sealed class HostRun
{
    private const int MaxSteps = 400, HealingSteps = 3000, IdlePolls = 4, NoSettleOneIn = 8;
    private const int IoWeight = 16;
    private static readonly int[] FaultWeights = [0, 1, 2, 4];

    private readonly SimWorld _world;
    private readonly SimProcess _clientProcess;
    private readonly SimClock _clientClock;
    private readonly SimClient _client;
    private readonly int _killing, _breaking, _stopping, _hurrying;
    private int _crashes, _breaks, _stops, _earlyTimers, _lostDisks;

    private HostRun(HostSetup setup, Action<string> onBroken)
    {
        _world = new(setup, onBroken);
        (_crashes, _breaks, _stops, _earlyTimers, _lostDisks) =
            (setup.Crashes, setup.Breaks, setup.Stops, setup.EarlyTimers, setup.LostDisks);
        (_killing, _breaking, _stopping, _hurrying) = (Weight(), Weight(), Weight(), Weight());
        _clientProcess = new(setup.Servers + 1, _world);
        _clientClock = new(_clientProcess, 0);
        _client = new(_world, _clientProcess, _clientClock, setup.Writes);
    }

    /// <summary>Simulates an ensemble from its start until it has recovered from all faults.</summary>
    public static void Run(HostSetup setup, Action<SimWorld> onEnd, Action<string> onBroken)
    {
        var run = new HostRun(setup, onBroken);
        run.Play();
        onEnd(run._world);
    }

    private void Play()
    {
        foreach (var server in _world.All) server.Start();
        _ = _client.RunAsync();
        for (var step = 0; step < MaxSteps && !(_client.IsDone && step > 0 && _crashes == 0); step++)
        {
            if (!_world.Chance(NoSettleOneIn)) Settle();
            if (!Act() && _client.IsDone) break;
        }
        (_crashes, _breaks, _stops, _earlyTimers) = (0, 0, 0, 0);
        for (var step = 0; step < HealingSteps && !IsHealed(); step++)
        {
            Settle();
            Act();
        }
        _world.Assert(IsHealed(), "HOST-HEAL",
            "after the last fault, all servers serve in one epoch, and the client gets all responses",
            $"serving: {string.Join(", ", _world.All.Where(s => s.Service is not null).Select(s => s.Id))}");
        _world.CheckAcknowledged(_world.All.Single(s => _world.Leads(s.Id)));
    }

    private bool IsHealed() =>
        _client.IsDone && _world.All.All(s => s.Service is not null && !s.IsStopping) && _world.AreInOneEpoch;

    private int Weight() => FaultWeights[_world.Below(FaultWeights.Length)];

    /// <summary>Lets the processes run until each of them waits for the network, a disk or a clock.</summary>
    private void Settle()
    {
        var before = -1L;
        for (var polls = 0; polls < IdlePolls; polls++)
        {
            if (_world.Events.DeliverOne()) polls = -1;
            else if (_world.Activity != before) (before, polls) = (_world.Activity, 0);
            SchedulingPoint.Yield();
        }
    }

    /// <summary>Simulates the next event, for example a finished write, a fault, or the next timer. Returns false if
    /// nothing can happen any more.</summary>
    private bool Act()
    {
        var flushes = _world.All.Sum(s => s.Disk.Flushes.Count);
        var slow = _world.Network.SlowWrites.Count;
        var down = _world.All.Count(s => s.Process is null);
        var running = _world.All.Count(s => s.Process is not null);
        var killing = _crashes > 0 && running > 0 ? _killing : 0;
        var breaking = _breaks > 0 && _world.Network.OpenConnections.Count > 0 ? _breaking : 0;
        var stopping = _stops > 0 && _world.All.Any(s => s is { Process: not null, IsStopping: false }) ? _stopping : 0;
        var hurrying = _earlyTimers > 0 && running > 0 ? _hurrying : 0;
        var work = IoWeight * (flushes + slow) + IoWeight / 4 * down;
        if (work == 0 || _world.Chance(4 * IoWeight))
        {
            if (killing + breaking + stopping + hurrying == 0 || !_world.Chance(8)) return FireNextTimer();
        }
        var at = _world.Below(work + killing + breaking + stopping + hurrying);
        if ((at -= IoWeight * flushes) < 0) Flush(flushes);
        else if ((at -= IoWeight * slow) < 0) _world.Network.Complete(_world.Network.SlowWrites[_world.Below(slow)]);
        else if ((at -= IoWeight / 4 * down) < 0) Start();
        else if ((at -= killing) < 0) Kill();
        else if ((at -= breaking) < 0) Break();
        else if (at - stopping < 0) Stop();
        else FireTimerEarly();
        return true;
    }

    private void Start()
    {
        var server = Pick(s => s.Process is null);
        _world.Log($"server {server.Id} starts");
        server.Start();
    }

    private void Flush(int flushes)
    {
        var at = _world.Below(flushes);
        foreach (var server in _world.All)
        {
            if (at < server.Disk.Flushes.Count)
            {
                // A disk finishes its flushes in the order of the requests.
                _world.Log($"disk {server.Id} flushes");
                server.Disk.Complete(server.Disk.Flushes[0]);
                return;
            }
            at -= server.Disk.Flushes.Count;
        }
    }

    private void Kill()
    {
        _crashes--;
        var server = Pick(s => s.Process is not null);
        if (_lostDisks > 0 && _world.AllHaveVotes && _world.Chance(3))
        {
            _lostDisks--;
            _world.Log($"server {server.Id} is killed, and its disk is replaced by an empty one");
            server.LoseDisk();
            return;
        }

        var losesPower = !_world.Chance(3);
        _world.Log($"server {server.Id} is killed{(losesPower ? " and loses its unflushed data" : "")}");
        server.Kill(losesPower);
    }

    private void Break()
    {
        _breaks--;
        var open = _world.Network.OpenConnections;
        var breaking = open[_world.Below(open.Count)];
        _world.Log($"a connection between {breaking.Process.Id} and {breaking.Other.Process.Id} breaks");
        _world.Network.Break(breaking);
    }

    private void Stop()
    {
        _stops--;
        var server = Pick(s => s is { Process: not null, IsStopping: false });
        _world.Log($"server {server.Id} gets the order to stop");
        server.Stop();
    }

    private void FireTimerEarly()
    {
        _earlyTimers--;
        if (Pick(s => s.Process is not null).Clock is { NextInMs: not null } clock) clock.FireNext();
    }

    private SimServer Pick(Func<SimServer, bool> which)
    {
        var some = _world.All.Where(which).ToArray();
        return some[_world.Below(some.Length)];
    }

    /// <summary>Lets time pass until the next timer expires. Returns false if no timer is set.</summary>
    private bool FireNextTimer()
    {
        SimClock[] clocks = [_clientClock, .. _world.All.Where(s => s.Process is not null).Select(s => s.Clock!)];
        var next = clocks.Where(c => c.NextInMs is not null).MinBy(c => c.NextInMs);
        if (next is null) return false;
        var ms = next.NextInMs!.Value;
        foreach (var clock in clocks.Where(c => c != next)) clock.Advance(Math.Min(ms, clock.NextInMs ?? ms));
        _world.Log($"{ms} ms pass");
        next.FireNext();
        return true;
    }
}
