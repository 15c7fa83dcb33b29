using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Partitions;

/// <summary>The broker that hosts the replica, with its files, timers and restarts.</summary>
internal sealed partial class OneReplicaWorld
{
    private ReplicaStep Run(ReplicaInput input, int maxEffects)
    {
        Note(() => $"at {_nowMs} ms, the replica gets {input}");
        var step = _host.Decide(replica, input);
        Pin(input, step.Taken.Effects);
        _host = step.Node;
        foreach (var effect in step.Taken.Effects.Take(maxEffects))
        {
            Note(() => $"effect: {effect}");
            Require("REPL", "the broker can carry out each effect with its current files", Disk.Allows(effect),
                () => $"'{effect}' is impossible with {Disk}");
            foreach (var goal in EffectGoals) Reach(goal.Name, goal.Reached(effect));
            step.Run(effect);
            _host = step.Node;
        }
        return step;
    }

    private void Fire(ReplicaAlarm timer)
    {
        if (timer == ReplicaAlarm.LagCheck && Dice.OneIn(2)) _nowMs += Dice.Below((int)PartitionChecks.MaxLagMs + 1);
        Give(new AlarmFired(timer, _nowMs));
    }

    /// <summary>Begins or ends a flush. A broker also flushes unasked, when a segment is full.</summary>
    private void ContinueFlush()
    {
        var end = _host.FlushingTo;
        Note(() => end is null ? "a flush begins" : "the flush ends");
        _host = end is null ? _host with { WantsFlush = false, FlushingTo = Disk.End }
            : _host with { FlushingTo = null, Disk = Disk with { Flushed = end.Value } };
        if (end is not null) Give(new Flushed(end.Value));
    }

    private void FailDuring(ReplicaInput input)
    {
        Run(input, maxEffects: Dice.Below(3));
        Note(() => "a write fails, so the broker crashes");
        Boot(Disk, wasShutDown: false);
    }

    private void Restart()
    {
        var (safe, losesPower) = (Math.Max(Disk.Start, Disk.Flushed), Dice.OneIn(3));
        var isIncomplete = _isIncomplete |= Dice.OneIn(6);
        Note(() => (losesPower ? "the power fails" : "the broker shuts down") + (isIncomplete ? ", with a hole" : ""));
        Boot(losesPower ? Disk.LoseFrom(safe + Dice.Below((int)(Disk.End - safe) + 1)) : Disk, !losesPower);
    }

    private void Boot(ReplicaDisk disk, bool wasShutDown)
    {
        var settings = _settings = AnySettings();
        Note(() => $"broker {Me} starts with {disk}; {settings}");
        _host = new(replica.Recover(disk.Read(), settings, wasShutDown, _isIncomplete), disk);
        // The fence keeps the commands that a restarted replica can't tell to be stale from reaching it.
        _stored = _stored.RemoveAll(state => disk.CurrentEpoch <= state.LeaderEpoch && state.LeaderEpoch < _epoch);
        (_epoch, _known, _mayLackRecords, _waiting) = (disk.CurrentEpoch, null, _isIncomplete || !wasShutDown, []);
        (_held, _questions, _deletions) = ([], [], []);
        EndRole();
        Require("REPL-HW-5", "a replica starts from its stored high watermark", Committed == disk.Committed);
        CheckFiles(null);
    }

    /// <summary>Makes up the past of a folder. Its topic may have been replaced, and controllers of older releases may
    /// have dropped the id from the znode, so that the next one has derived another, or may send none.</summary>
    private void CompareTopicIds()
    {
        var (isReplaced, none, kafkas) = (Dice.OneIn(2), TopicUuid.None, new TopicUuid(0x4000, 1));
        var (derived, isNew) = (TopicUuid.Derive("t", czxid: 1, createdMs: 1), isReplaced && Dice.OneIn(2));
        var stored = Dice.AnyOf(none, kafkas, derived);
        var commanded = isReplaced ? Dice.AnyOf(none, kafkas with { Low = 2 }, TopicUuid.Derive("t", 2, 1))
            : Dice.AnyOf(none, derived, stored == none ? kafkas : stored);
        Note(() => $"a folder has the id {stored}, and its {(isReplaced ? "successor" : "topic")} has {commanded}");
        var looksKept = stored == none || commanded == none || (stored == kafkas && commanded.Low != 2 && !isNew);
        Require("LOG-ID-1", "a log is set aside only if its topic is gone, and always if the ids prove that",
            replica.IsOfEarlierTopic(stored, commanded, isNew) == (isReplaced && !looksKept));
    }

    private ReplicaSettings AnySettings() =>
        new(Dice.AnyOf(1, 1, 2, 2, 3), Dice.OneIn(3) ? AcknowledgementPoint.Flushed : AcknowledgementPoint.Appended);

    private void CheckFiles(ReplicaInput? input)
    {
        var log = _host.State.Log;
        RequireAll(ReplicaInvariants.OfState, _host.State);
        Require("REPL-INV-18", "a replica's offsets and leader epochs are those of its files",
            (log.Start, log.End, log.Flushed) == (Disk.Start, Disk.End, Disk.Flushed)
            && Math.Max(log.Start, log.CheckpointedHighWatermark) == Math.Max(Disk.Start, Disk.Checkpoint)
            && log.Epochs.TruncateTo(log.End).Entries.SequenceEqual(Disk.EpochsBelow(Disk.End)),
            () => $"the replica has {log}, and its files have {Disk}");
        Require("REPL-LEAD-1", "a leader's epoch is on disk", !Leads || Disk.LastEpoch == _epoch);
        Require("REPL-HW-5", "the high watermark is stored regularly, and never a higher one",
            (!Leads && !Follows || _host.Timers.Contains(ReplicaAlarm.Checkpoint)) && (input
                is not AlarmFired { Alarm: ReplicaAlarm.Checkpoint } || Disk.Committed == Committed));
    }
}
