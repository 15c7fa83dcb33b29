using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Gives a starting broker an id and addresses that no other broker of the cluster has.</summary>
internal static class BrokerIdentity
{
    private const string Sequence = "/brokers/seqid";
    private const int RetryMs = 100;

    /// <summary>Returns an id that the cluster has never generated before. As in Kafka, the counter is the version of
    /// the znode <c>/brokers/seqid</c>.</summary>
    /// <exception cref="UserError">No id is left.</exception>
    [Rule("CTRL-REG-7")]
    public static async Task<int> GenerateIdAsync(ZooKeeperClient client, BrokerSettings settings)
    {
        var stat = await client.SetDataAsync(Sequence, Blob.Of([])).ConfigureAwait(false);
        return stat.Version <= int.MaxValue - settings.ReservedBrokerMaxId
            ? settings.ReservedBrokerMaxId + stat.Version
            : throw new UserError($"no broker id is left above reserved.broker.max.id={settings.ReservedBrokerMaxId}. "
                + "Lower it, or set broker.id");
    }

    /// <summary>Waits until no other broker advertises one of the addresses. That broker may be a dead predecessor,
    /// whose session has yet to expire.</summary>
    /// <exception cref="UserError">The other broker is still registered after the time.</exception>
    [Rule("CTRL-REG-8")]
    public static async Task AwaitFreeAddressesAsync(BrokerCluster cluster, ImmutableArray<Endpoint> own, int waitMs,
        IClock clock, CancellationToken closing)
    {
        // Count the pauses, not the clock: while ZooKeeper has no leader, no session can expire.
        for (var waitedMs = 0; await cluster.ReadLatest(FindClash).ConfigureAwait(false) is { } clash;)
        {
            if (waitedMs >= waitMs) throw new UserError($"{clash}. Give each broker its own advertised.listeners");
            await clock.Delay(RetryMs, closing).ConfigureAwait(false);
            waitedMs += RetryMs;
        }

        async Task<string?> FindClash(ZooKeeperClient client)
        {
            foreach (var (id, other) in await Registrations.ReadAsync(client, cluster.Self).ConfigureAwait(false))
                if (other.Endpoints.Intersect(own).FirstOrDefault() is { } both)
                    return $"broker {id} already advertises {both}";
            return null;
        }
    }
}
