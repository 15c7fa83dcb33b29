using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The rules for a follower. A follower first removes the records that the leader doesn't have, and then
/// fetches the records that it lacks.</summary>
public partial class Replica
{
    /// <summary>If a follower has lost records from its disk, it deletes its whole log so that it can copy the leader's
    /// log from the start.</summary>
    /// <remarks>The lost records may leave a hole in the middle of the log. A comparison of leader epochs wouldn't show
    /// this hole. But the follower waits until its leader has answered, because a crashed leader may restart with
    /// fewer records. For the same reason, a follower that has lost everything also sends OffsetsForLeaderEpoch,
    /// although it has no epoch to compare.</remarks>
    [Rule("REPL-DISK-1")]
    protected virtual Step DropIncomplete(ReplicaState s) =>
        s.IsIncomplete ? ResetLog(s with { IsIncomplete = false }, 0) : new(s, []);

    /// <summary>A follower starts to compare its log with the leader's log. It asks the leader for the end offset of
    /// the follower's last epoch. The follower deletes no records until the response arrives.</summary>
    [Rule("REPL-TRUNC-1")]
    protected virtual Step BeginTruncation(ReplicaState s) =>
        s.Log.Epochs.Last == LeaderEpoch.None && !s.IsIncomplete ? StartFetching(s) : RequestEpochEnd(s);

    /// <summary>Takes the last leader epoch in the follower's log, and asks the leader where this epoch ends in the
    /// leader's log.</summary>
    protected Step RequestEpochEnd(ReplicaState s)
    {
        var last = s.Log.Epochs.Last;
        return new(s with { AskedEpoch = last }, [new AskEpochEnd(s.Partition!.Leader, s.Partition.LeaderEpoch, last)]);
    }

    /// <summary>Handles the leader's response to OffsetsForLeaderEpoch, which tells the follower where to truncate its
    /// log. The follower accepts only the response to its latest request.</summary>
    [Rule("REPL-FENCE-3")]
    protected virtual Step OnEpochEndAnswered(ReplicaState s, EpochEndAnswered i)
    {
        if (s.Phase != ReplicaPhase.Truncating || i.LeaderEpoch != s.Partition!.LeaderEpoch || i.Asked != s.AskedEpoch)
            return new(s, [], Ignored: "not the response to the latest request");
        if (i.Error != ReplicaError.None) return new(s, [new SetAlarm(ReplicaAlarm.Retry)]);

        var spared = SpareCommitted(s, i.End);
        return spared.Then(s => s.IsIncomplete ? DropIncomplete(s).Then(StartFetching) : TruncateBy(s, i.End));
    }

    /// <summary>A leader of last resort may lack records that this follower knows to be committed. They leave its log,
    /// but not its disk. The stored high watermark may be old, so the later records stay too.</summary>
    [Rule("REPL-TRUNC-7")]
    protected virtual Step SpareCommitted(ReplicaState s, EpochEnd leaderEnd)
    {
        if (leaderEnd == EpochEnd.Undefined) return new(s, []);
        var from = Math.Max(SharedUpTo(s, leaderEnd), s.Log.Start);
        return new(s, from < s.HighWatermark ? [new SetAside(from)] : []);
    }

    /// <summary>Two logs can only be the same up to the earlier of their ends of an epoch.</summary>
    private static long SharedUpTo(ReplicaState s, EpochEnd leaderEnd) =>
        Math.Min(leaderEnd.EndOffset, s.Log.Epochs.Floor(leaderEnd.Epoch, s.Log.End).EndOffset);

    /// <summary>The follower truncates its log to remove records that the leader doesn't have. If the remaining records
    /// might still differ from the leader's, the follower asks the leader for the end offset of an earlier
    /// epoch.</summary>
    [Rule("REPL-TRUNC-2")]
    protected virtual Step TruncateBy(ReplicaState s, EpochEnd leaderEnd)
    {
        if (leaderEnd == EpochEnd.Undefined) return TruncateToCommitted(s);

        var cut = TruncateTo(s, SharedUpTo(s, leaderEnd));
        var last = cut.State.Log.Epochs.Last;
        return last == leaderEnd.Epoch || last == LeaderEpoch.None
            ? cut.Then(StartFetching)
            : cut.Then(RequestEpochEnd);
    }

    /// <summary>Truncates a follower's log to its high watermark when the leader can't say where the follower's last
    /// epoch ends. With a correct leader, this never happens (REPL-LEAD-1).</summary>
    [Rule("REPL-TRUNC-5")]
    protected virtual Step TruncateToCommitted(ReplicaState s) => TruncateTo(s, s.HighWatermark).Then(StartFetching);

