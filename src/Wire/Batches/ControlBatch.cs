using System.Buffers.Binary;
using Reference.Replication.Replicas;

namespace Reference.Wire.Batches;

/// <summary>Writes and reads the batch that holds a transaction's marker.</summary>
/// <remarks>It has one uncompressed record. The key is a version (int16, 0) and a type (int16: 0 ABORT, 1 COMMIT). The
/// value is a version (int16, 0) and the coordinator's epoch (int32). Later versions only add fields.</remarks>
internal static class ControlBatch
{
    private const int KeyBytes = 4, ValueBytes = 6;
    private const short Abort = 0, Commit = 1;

    /// <summary>Returns the bytes of a marker, with base offset 0.</summary>
    public static byte[] Of(ProducerBatch marker, long timestampMs) => Of(marker, timestampMs, deleteHorizonMs: null);

    /// <summary>Returns the marker in a batch, or null if it has none: it isn't a control batch, compaction has emptied
    /// it, or its record is of another type.</summary>
    /// <param name="batch">The whole batch.</param>
    /// <exception cref="UnreadableRecordsException">The record is malformed.</exception>
    public static ProducerBatch? MarkerOf(RecordBatch batch)
    {
        if (!batch.IsControl) return null;
        var record = new RecordReader(batch, batch.Records);
        if (!record.MoveNext() || record.Key.Length < KeyBytes || record.Value.Length < ValueBytes) return null;
        var type = BinaryPrimitives.ReadInt16BigEndian(record.Key[sizeof(short)..]);
        if (type is not (Abort or Commit)) return null;
        var coordinatorEpoch = BinaryPrimitives.ReadInt32BigEndian(record.Value[sizeof(short)..]);
        var marker = ProducerBatch.Marker(batch.ProducerId, batch.ProducerEpoch, type == Commit, coordinatorEpoch);
        return marker with { BaseOffset = batch.BaseOffset };
    }

    /// <summary>Returns the time from which compaction may remove a marker, or null if none is set.</summary>
    internal static long? DeleteHorizonOf(RecordBatch batch) =>
        (batch.Attributes & RecordBatch.DeleteHorizonBit) != 0 ? batch.BaseTimestamp : null;

    /// <summary>Copies a batch that holds a marker, and gives the copy a delete horizon.</summary>
    internal static byte[] WithDeleteHorizon(RecordBatch batch, long horizonMs)
    {
        var bytes = Of(MarkerOf(batch)!.Value, batch.MaxTimestamp, horizonMs);
        RecordBatch.SetOffsetAndEpoch(bytes, batch.BaseOffset, batch.LeaderEpoch);
        return bytes;
    }

    private static byte[] Of(ProducerBatch marker, long timestampMs, long? deleteHorizonMs)
    {
        Span<byte> key = stackalloc byte[KeyBytes], value = stackalloc byte[ValueBytes];
        BinaryPrimitives.WriteInt16BigEndian(key[sizeof(short)..], marker.Kind == BatchKind.Commit ? Commit : Abort);
        BinaryPrimitives.WriteInt32BigEndian(value[sizeof(short)..], marker.CoordinatorEpoch);
        short flags = RecordBatch.TransactionalBit | RecordBatch.ControlBit;
        using var builder = new BatchBuilder(0);
        if (deleteHorizonMs is { } horizon)
        {
            builder.CountTimeFrom(horizon);
            flags |= RecordBatch.DeleteHorizonBit;
        }
        builder.Add(hasKey: true, key, hasValue: true, value, timestampMs);
        return builder.Seal(Compression.None, new(marker.ProducerId, marker.Epoch, -1), flags).ToArray();
    }
}
