using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Compares the real replica, its files and its responses with the specification.</summary>
internal sealed partial class OneReplicaWorld
{
    private static readonly Requirement
        EffectsAreSpecified = new("REPL", "a replica sends the specified messages and sets the specified timers"),
        EffectsFitTheFiles = new("REPL", "each effect fits the files that the earlier effects have written"),
        RefusalsAreReported = new("REPL-PRODUCE", "the broker learns whether the replica has refused a batch"),
        IgnoringIsExplained = new("REPL", "a replica that ignores an input says why"),
        StateIsSpecified = new("REPL-ROLE", "a replica shows its broker the specified role and partition state"),
        FollowersAreKnown = new("REPL-FETCH-1", "a leader knows each follower's log end from the follower's fetches"),
        LogIsSpecified = new("REPL", "the log has the specified start, end and flushed offset"),
        CommitsAreSpecified = new("REPL-HW", "the high watermark marks the end of the committed records"),
        EpochsAreSpecified = new("REPL-EPOCH", "the leader-epoch history gives each record its own leader epoch"),
        FlushesAreNeeded = new("REPL-ACK-4", "a replica asks for a flush exactly if it needs one to go on"),
        OnlyFollowersFetch = new("REPL-ROLE", "a replica sends requests to a leader exactly while it follows"),
        ReadsAreSpecified = new("REPL-READ", "each read and each request for an offset gets the specified response");

    private void CheckStep(ReplicaState before, ReplicaInput input, Step<ReplicaState, ReplicaEffect> step)
    {
        CheckEffects(_model.Expected, step.Effects);
        Report(FlushesAreNeeded.Check(_model.NeedsFlush || !step.Effects.Any(effect => effect is Flush),
            () => "the flush is unnecessary"));
        if (input is ProduceReceived or ProducersRead)
            Report(RefusalsAreReported.Same(_model.RefusesBatch, step.Ignored is not null));
        else if (input is not SettingsChanged && step.Effects.IsEmpty && step.State == before)
            Report(IgnoringIsExplained.Check(step.Ignored is not null, () => "the replica gives no reason"));
        CheckInvariants(ReplicaInvariants.OfStep, (before, step.State));
    }

    private void CheckEffects(ImmutableArray<ReplicaEffect> expected, ImmutableArray<ReplicaEffect> effects)
    {
        var actual = effects.Where(effect => !ReplicaModel.IsJudgedByResult(effect))
            .Select(effect => effect is RefuseOrder refusal ? refusal with { Why = "" } : effect);
        Report(EffectsAreSpecified.SameItems(expected, actual.OrderBy(effect => expected.IndexOf(effect))));
    }

    private void CheckState()
    {
        CheckRole(_host.State);
        CheckLog(_host.State.Log, _host.Disk);
        CheckProgress();
        CheckInvariants(ReplicaInvariants.OfState, _host.State);
        if (Broken is null) CheckReads(_host.State, Inputs.Epoch(), Inputs.Offset(), Inputs.EpochInLog());
        if (Broken is null && _model is { Leads: true, StoreRequest: null }) CheckFutureLag();
    }

    /// <summary>Checks which followers the leader would remove from the ISR at a later time, if nothing else happened
    /// until then. The run continues without this removal.</summary>
    private void CheckFutureLag()
    {
        var timer = new AlarmRang(ReplicaAlarm.LagCheck, _nowMs + Dice.Below((int)ReplicaModel.MaxLagMs + 2));
        CheckEffects(_model.After(timer, _host.Disk).Expected, replica.Take(_host.State, timer).Effects);
        if (Broken is not null) Say(timer.ToString);
    }

    private void CheckRole(ReplicaState s)
    {
        Report(StateIsSpecified.Same((_model.Phase, _model.Partition, _model.Replicas, _model.IsIncomplete),
            (s.Phase, s.Partition, s.Replicas, s.IsIncomplete)));
        Report(StateIsSpecified.Same((_model.Settings, _model.MayLackRecords), (s.Settings, s.MayLackRecords)));
        Report(CommitsAreSpecified.Same(_model.Committed, s.HighWatermark));
        Report(FollowersAreKnown.SameItems(_model.Followers.Select(follower => (follower.Broker, follower.End)),
            (s.Lead?.Followers ?? []).Select(follower => (follower.Broker, follower.EndOffset))));
    }

    private void CheckLog(ReplicaLog log, ReplicaDisk disk)
    {
        var offsets = (_model.Log.Start, _model.Log.End, _model.Flushed);
        Report(LogIsSpecified.Same(offsets, (log.Start, log.End, log.Flushed)));
        Report(LogIsSpecified.Same(offsets, (disk.Start, disk.End, disk.Flushed)));

        // After a restart, the file can still list epochs that have no records in the log.
        var stored = _model.Leads || _host.HasFetched ? disk.Epochs : disk.EpochsBelow(disk.End);
        var history = _model.Log.History().ToList();
        Report(EpochsAreSpecified.SameItems(history, log.Epochs.Entries));
        Report(EpochsAreSpecified.SameItems(history, _model.Log.EmptyEpoch is null ? stored : disk.Epochs));
    }

    /// <summary>Checks that the replica waits only for events that will come.</summary>
    private void CheckProgress()
    {
        var willFlush = _host.WantsFlush || _host.FlushingTo == _host.Disk.End;
        Report(FlushesAreNeeded.Check(willFlush || !_model.NeedsFlush, () => "no flush covers the last records"));
        if (!_model.Follows || !_model.NeedsFlush)
            Report(OnlyFollowersFetch.Same(_model.Follows, _host.Request is not null));
    }

    private void CheckReads(ReplicaState s, LeaderEpoch epoch, long offset, LeaderEpoch asked)
    {
        Report(ReadsAreSpecified.Same(_model.ForConsumer(epoch, offset), replica.Readable(s, epoch, offset)));
        Report(ReadsAreSpecified.Same(_model.ForFollower(epoch, offset), replica.FetchableBy(s, epoch, offset)));
        Report(ReadsAreSpecified.Same(_model.ForDebugger(epoch, offset), replica.Inspectable(s, epoch, offset)));
        Report(ReadsAreSpecified.Same(_model.LatestOffset(epoch), replica.LatestOffset(s, epoch)));
        Report(ReadsAreSpecified.Same(_model.EndOfEpoch(epoch, asked), replica.EpochEndOffset(s, epoch, asked)));
        Report(ReadsAreSpecified.Same(_model.Committed, replica.DeletableUpTo(s)));
        if (Broken is not null) Say(() => $"clients in epoch {epoch} read offset {offset}, and ask for epoch {asked}");
    }

    private void CheckInvariants<T>(ImmutableArray<Invariant<T>> invariants, T value)
    {
        foreach (var invariant in invariants)
            if (!invariant.Holds(value)) Report(new(invariant.Rule, invariant.Claim, $"{value}"));
    }
}
