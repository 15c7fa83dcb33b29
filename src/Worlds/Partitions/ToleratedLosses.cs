using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Decides how much data a reader may destroy without exceeding what the protocol promises.</summary>
internal static class ToleratedLosses
{
    /// <summary>Returns whether all replicas are in sync, and none of them still recovers from lost data.</summary>
    public static bool IsComplete(this PartitionHistory partition) =>
        partition.Stored.Isr.Count == partition.Replicas.Length && !partition.Replicas.Any(r => r.State.MayLackRecords);

    /// <summary>Returns how many records must survive a power failure. With <c>min.insync.replicas=1</c>, the protocol
    /// tolerates no loss at all.</summary>
    public static int MustKeep(this ReplicaState state) =>
        (int)(state.Settings.MinInSync > 1 ? state.Log.Flushed : state.Log.End);
}
