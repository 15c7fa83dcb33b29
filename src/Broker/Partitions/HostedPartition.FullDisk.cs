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

    internal void TakeIfRoom(EpochEndAnswered answer) => DeliverIfRoom(new(answer));

    /// <summary>Passes on a response of the leader. If that would set aside more than fits on the disk, the replica
    /// gets an error instead, so it keeps its log and asks again.</summary>
    [Rule("REPL-TRUNC-7")]
    private void DeliverIfRoom(Delivery delivery)
    {
        if (IsParked) WhenReady(() => DeliverIfRoom(delivery));
        else if (core.EffectsOf(delivery.Input).OfType<SetAside>().FirstOrDefault() is not { } e) Deliver(delivery);
        else
        {
            var aside = Worker.Folder.SetAside;
            OnDisk(log => aside.MissingBytes(log, e), missing =>
            {
                if (missing > 0 && !_lacksRoomToSetAside)
                    host.LogError($"{id}: the leader lacks committed records from offset {e.From} on. This replica "
                        + $"follows it once it can keep a copy of them, so free {missing} more bytes on its disk");
                _lacksRoomToSetAside = missing > 0;
                Deliver(missing == 0 ? delivery : new(AsStorageError(delivery.Input)));
            });
        }
    }

    private static ReplicaInput AsStorageError(ReplicaInput response) => response switch
    {
        FetchAnswered i => new FetchAnswered(i.LeaderEpoch, i.Offset, ReplicaError.StorageError, -1, -1, []),
        EpochEndAnswered i => new EpochEndAnswered(i.LeaderEpoch, i.Asked, ReplicaError.StorageError, i.End),
        _ => throw new ArgumentException("only a leader's response sets records aside", nameof(response)),
    };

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
