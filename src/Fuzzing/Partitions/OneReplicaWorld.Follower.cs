using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The leader of the replica while it follows, and the properties of the follower's log.</summary>
internal sealed partial class OneReplicaWorld
{
    /// <summary>The epoch whose end the follower wants to know, or null if it wants records.</summary>
    private LeaderEpoch? _asked;

    /// <summary>Whether the current leader's answers have vouched for the follower's whole log.</summary>
    private bool _agrees;

    private ReplicaInput LeadersResponse(bool toFetch)
    {
        if (Dice.OneIn(8)) return new LeaderUnreachable(Epoch());
        var (log, error) = (LogModel.Of(Disk), Usually(ReplicaError.None, Dice.AnyOf(ReplicaError.OffsetOutOfRange,
            Dice.AnyOf(ReplicaError.NotLeader, ReplicaError.FencedLeaderEpoch, ReplicaError.UnknownLeaderEpoch))));
        if (!toFetch)
        {
            var epoch = Dice.AnyOf(log.LastEpoch, EpochInLog());
            var end = new EpochEnd(epoch, Math.Max(0, Dice.AnyOf(log.End, Dice.Near(log.EndOf(epoch)), Offset())));
            return new EpochEndAnswered(Epoch(), Usually(_asked ?? log.LastEpoch, EpochInLog()), error,
                epoch == LeaderEpoch.None || Dice.OneIn(8) ? EpochEnd.Undefined : end);
        }
        var start = Math.Max(0, error == ReplicaError.None ? Usually(log.Start, Offset()) : Offset());
        var fetched = new FetchAnswered(Epoch(), Usually(log.End, Offset()), error,
            Math.Max(start, Usually(Offset(), log.End + MaxRecords)), start, [.. Batches(log, start)]);
        return fetched.Batches is [var first, ..] && first.BaseOffset > log.End && Dice.OneIn(2)
            ? fetched with { FirstGap = log.End, Horizon = Horizon.Unknown, Lost = new(Offset(), Offset()) }
            : fetched;
    }

    /// <summary>Most batches continue the log. Some leave a gap, overlap, or have an impossible epoch.</summary>
    private IEnumerable<Batch> Batches(LogModel log, long leaderStart)
    {
        var (epoch, offset) = (log.LastEpoch, leaderStart == log.End ? log.End - Dice.Below(MaxRecords) : log.End);
        for (var left = Dice.Below(4); left > 0; left--)
        {
            epoch = Usually(epoch < _epoch && Dice.OneIn(3) ? epoch.Next : epoch, Dice.AnyOf(Near(epoch), Epoch()));
            var first = Math.Max(0, Usually(offset, Dice.Near(offset)));
            offset = first + Usually(1 + Dice.Below(MaxRecords), Dice.Below(MaxRecords));
            yield return new(new(Math.Max(0, epoch.Value)), first, offset - 1);
        }
    }

    private void CheckLeadersResponse(ReplicaInput input, ImmutableArray<ReplicaEffect> effects, OneReplicaWorld before)
    {
        if (input is not (FetchAnswered or EpochEndAnswered or LeaderUnreachable)) return;
        var (old, log) = (LogModel.Of(before.Disk), LogModel.Of(Disk));
        if (!effects.Any(effect => effect is Fetch or AskEpochEnd)) _host = _host with { Request = null };
        if (input is EpochEndAnswered { Error: ReplicaError.None } && _isIncomplete) _isIncomplete = Disk.End > 0;
        else if (input is EpochEndAnswered { Error: ReplicaError.None, End: var end })
        {
            var isUndefined = end == EpochEnd.Undefined;
            Require("REPL-TRUNC-2", "a follower keeps exactly the records that its leader may have",
                log.End == (isUndefined ? before.Committed : Math.Min(end.EndOffset, old.EndOf(end.Epoch)))
                && log.Start == Math.Min(old.Start, log.End) && Committed == Math.Min(before.Committed, log.End));
            var firstCut = Math.Max(log.End, old.Start);
            Require("REPL-TRUNC-7", "a follower sets records aside just before it cuts committed ones",
                firstCut < before.Committed ? effects is [SetAside aside, ..] && aside.From <= firstCut
                    : !effects.Any(effect => effect is SetAside));
            _agrees = isUndefined || log.LastEpoch == end.Epoch;
        }
        else if (input is FetchAnswered { FirstGap: < long.MaxValue, Lost: var lost } gap
            && effects.Any(effect => effect is TruncateFully))
            Require("REPL-TRUNC-7", "a follower that copies anew first sets aside what its leader has lost",
                Enumerable.Range(0, (int)old.End).Where(at => at >= old.Start).All(at =>
                    (at >= gap.LogStart && at >= lost.From && at < lost.Below)
                    == (effects[0] is SetAside aside && at >= aside.From && at < aside.Below)));
        else if (input is FetchAnswered { Error: ReplicaError.None or ReplicaError.OffsetOutOfRange } fetched)
            CheckCopy(fetched, effects.Any(effect => effect is AppendFetched), before);
        else
            Require("REPL-FETCH-3", "after a failed request, a follower only waits for its timer",
                effects is [SetAlarm { Alarm: ReplicaAlarm.Retry }]);
    }

