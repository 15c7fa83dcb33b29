using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Simulates the broker that hosts the replica under test, including the broker's timers, flushes and
/// restarts.</summary>
internal sealed partial class OneReplicaWorld
{
    private void Give(ReplicaInput input)
    {
        var before = _host.State;
        _model = _model.After(input, _host.Disk);
        var step = Run(input, int.MaxValue);
        if (input is LogStartMoved && step.Ignored is null) CarryOut(new MoveLogStart(step.State.Log.Start), input);
        CheckStep(before, input, step);
        CheckState();
        if (Broken is null && step.Effects is [ReadProducers read])
            Give(new ProducersRead(replica.ProducersIn(_host.Disk.Idempotent), read.Waiting));
    }

    /// <summary>Passes an input to the replica, and carries out at most the given number of effects.</summary>
    private Step<ReplicaState, ReplicaEffect> Run(ReplicaInput input, int maxEffects)
    {
        Note(() => $"at {_nowMs} ms, the replica gets {input}");
        var step = replica.Take(_host.State, input);
        _host = _host with { State = step.State };
        foreach (var effect in step.Effects.Take(maxEffects)) CarryOut(effect, input);
        return step;
    }

    private void CarryOut(ReplicaEffect effect, ReplicaInput input)
    {
        Note(() => $"effect: {Reports.Describe([effect])}");
        Report(EffectsFitTheFiles.Check(_host.Disk.Allows(effect),
            () => $"'{effect}' is impossible with {Reports.Describe(_host.Disk)}"));
        if (GoalOf(effect) is { } goal) Reach(goal);
        _host = _host.Run(effect, input);
    }

    private void Fire(ReplicaAlarm timer)
    {
        _host = _host with { Timers = _host.Timers.Remove(timer) };
        Give(new AlarmFired(timer, _nowMs));
    }

    /// <summary>Simulates the start or the end of a log flush. If a flush is in progress, it ends. Otherwise a new
    /// flush starts, even if the replica hasn't asked for one. A real broker also flushes on its own when a segment is
    /// full.</summary>
    private void ContinueFlush()
    {
        if (_host.FlushingTo is not { } offset)
        {
            Note(() => "a flush begins");
            _host = _host with { WantsFlush = false, FlushingTo = _host.Disk.End };
            return;
        }
        _host = _host with { FlushingTo = null, Disk = _host.Disk with { Flushed = offset } };
        Give(new Flushed(offset));
    }

    /// <summary>Passes an input to the replica, carries out at most two of the effects that the replica returns, and
    /// then crashes the broker.</summary>
    private void FailDuring(ReplicaInput input)
    {
        Run(input, maxEffects: Dice.Below(3));
        Note(() => "a write fails, so the broker crashes");
        Boot(_host.Disk, wasShutDown: false, _model.IsIncomplete);
    }

    private void Restart()
    {
        var (disk, losesPower) = (_host.Disk, Dice.OneIn(3));
        var safe = Math.Max(disk.Start, disk.Flushed);
        Note(() => losesPower ? "the power fails" : "the broker shuts down");
        Boot(losesPower ? disk.LoseFrom(safe + Dice.Below((int)(disk.End - safe) + 1)) : disk,
            wasShutDown: !losesPower, isIncomplete: _model.IsIncomplete || Dice.OneIn(6));
    }

    private void Boot(ReplicaDisk disk, bool wasShutDown, bool isIncomplete)
    {
        var settings = ReplicaInputs.Settings(Dice);
        Note(() => $"broker {ReplicaModel.Me} starts with {Reports.Describe(disk)}; {settings}");
        if (isIncomplete) Note(() => "the broker finds that its disk has lost records");
        _host = new(replica.Recover(disk.Read(), settings, wasShutDown, isIncomplete), disk);
        _model = new(disk, settings, wasShutDown, isIncomplete);
        Report(StateIsSpecified.Same("broker id", ReplicaModel.Me, replica.Me));
        Report(StateIsSpecified.Same("replica.lag.time.max.ms", ReplicaModel.MaxLagMs, replica.LagTimeMaxMs));
        CheckState();
    }
}
