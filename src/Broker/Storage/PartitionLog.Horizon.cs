using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Keeps track of where the log may lack a tombstone, a marker or a producer's last batch.</summary>
public sealed partial class PartitionLog
{
    private GapMarks _storedGaps;

    /// <summary>It is only in memory, so it begins at the log's end. Its versions count from the time of opening, and
    /// so differ from those before a restart.</summary>
    internal Horizon Horizon { get; private set; }

    internal GapMarks Gaps { get; private set; }

    /// <summary>Adds to <see cref="Gaps"/>, and waits until all are on disk, also those that the start has found.
    /// </summary>
    [Rule("LOG-COMPACT-10")]
    internal void Mark(GapMarks gaps)
    {
        Gaps = Gaps.And(gaps);
        if (Gaps == _storedGaps) return;
        if (!HasFolder) Settle();
        Gaps.Create(_disk, Folder);
        _storedGaps = Gaps;
    }

    /// <summary>Returns the offset from which on records are missing, between some batches or in one, or else the
    /// largest number.</summary>
    /// <param name="batches">Whole batches.</param>
    /// <param name="next">The offset at which the first one begins if none is missing.</param>
    internal static long FirstGapIn(ReadOnlySpan<byte> batches, long next)
    {
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            if (batch.BaseOffset > next || batch.Count < batch.NextOffset - batch.BaseOffset) return next;
            next = batch.NextOffset;
            batches = batches[batch.Size..];
        }
        return long.MaxValue;
    }

    private void ForgetLosses()
    {
        if (!_storedGaps.Lost.IsEmpty) GapMarks.DeleteLost(_disk, Folder);
        (Gaps, _storedGaps) = (Gaps with { Lost = default }, _storedGaps with { Lost = default });
    }

    [Rule("REPL-FORGET-1")]
    private void NoteForgotten(long below) => Horizon = new(Math.Max(Horizon.Offset, below), Horizon.Version + 1);
}
