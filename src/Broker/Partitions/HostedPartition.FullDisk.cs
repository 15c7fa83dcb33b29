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

    internal bool IsDiskFull => Worker.Folder.IsFull;

    /// <summary>Sends the fetch that this follower has held back.</summary>
    internal void FetchAgain() => WhenReady(() =>
    {
        if (!_owesFetch || IsDiskFull || IsDeleted) return;
        _owesFetch = false;
        Take(new SettingsChanged(State.Settings));
    });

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
