using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Partitions;

/// <summary>Rejects produce requests and pauses replication while the partition's disk is full.</summary>
[Rule("LIMIT-DISK-11")]
public sealed partial class HostedPartition
{
    /// <summary>Whether this follower has held back a fetch because its disk was full, or lacked the log's start.
    /// </summary>
    private bool _owesFetch;

    private bool _lacksRoomToSetAside;

    internal bool IsDiskFull => Worker.Folder.IsFull;

    /// <summary>Sends the fetch that this follower has held back.</summary>
    internal void FetchAgain() => WhenReady(() =>
    {
        if (!_owesFetch || IsDiskFull || IsDeleted) return;
        _owesFetch = false;
        Take(new SettingsChanged(State.Settings));
    });

    /// <summary>Passes on the leader's end of an epoch. If that would set aside more than fits on the disk, the replica
    /// gets an error instead, so it keeps its log and asks again.</summary>
    [Rule("REPL-TRUNC-7")]
    internal void TakeIfRoom(EpochEndAnswered answer)
    {
        if (SetAsideBy(answer) is not { } from) Take(answer);
        else
            TakeIfRoom(from, answer,
                new EpochEndAnswered(answer.LeaderEpoch, answer.Asked, ReplicaError.StorageError, answer.End));
    }

    /// <summary>Passes on a response of a leader that has lost records. A follower that has copied that gap has none of
    /// them, and one that copies anew appends nothing of this response.</summary>
    [Rule("REPL-TRUNC-7")]
    private void ReceiveFromLossyLeader(FetchAnswered answer, ReadOnlyMemory<byte> batches, long appendedMs)
    {
        var own = log.Gaps.Lost;
        if (own.And(answer.Lost) == own) answer = answer with { Lost = default };
        if (SetAsideBy(answer) is not { } from) Deliver(new(answer, batches, appendedMs));
        else TakeIfRoom(from, answer with { Batches = [] }, answer with { Error = ReplicaError.StorageError });
    }

    private long? SetAsideBy(ReplicaInput answer) => core.EffectsOf(answer).OfType<SetAside>().FirstOrDefault()?.From;

    private void TakeIfRoom(long from, ReplicaInput answer, ReplicaInput error)
    {
        var aside = Worker.Folder.SetAside;
        OnDisk(log => aside.MissingBytes(log, from), missing =>
        {
            if (missing > 0 && !_lacksRoomToSetAside)
                host.LogError($"{id}: the leader lacks committed records from offset {from} on. This replica follows "
                    + $"it once it can keep a copy of them, so free {missing} more bytes on its disk");
            _lacksRoomToSetAside = missing > 0;
            Take(missing == 0 ? answer : error);
        });
    }

    private void HoldFetch()
    {
        LeaveFetcher();
        _owesFetch = true;
    }

    /// <summary>Whether to reject a batch because the disk is full. Coordinator records and transaction markers may use
    /// the reserved space, so that consumer groups keep working.</summary>
    private bool LacksRoomFor(ReadOnlyMemory<byte> batch, ProduceReceived request) =>
        IsDiskFull && State.Lead is not null
        && (Worker.Folder.Reserve!.IsExhausted || !(request.IsInternal || new RecordBatch(batch.Span).IsControl));

    private string RefuseForFullDisk(long token)
    {
        _held.Remove(token);
        host.AnswerProduce(this, new(token, ReplicaError.StorageError, -1));
        return "refused, because the disk is full";
    }
}
