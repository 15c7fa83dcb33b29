using Reference.Replication;

namespace Reference.Worlds.Partitions;

public sealed partial record IsrWorld
{
    /// <summary>Creates a simulation of a partition whose brokers already have records in their logs. The parameter
    /// <c>stored</c> says which broker is the leader. Each running broker immediately takes its role as leader or
    /// follower.</summary>
    /// <param name="setup">The settings of the simulation. Existing records and past epochs count toward the limits in
    /// these settings.</param>
    /// <param name="stored">The state of the partition that is stored in the ensemble.</param>
    /// <param name="brokers">The brokers, each in its state after a restart.</param>
    /// <param name="past">The records that were acknowledged to producers or read by consumers before the simulation
    /// starts.</param>
    /// <param name="records">The number of records that producers may still send.</param>
    public static IsrWorld Resume(IsrSetup setup, PartitionState stored, IEnumerable<IsrBroker> brokers,
        IsrHistory past, int records)
    {
        var caches = new IsrCaches(setup.Brokers, setup.Seed);
        var world = new IsrWorld(setup, caches, [.. brokers.Select(caches.Brokers.Of)], caches.Stored.Of(stored),
            caches.Histories.Of(past)).DeliverFirstOrders();
        foreach (var kind in (int[])[Store, StoreAnswer, AskEpoch])
            for (var i = 0; i < setup.Brokers; i++)
                if (world.After(new(kind, i)) is { } next && (next.Reached & Truncated) == 0) world = next;
        return world with { RecordsLeft = records, Reached = 0, Trail = [] };
    }
}
