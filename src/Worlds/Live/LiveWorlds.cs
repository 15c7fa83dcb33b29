using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Live;

/// <summary>The simulations that continue a moment of a real cluster.</summary>
public static class LiveWorlds
{
    /// <summary>Returns the simulation whose name is a <see cref="ShortLog.Name"/>, or null for other names.</summary>
    public static WorldEntry? Find(string name) => ShortLog.Parse(name) switch
    {
        null => null,
        { IsEnsemble: true } log => WorldEntry.Of(name, "the ensemble of a live cluster", log.Copies.Length,
            (rules, judged) => new LiveEnsemble(log).Start(settings => rules.New<Peer>(settings), judged),
            typeof(Peer)),
        var log => WorldEntry.Of(name, "a partition of a live cluster", log.Copies.Length,
            (rules, judged) => new LivePartition(log).Start(me => rules.New<Replica>(me, ReplicaSetup.LagMs), judged),
            typeof(Replica)),
    };
}
