using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Live;

/// <summary>Creates simulations that start from the observed state of a real cluster.</summary>
public static class LiveWorlds
{
    /// <summary>Returns a simulation that starts from the logs of a real cluster. The parameter <c>name</c> is a short
    /// text that encodes those logs (see <see cref="ShortLog.Name"/>). Returns null if the text can't be
    /// parsed.</summary>
    public static WorldEntry? Find(string name) => ShortLog.Parse(name) is { } log
        ? (log.IsEnsemble ? Ensemble(log) : Partition(log)) with { Proof = Proof.Invariants } : null;

    private static WorldEntry Ensemble(ShortLog log) => WorldEntry.Of(log.Name, Areas.Zab,
        () => $"the ensemble of a live cluster: {Words.Count(log.Copies.Length, "server")}, {LiveEnsemble.Limits}",
        log.Copies.Length, new LiveEnsemble(log).Start, typeof(Peer));

    private static WorldEntry Partition(ShortLog log) => WorldEntry.Of(log.Name, Areas.Replicas,
        () => $"a partition of a live cluster: {Words.Count(log.Copies.Length, "replica")}, {LivePartition.Limits}",
        log.Copies.Length, new LivePartition(log).Start, typeof(Replica), typeof(Oracle));
}