    /// <summary>Truncates the follower's log to the given offset. If the log starts after this offset, the whole log is
    /// deleted.</summary>
    [Rule("REPL-TRUNC-3")]
    protected Step TruncateTo(ReplicaState s, long end)
    {
        if (end < s.Log.Start) return ResetLog(s, end);

        var kept = Math.Min(end, s.Log.End);
        var epochs = s.Log.Epochs.TruncateTo(kept);
        if (kept == s.Log.End && epochs.Equals(s.Log.Epochs)) return new(s, []);

        var log = s.Log.WithEpochs(epochs) with
        {
            End = kept,
            Flushed = Math.Min(kept, s.Log.Flushed),
            CheckpointedHighWatermark = Math.Min(kept, s.Log.CheckpointedHighWatermark),
        };
        return new(s with { Log = log, HighWatermark = Math.Min(kept, s.HighWatermark), HasLeftoverEpochs = false },
            WithCheckpoint(s, kept, new Truncate(kept)));
    }

    /// <summary>Deletes the follower's whole log, and starts an empty log at the given offset.</summary>
    [Rule("REPL-TRUNC-4")]
    protected Step ResetLog(ReplicaState s, long start)
    {
        var log = new ReplicaLog(LeaderEpochs.Empty, start, start, start, start) { UnlistedEpoch = s.Log.CurrentEpoch };
        return new(s with { Log = log, HighWatermark = start, HasLeftoverEpochs = false },
            WithCheckpoint(s, start, new TruncateFully(start)));
    }

    /// <summary>Returns the disk operations that truncate a follower's log to offset <c>end</c>. A checkpointed high
    /// watermark above <c>end</c> is lowered first. If it stayed that high, new records could wrongly count as
    /// committed after a crash.</summary>
    private static ImmutableArray<ReplicaEffect> WithCheckpoint(ReplicaState s, long end, ReplicaEffect cut) =>
        end < s.Log.CheckpointedHighWatermark ? [new CheckpointHighWatermark(end), cut] : [cut];

    /// <summary>Makes the follower start fetching. Called once the follower's log contains nothing that differs from
    /// the leader's log.</summary>
    protected Step StartFetching(ReplicaState s) => DropLeftoverEpochs(WithCurrentEpoch(s) with
    {
        Phase = ReplicaPhases.After(s.Phase, ReplicaTrigger.LogsAgree),
        AskedEpoch = LeaderEpoch.None,
    }).Then(FetchNext);

    /// <summary>
    /// Removes the leader epochs without records from the checkpoint file, or the fetched records would be attributed
    /// to them. They are kept until now, so that the replica still knows its last epoch after another restart.
    /// </summary>
    [Rule("REPL-EPOCH-1")]
    protected virtual Step DropLeftoverEpochs(ReplicaState s) =>
        s.HasLeftoverEpochs ? new(s with { HasLeftoverEpochs = false }, [new Truncate(s.Log.End)]) : new(s, []);

    /// <summary>The follower fetches the next records. With flush.messages=1, the follower first flushes its log to
    /// disk.</summary>
    [Rule("REPL-ACK-4")]
    protected virtual Step FetchNext(ReplicaState s) =>
        new(s, [AcknowledgedEnd(s) < s.Log.End
            ? new Flush(s.Log.End)
            : new Fetch(s.Partition!.Leader, s.Partition.LeaderEpoch, s.Log.End)]);

    /// <summary>A fetch may commit records of an earlier epoch, although another log has different ones from an epoch
    /// in between. So the follower first stores whose log it follows, for an election that compares the two.</summary>
    [Rule("REPL-EPOCH-4")]
    private static ReplicaState WithCurrentEpoch(ReplicaState s)
    {
        var (log, epoch) = (s.Log, s.Partition!.LeaderEpoch);
        return log.End <= s.HighWatermark || epoch <= log.Epochs.Last.Next || epoch <= log.CurrentEpoch
            ? s
            : s with { Log = log with { UnlistedEpoch = epoch } };
    }

    /// <summary>The follower appends the fetched batches if they continue its log. Otherwise, the follower compares its
    /// log with the leader's log again.</summary>
    [Rule("REPL-FETCH-2")]
    protected virtual Step OnFetchAnswered(ReplicaState s, FetchAnswered i)
    {
        if (s.Phase != ReplicaPhase.Fetching || i.LeaderEpoch != s.Partition!.LeaderEpoch || i.Offset != s.Log.End)
            return new(s, [], Ignored: "not the response to the latest request");
        if (i.Error == ReplicaError.OffsetOutOfRange) return OnOutOfRange(s, i.LogStart);
        if (i.Error != ReplicaError.None) return new(s, [new SetAlarm(ReplicaAlarm.Retry)]);
        if (i.LogStart == s.Log.End && i.Batches is [var first, ..] && first.BaseOffset < i.LogStart)
            return ResetLogToBatch(s, i, first.BaseOffset);
        if (!ContinuesLog(s, i.Batches)) return OnOutOfRange(s, i.LogStart);
        if (MayHaveMissedForgotten(s, i)) return CopyAnew(s, i);

        return AppendBatches(NoteCopying(s, i), i.Batches)
            .Then(next => AdoptLeaderOffsets(WithCurrentEpoch(next), i.HighWatermark, i.LogStart))
            .Then(FetchNext);
    }

