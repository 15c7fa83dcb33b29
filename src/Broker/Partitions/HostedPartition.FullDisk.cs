using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Partitions;

/// <summary>Keeps records away from a log whose disk is full.</summary>
[Rule("LIMIT-DISK-11")]
public sealed partial class HostedPartition
{
    /// <summary>Whether the replica has asked for a fetch that wasn't sent, because there was no room.</summary>
    private bool _owesFetch;

    internal bool IsDiskFull => Worker.Folder.IsFull;

    /// <summary>Lets a follower go on that has waited for room.</summary>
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

    /// <summary>The coordinators' records may use the reserve, so that groups can still read.</summary>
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