    private void CheckCopy(FetchAnswered fetched, bool hasAppended, OneReplicaWorld before)
    {
        var (old, lastEpoch) = (before.Disk, before._host.State.Log.Epochs.Last);
        var (batches, isBehind) = (fetched.Batches, old.Start == old.End || old.End <= fetched.LogStart);
        var startsInBatch = old.End == fetched.LogStart && batches is [var first, ..] && first.BaseOffset < old.End;
        var fits = fetched.Error == ReplicaError.None && batches
            .Prepend(startsInBatch ? new(LeaderEpoch.None, 0, -1) : new(lastEpoch, 0, old.End - 1)).Zip(batches)
            .All(p => p.First.LastOffset < p.Second.BaseOffset && p.Second.BaseOffset <= p.Second.LastOffset
                && p.First.Epoch <= p.Second.Epoch && p.Second.Epoch <= _epoch);
        Require("REPL-FETCH-2",
            "a follower appends the batches that continue its log, with their epochs, and no others",
            hasAppended == (fits && !batches.IsEmpty) && (!hasAppended || (Disk.End == batches[^1].LastOffset + 1
                && batches.All(b => b.LastOffset < Disk.Start || Disk.EpochAt(b.LastOffset) == b.Epoch))));
        Require("REPL-TRUNC-4", "a fetch costs a follower no record that the leader still has",
            isBehind || (Disk.End >= old.End && Disk.Start <= Math.Max(old.Start, fetched.LogStart)));
        if (fits && batches.IsEmpty) CheckSkipping(fetched, before);
        if (!fits)
            Require("REPL-TRUNC-4",
                "a follower whose log doesn't fit compares it again, or starts at the leader's start",
                (Disk.Start, Disk.End) == (fetched.LogStart, fetched.LogStart) || _host.Request is AskEpochEnd);
        else
            Require("REPL-HW-4",
                "a follower adopts the leader's high watermark and log start, as far as its log allows",
                Committed == Math.Min(Disk.End, Math.Max(fetched.HighWatermark, startsInBatch ? 0 : before.Committed))
                && (fetched.LogStart > Committed || Disk.Start >= fetched.LogStart));
    }

    /// <summary>The broker may keep a response without records from the replica, so that idle partitions cost nothing.
    /// </summary>
    private void CheckSkipping(FetchAnswered fetched, OneReplicaWorld before)
    {
        var own = new Marks(before.Committed, before.Disk.Start, -1);
        var leaders = new Marks(fetched.HighWatermark, fetched.LogStart, -1);
        Require("FETCH-SESSION-5", "a follower skips each response without news, and none that changes something",
            FetchRules.Standard.Concerns(leaders, own, before.Disk.End) ? leaders != own
                : (Committed, Disk.Start) == (own.HighWatermark, own.LogStart));
    }

    private void CheckRequests(ImmutableArray<ReplicaEffect> effects)
    {
        var willFlush = _host.WantsFlush || _host.FlushingTo == Disk.End;
        if (effects.LastOrDefault(effect => effect is AskEpochEnd or Fetch or Flush) is { } request)
            _asked = (request as AskEpochEnd)?.Epoch;
        _agrees |= Disk.Start == Disk.End;
        Require("REPL-DISK-1", "a follower drops a log with a hole", !_isIncomplete || !effects.OfType<Fetch>().Any());
        foreach (var fetch in effects.OfType<Fetch>())
            Require("REPL-TRUNC-1",
                "a follower confirms only records that are stored, and that its leader has vouched for",
                _agrees && fetch.From <= Durable);
        Require("REPL-ACK-4", "a replica flushes when records wait for that, and only then",
            Durable < Disk.End ? willFlush || !Leads : !effects.Any(effect => effect is Flush));
        Require("REPL-ROLE-3", "a follower keeps asking its current leader, and other replicas ask nobody",
            _host.Request switch
            {
                Fetch e => Follows && (e.Leader, e.LeaderEpoch) == (_known!.Leader, _epoch),
                AskEpochEnd e => Follows && (e.Leader, e.LeaderEpoch) == (_known!.Leader, _epoch)
                    && e.Epoch >= Disk.EpochAt(Disk.End - 1),
                _ => !Follows || _host.Timers.Contains(ReplicaAlarm.Retry),
            } || (Follows && _asked is null && Durable < Disk.End && willFlush));
    }
}
