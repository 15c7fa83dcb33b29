using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies how a follower truncates its log and copies records (REPL-TRUNC, REPL-FETCH).</summary>
internal sealed partial record ReplicaModel
{
    private void TakeAsFollower(ReplicaInput input)
    {
        if (input is AlarmFired { Alarm: ReplicaAlarm.Retry }) SendRequest();
        if (!AnswersLatestRequest(input)) return;
        switch (input)
        {
            case EpochEndAnswered { Error: ReplicaError.None } i: RemoveDivergentRecords(i.End); break;
            case FetchAnswered { Error: ReplicaError.None } i: Copy(i); break;
            case FetchAnswered { Error: ReplicaError.OffsetOutOfRange } i: Resynchronize(i.LogStart); break;
            default: Expect(new SetAlarm(ReplicaAlarm.Retry)); break;
        }
    }

    private bool AnswersLatestRequest(ReplicaInput input) => input switch
    {
        EpochEndAnswered i => (Phase, Epoch, Log.LastEpoch) == (ReplicaPhase.Truncating, i.LeaderEpoch, i.Asked),
        FetchAnswered i => (Phase, Epoch, Log.End) == (ReplicaPhase.Fetching, i.LeaderEpoch, i.Offset),
        LeaderUnreachable i => Epoch == i.LeaderEpoch,
        _ => false,
    };

    private void RemoveDivergentRecords(EpochEnd answer)
    {
        var isUndefined = answer == Absent.EpochEnd;
        var end = isUndefined ? Committed : Math.Min(answer.EndOffset, Log.EndOf(answer.Epoch));
        if (end < Log.Start) ReplaceLog(end);
        else if (end < Log.End || Log.EmptyEpoch is not null) TruncateTo(end);
        ContinueFollowing(logsAgree: isUndefined || Log.LastEpoch == answer.Epoch);
    }

    private void Copy(FetchAnswered response)
    {
        // DeleteRecords can leave the start of the leader's log inside a batch, and a follower needs the whole batch.
        if (response.LogStart == Log.End && response.Batches is [var first, ..] && first.BaseOffset < Log.End)
            ReplaceLog(first.BaseOffset);

        if (response.Batches.Aggregate((LogModel?)Log, TryAppend) is not { } longer)
        {
            Resynchronize(response.LogStart);
            return;
        }
        Log = longer;
        Committed = Math.Clamp(response.HighWatermark, Committed, Log.End);
        DeleteBelow(response.LogStart);
        SendRequest();
    }

    /// <summary>Returns a copy of the log with the batch appended. Returns null if the batch's offsets or leader epoch
    /// aren't valid at the end of this log.</summary>
    private LogModel? TryAppend(LogModel? log, Batch batch)
    {
        if (log is null) return null;
        var hasValidOffsets = log.End <= batch.BaseOffset && batch.BaseOffset <= batch.LastOffset;
        var hasValidEpoch = log.LastEpoch <= batch.Epoch && batch.Epoch <= Epoch;
        return hasValidOffsets && hasValidEpoch ? log.Append(batch) : null;
    }

    private void Resynchronize(long leaderStart)
    {
        if (Log.Records.IsEmpty || Log.End < leaderStart) ReplaceLog(leaderStart);
        ContinueFollowing(logsAgree: false);
    }

    private void TruncateTo(long end)
    {
        Checkpoint(Math.Min(_checkpoint, end));
        (Log, Committed, Flushed) = (Log.TruncateTo(end), Math.Min(Committed, end), Math.Min(Flushed, end));
    }

    private void ReplaceLog(long start)
    {
        Checkpoint(Math.Min(_checkpoint, start));
        EmptyLogAt(start);
    }

    private void ContinueFollowing(bool logsAgree)
    {
        Phase = logsAgree || Log.LastEpoch == LeaderEpoch.None ? ReplicaPhase.Fetching : ReplicaPhase.Truncating;
        SendRequest();
    }

    private void SendRequest()
    {
        if (Phase == ReplicaPhase.Truncating) Expect(new AskEpochEnd(Partition!.Leader, Epoch, Log.LastEpoch));
        else if (!NeedsFlush) Expect(new Fetch(Partition!.Leader, Epoch, Log.End));
    }
}