    /// <summary>Discards the follower's log, and starts a new log at the beginning of a fetched batch. A follower can
    /// copy only whole batches, but a DeleteRecords request can make the leader's log start in the middle of one. For
    /// example, if the leader's log starts at 45 in a batch with offsets 40 to 49, the follower's new log starts at
    /// 40.</summary>
    [Rule("REPL-TRUNC-4")]
    private Step ResetLogToBatch(ReplicaState s, FetchAnswered i, long baseOffset) =>
        ResetLog(s, baseOffset).Then(next => OnFetchAnswered(next, i with { Offset = baseOffset }));

    /// <summary>Called when a fetch shows that the follower's log doesn't line up with the leader's log. The leader's
    /// log begins at the offset <c>leaderStart</c>. If the follower has no records or hasn't reached that offset yet,
    /// it starts a new log there.</summary>
    /// <remarks>If the follower's log is neither empty nor too old, the follower compares it with the leader's log
    /// again.</remarks>
    [Rule("REPL-TRUNC-4")]
    protected virtual Step OnOutOfRange(ReplicaState s, long leaderStart) =>
        leaderStart > s.Log.End || s.Log.IsEmpty ? ResetLog(s, leaderStart).Then(FetchNext) : RestartTruncation(s);

    /// <summary>The follower's log doesn't match the leader's log, so the follower compares the two logs
    /// again.</summary>
    private Step RestartTruncation(ReplicaState s) =>
        BeginTruncation(s with { Phase = ReplicaPhases.After(s.Phase, ReplicaTrigger.LogsDiverge) });

    /// <summary>Returns whether the fetched batches continue the follower's log. Their offsets and their leader epochs
    /// must be in order.</summary>
    private static bool ContinuesLog(ReplicaState s, ImmutableArray<Batch> batches)
    {
        var end = s.Log.End;
        var epoch = s.Log.Epochs.Last;
        foreach (var batch in batches)
        {
            if (batch.BaseOffset < end || batch.LastOffset < batch.BaseOffset) return false;
            if (batch.Epoch < epoch || batch.Epoch > s.Partition!.LeaderEpoch) return false;
            end = batch.LastOffset + 1;
            epoch = batch.Epoch;
        }
        return true;
    }

    /// <summary>Appends fetched batches to the follower's log, and notes the offset at which each new leader epoch
    /// starts. If compaction has left a gap between two epochs, the gap counts as part of the later epoch. For example,
    /// if offsets 40 to 44 are missing and the new epoch's first batch starts at 45, the follower notes offset
    /// 40.</summary>
    private static Step AppendBatches(ReplicaState s, ImmutableArray<Batch> batches)
    {
        if (batches.IsEmpty) return new(s, []);

        var (epochs, end) = (s.Log.Epochs, s.Log.End);
        var effects = ImmutableArray.CreateBuilder<ReplicaEffect>();
        foreach (var batch in batches)
        {
            if (batch.Epoch != epochs.Last) effects.Add(new WriteEpoch(batch.Epoch, end));
            (epochs, end) = (epochs.Enter(batch.Epoch, end), batch.LastOffset + 1);
        }
        effects.Add(new AppendFetched(s.Log.End, end));
        return new(s with { Log = s.Log.WithEpochs(epochs) with { End = end } }, effects.DrainToImmutable());
    }

    /// <summary>The follower adopts the leader's high watermark, but never beyond the end of its own log. The follower
    /// also deletes old records that the leader has deleted.</summary>
    [Rule("REPL-HW-4")]
    protected virtual Step AdoptLeaderOffsets(ReplicaState s, long leaderHighWatermark, long leaderStart)
    {
        var highWatermark = Math.Max(s.HighWatermark, Math.Min(leaderHighWatermark, s.Log.End));
        var next = highWatermark == s.HighWatermark ? s : s with { HighWatermark = highWatermark };
        return leaderStart > s.Log.Start && leaderStart <= highWatermark
            ? new(StartLogAt(next, leaderStart), [new MoveLogStart(leaderStart)])
            : new(next, []);
    }

    /// <summary>The leader hasn't responded, so the follower sends its request again after a short time.</summary>
    [Rule("REPL-FETCH-3")]
    protected virtual Step OnLeaderUnreachable(ReplicaState s, LeaderUnreachable i) =>
        s.Phase is ReplicaPhase.Truncating or ReplicaPhase.Fetching && i.LeaderEpoch == s.Partition!.LeaderEpoch
            ? new(s, [new SetAlarm(ReplicaAlarm.Retry)])
            : new(s, [], Ignored: "the request was for an earlier leader epoch");

    /// <summary>The follower repeats its last request to the leader.</summary>
    [Rule("REPL-FETCH-3")]
    protected virtual Step OnRetry(ReplicaState s) => s.Phase switch
    {
        ReplicaPhase.Truncating => RequestEpochEnd(s),
        ReplicaPhase.Fetching => FetchNext(s),
        _ => new(s, [], Ignored: "the replica does not follow a leader"),
    };
}
