using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Compares the state, files and responses of the replica under test with the specification.</summary>
internal sealed partial class OneReplicaWorld
{
    private static readonly Requirement
        EffectsAreSpecified = new("REPL", "a replica sends the specified messages and sets the specified timers"),
        EffectsFitTheFiles = new("REPL", "the broker can carry out each effect with its current files"),
        RefusalsAreReported = new("REPL-PRODUCE", "the broker learns whether the replica has refused a batch"),
        IgnoringIsExplained = new("REPL", "a replica that ignores an input says why"),
        StateIsSpecified = new("REPL-ROLE", "a replica shows its broker the specified role and partition state"),
        FollowersAreKnown = new("REPL-FETCH-1", "a leader knows each follower's log end from the follower's fetches"),
        LogIsSpecified = new("REPL", "the log has the specified start, end and flushed offset"),
        CommitsAreSpecified = new("REPL-HW", "the high watermark marks the end of the committed records"),
        EpochsAreSpecified = new("REPL-EPOCH", "the leader-epoch history gives each record its own leader epoch"),
        FlushesAreNeeded = new("REPL-ACK-4", "a replica asks for a flush if and only if it needs one"),
        OnlyFollowersFetch = new("REPL-ROLE", "followers send requests to the leader, and other replicas don't"),
        ReadsAreSpecified = new("REPL-READ", "each read and each request for an offset gets the specified response");

    private void CheckStep(ReplicaState before, ReplicaInput input, Step<ReplicaState, ReplicaEffect> step)
    {
        CheckEffects(_model.Expected, step.Effects);
        Report(FlushesAreNeeded.Check(_model.NeedsFlush || !step.Effects.Any(effect => effect is Flush),
            () => "the flush is unnecessary"));
        if (input is ProduceReceived or ProducersRead)
            Report(RefusalsAreReported.Same("is refused", _model.RefusesBatch, step.Ignored is not null));
        else if (input is not SettingsChanged && step.Effects.IsEmpty && step.State == before)
            Report(IgnoringIsExplained.Check(step.Ignored is not null, () => "the replica gives no reason"));
        CheckInvariants(ReplicaInvariants.OfStep, (before, step.State));
    }

    private void CheckEffects(ImmutableArray<ReplicaEffect> expected, ImmutableArray<ReplicaEffect> effects)
    {
        var actual = effects.Where(effect => !ReplicaModel.IsCheckedByResult(effect))
            .Select(effect => effect is RefuseOrder refusal ? refusal with { Why = "" } : effect);
        Report(EffectsAreSpecified.Check(expected.SequenceEqual(actual.OrderBy(effect => expected.IndexOf(effect))),
            () => $"specified effects: {Reports.Describe(expected)}; actual effects: {Reports.Describe(actual)}"));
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

    /// <summary>Checks that the leader would remove the right followers from the ISR if they all stopped fetching now.
    /// The method pretends that a random amount of time has passed, and lets the leader look for lagging followers. The
    /// real state of the leader doesn't change.</summary>
    private void CheckFutureLag()
    {
        var timer = new AlarmFired(ReplicaAlarm.LagCheck, _nowMs + Dice.Below((int)ReplicaModel.MaxLagMs + 2));
        CheckEffects(_model.After(timer, _host.Disk).Expected, replica.Take(_host.State, timer).Effects);
        if (Broken is not null) Note(() => $"at {timer.NowMs} ms, the leader looks for lagging followers");
    }

    private void CheckRole(ReplicaState s)
    {
        var asked = _model.Phase == ReplicaPhase.Truncating ? _model.Log.LastEpoch : LeaderEpoch.None;
        Report(StateIsSpecified.Same("role", _model.Phase, s.Phase));
        Report(StateIsSpecified.Same("partition state", _model.Partition, s.Partition));
        Report(StateIsSpecified.Same("replicas", _model.Replicas, s.Replicas));
        Report(StateIsSpecified.Same("settings", _model.Settings, s.Settings));
        Report(StateIsSpecified.Same("has a damaged log", _model.IsIncomplete, s.IsIncomplete));
        Report(StateIsSpecified.Same("may have lost records", _model.MayLackRecords, s.MayLackRecords));
        Report(StateIsSpecified.Same("epoch whose end the follower asks for", asked, s.AskedEpoch));
        Report(CommitsAreSpecified.Same(_model.Committed, s.HighWatermark));
        Report(FollowersAreKnown.SameItems(_model.Followers.Select(follower => (follower.Broker, follower.End)),
            (s.Lead?.Followers ?? []).Select(follower => (follower.Broker, follower.EndOffset))));
    }

    private void CheckLog(ReplicaLog log, ReplicaDisk disk)
    {
        var offsets = (_model.Log.Start, _model.Log.End, _model.Flushed);
        Report(LogIsSpecified.Same("in memory", offsets, (log.Start, log.End, log.Flushed)));
        Report(LogIsSpecified.Same("on disk", offsets, (disk.Start, disk.End, disk.Flushed)));

        // After a restart, the leader-epoch file can still list epochs that have no records in the log.
        var stored = _model.Leads || _host.HasFetched ? disk.Epochs : disk.EpochsBelow(disk.End);
        var history = _model.Log.History().ToList();
        Report(EpochsAreSpecified.SameItems(history, log.Epochs.Entries));
        Report(EpochsAreSpecified.SameItems(history, _model.Log.EmptyEpoch is null ? stored : disk.Epochs));
    }

    /// <summary>Checks that the replica isn't stuck. If the replica is waiting for a flush, a flush must be requested
    /// or in progress. A follower that isn't waiting for a flush must have an open request to its leader. Only
    /// followers are allowed to have an open request to a leader.</summary>
    private void CheckProgress()
    {
        var willFlush = _host.WantsFlush || _host.FlushingTo == _host.Disk.End;
        Report(FlushesAreNeeded.Check(willFlush || !_model.NeedsFlush, () => "no flush covers the last records"));
        if (!_model.Follows || !_model.NeedsFlush)
            Report(OnlyFollowersFetch.Same("has sent a request", _model.Follows, _host.Request is not null));
    }

    private void CheckReads(ReplicaState s, LeaderEpoch epoch, long offset, LeaderEpoch asked)
    {
        Compare("consumer's fetch", _model.ForConsumer(epoch, offset), replica.Readable(s, epoch, offset));
        Compare("follower's fetch", _model.ForFollower(epoch, offset), replica.FetchableBy(s, epoch, offset));
        Compare("debugging tool's fetch", _model.ForDebugger(epoch, offset), replica.Inspectable(s, epoch, offset));
        Compare("latest offset", _model.LatestOffset(epoch), replica.LatestOffset(s, epoch));
        Compare("end of the epoch", _model.EndOfEpoch(epoch, asked), replica.EpochEndOffset(s, epoch, asked));
        Compare("limit for DeleteRecords", _model.Committed, replica.DeletableUpTo(s));
        if (Broken is not null)
            Note(() =>
                $"clients that know leader epoch {epoch} read offset {offset}, and ask where epoch {asked} ends");

        void Compare<T>(string what, T specified, T actual) => Report(ReadsAreSpecified.Same(what, specified, actual));
    }

    private void CheckInvariants<T>(ImmutableArray<Invariant<T>> invariants, T value)
    {
        foreach (var invariant in invariants)
            if (!invariant.Holds(value)) Report(new(invariant.Rule, invariant.Claim, $"{value}"));
    }
}
