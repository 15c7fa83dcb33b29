using System.Globalization;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Prints markers, aborted transactions and producers.</summary>
public sealed partial class LogDump
{
    private void WriteMarker(RecordBatch batch)
    {
        if (ControlBatch.MarkerOf(batch) is not { } marker) return;
        to.Write(string.Create(CultureInfo.InvariantCulture,
            $" endTxnMarker: {(marker.Kind == BatchKind.Commit ? "COMMIT" : "ABORT")} "
            + $"coordinatorEpoch: {marker.CoordinatorEpoch}"));
    }

    private void DumpAborted(string path, byte[] index, long baseOffset)
    {
        foreach (var one in AbortedIndex.Parse(index, baseOffset) ?? Damaged<AbortedTransaction>(path))
            to.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"version: 0 producerId: {one.ProducerId} firstOffset: {one.FirstOffset} "
                + $"lastOffset: {one.LastOffset} lastStableOffset: {one.LastStableOffset}"));
    }

    private void DumpSnapshot(string path, byte[] snapshot)
    {
        foreach (var one in ProducerSnapshot.Parse(snapshot) ?? Damaged<SnapshotEntry>(path))
        {
            var start = one.TransactionStart < 0 ? ".empty" : FormattableString.Invariant($"[{one.TransactionStart}]");
            to.Write(string.Create(CultureInfo.InvariantCulture,
                $"producerId: {one.ProducerId} producerEpoch: {one.Epoch} coordinatorEpoch: {one.CoordinatorEpoch} "
                + $"currentTxnFirstOffset: OptionalLong{start} lastTimestamp: {one.TimestampMs} "));
            if (one.Batch is { } batch)
                to.Write(string.Create(CultureInfo.InvariantCulture,
                    $"firstSequence: {batch.FirstSequence} lastSequence: {one.LastSequence} "
                    + $"lastOffset: {one.LastOffset} offsetDelta: {one.OffsetDelta} timestamp: {one.TimestampMs}"));
            to.WriteLine();
        }
    }

    private T[] Damaged<T>(string path)
    {
        IsIntact = false;
        to.WriteLine($"{path} is damaged. A starting broker rebuilds it from the log");
        return [];
    }
}
