using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Generates the responses that a leader sends to a follower.</summary>
internal sealed partial class ReplicaInputs
{
    public LeaderUnreachable NoResponse() => new(Epoch());

    public EpochEndAnswered EpochEndResponse()
    {
        var epoch = dice.AnyOf(Log.LastEpoch, EpochInLog());
        var offset = Math.Max(0, dice.AnyOf(Log.End, dice.Near(Log.EndOf(epoch)), Offset()));
        var end = epoch == LeaderEpoch.None ? Absent.EpochEnd : Usually(new(epoch, offset), Absent.EpochEnd);
        return new(Epoch(), Usually(Log.LastEpoch, EpochInLog()), Usually(ReplicaError.None, AnyError()), end);
    }

    public FetchAnswered FetchResponse()
    {
        var error = Usually(ReplicaError.None, dice.AnyOf(ReplicaError.OffsetOutOfRange, AnyError()));
        var start = Math.Max(0, error == ReplicaError.None ? Usually(Log.Start, Offset()) : Offset());
        var highWatermark = Math.Max(start, Usually(Offset(), Log.End + MaxRecords));
        return new(Epoch(), Usually(Log.End, Offset()), error, highWatermark, start, [.. Batches(start)]);
    }

    /// <summary>Generates random batches for a fetch response. Most batches start where the follower's log or the
    /// previous batch ends. Some leave a gap, overlap, or have an impossible leader epoch.</summary>
    private IEnumerable<Batch> Batches(long leaderStart)
    {
        var epoch = Log.LastEpoch;
        var offset = leaderStart == Log.End ? Log.End - dice.Below(MaxRecords) : Log.End;
        for (var left = dice.Below(4); left > 0; left--)
        {
            if (epoch < model.Epoch && dice.OneIn(3)) epoch = epoch.Next;
            epoch = Usually(epoch, dice.AnyOf(Near(epoch), Epoch()));
            var first = Math.Max(0, Usually(offset, dice.Near(offset)));
            offset = first + Usually(1 + dice.Below(MaxRecords), dice.Below(MaxRecords));
            yield return new(new(Math.Max(0, epoch.Value)), first, offset - 1);
        }
    }

    private ReplicaError AnyError() => dice.AnyOf(ReplicaError.NotLeader, ReplicaError.FencedLeaderEpoch,
        ReplicaError.UnknownLeaderEpoch, ReplicaError.StaleBrokerEpoch, ReplicaError.StorageError);
}
