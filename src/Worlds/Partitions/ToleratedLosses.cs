using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Limits the power failures that a user can cause in an interactive simulation, so that acknowledged data
/// stays safe. One method says whether a broker may lose records now. The other says how many records the broker must
/// keep.</summary>
internal static class ToleratedLosses
{
    /// <summary>Returns true if all replicas are in the ISR and no replica is still recovering from data
    /// loss.</summary>
    public static bool IsFullyReplicated(this PartitionHistory partition) =>
        partition.Stored.Isr.Count == partition.Replicas.Length && !partition.Replicas.Any(r => r.State.MayLackRecords);

    /// <summary>Returns how many of a replica's records must survive a power failure: all records if
    /// <c>min.insync.replicas</c> is 1, and otherwise the flushed records.</summary>
    public static int MinRecordsKept(this ReplicaState state) =>
        (int)(state.Settings.MinInSync > 1 ? state.Log.Flushed : state.Log.End);
}
