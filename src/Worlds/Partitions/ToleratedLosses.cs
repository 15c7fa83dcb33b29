using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Decides how much data loss the replication protocol tolerates, to limit the faults that a user can cause in
/// a simulation.</summary>
internal static class ToleratedLosses
{
    /// <summary>Returns true if all replicas are in the ISR and no replica is still recovering from data
    /// loss.</summary>
    public static bool IsComplete(this PartitionHistory partition) =>
        partition.Stored.Isr.Count == partition.Replicas.Length && !partition.Replicas.Any(r => r.State.MayLackRecords);

    /// <summary>Returns how many of a replica's records must survive a power failure. Only flushed records must
    /// survive, except with <c>min.insync.replicas=1</c>, where all records must.</summary>
    public static int MustKeep(this ReplicaState state) =>
        (int)(state.Settings.MinInSync > 1 ? state.Log.Flushed : state.Log.End);
}
