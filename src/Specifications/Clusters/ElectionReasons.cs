using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The reasons why the controller may have to change a partition's leader or ISR.</summary>
/// <param name="Suspects">The replicas that may lack acknowledged records.</param>
/// <param name="Damaged">The replicas whose logs are damaged or unusable.</param>
/// <param name="LeaderLeft">Whether the registration under which the leader was elected has ended.</param>
/// <param name="PreferredIsWanted">Whether the preferred replica should take over as the leader.</param>
internal sealed record ElectionReasons(BrokerSet Suspects, BrokerSet Damaged, bool LeaderLeft, bool PreferredIsWanted)
{
    public static readonly ElectionReasons None = new([], [], false, false);

    public ElectionReasons Union(ElectionReasons other) => new(Suspects.Union(other.Suspects),
        Damaged.Union(other.Damaged), LeaderLeft || other.LeaderLeft, PreferredIsWanted || other.PreferredIsWanted);

    public ElectionReasons WithSuspect(BrokerId broker, bool isDamaged) =>
        this with { Suspects = Suspects.Add(broker), Damaged = isDamaged ? Damaged.Add(broker) : Damaged };

    public ElectionReasons Without(BrokerSet brokers) =>
        this with { Suspects = Suspects.Except(brokers), Damaged = Damaged.Except(brokers) };
}
