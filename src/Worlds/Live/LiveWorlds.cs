using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Live;

/// <summary>Creates simulations that start from the observed state of a real cluster.</summary>
public static class LiveWorlds
{
    /// <summary>Returns the simulation whose initial state is encoded in <c>name</c>. Returns null if the name doesn't
    /// have the format of <see cref="ShortLog.Name"/>.</summary>
    public static WorldEntry? Find(string name) => ShortLog.Parse(name) is { } log
        ? (log.IsEnsemble ? Ensemble(log) : Partition(log)) with { Proof = Proof.Invariants } : null;

    private static WorldEntry Ensemble(ShortLog log) => WorldEntry.Of(log.Name, Areas.Zab,
        () => $"the ensemble of a live cluster: {Words.Count(log.Copies.Length, "server")}, {LiveEnsemble.Limits}",
        log.Copies.Length, new LiveEnsemble(log).Start, typeof(Peer));

    private static WorldEntry Partition(ShortLog log) => WorldEntry.Of(log.Name, Areas.Replicas,
        () => $"a partition of a live cluster: {Words.Count(log.Copies.Length, "replica")}, {LivePartition.Limits}",
        log.Copies.Length, new LivePartition(log).Start, typeof(Replica), typeof(Oracle));
}
