using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Clusters;

/// <summary>Simulates the log lengths that brokers report when a partition has no intact replica, and checks the
/// controller's choice of a leader among them.</summary>
public sealed partial class ControllerWorld
{
    /// <summary>
    /// Returns a replica's simulated log end offset. It differs for each broker, and is 0 for one of them.
    /// </summary>
    private static int LengthOf(PartitionId id, BrokerId broker) =>
        (id.Partition + broker.Value) % RandomTopics.Brokers.Length;

    private static bool NeedsLogs(PartitionState state) => state.Leader == BrokerId.None && Candidates(state).IsEmpty;

    private static PartitionAnswer WithLog(Send send, PartitionAnswer answer)
    {
        var order = (send.Request as LeaderAndIsr)?.Partitions.First(order => order.Partition == answer.Partition);
        if (answer.Error != ErrorCode.None || order is not { State.Isr.IsEmpty: true }) return answer;
        var end = LengthOf(answer.Partition, send.To);
        var log = new LogExtent(Start: 0, end, LeaderEpochs.Of(new EpochStart(new(0), 0)), LostBelow: 0,
            IsIncomplete: end == 0, order.State.LeaderEpoch);
        return answer with { Extent = log };
    }

    private bool HasLongestLog(Partition p, BrokerId leader) =>
        p.Replicas.Where(IsLive).All(other => LengthOf(p.Id, other) <= LengthOf(p.Id, leader));

    /// <summary>
    /// Returns whether an unclean election may choose this leader. It must either have the longest log, or be the
    /// replica that an unclean election would pick if the replicas with empty logs didn't exist.
    /// </summary>
    private bool IsFittestByLog(Partition p, BrokerId leader) => HasLongestLog(p, leader) || Outvotes(p, leader)
        || IsFittest(p with { Replicas = p.Replicas.RemoveAll(r => LengthOf(p.Id, r) == 0) }, leader, isUnclean: true);

    /// <summary>Returns whether a replica's log is as long as those of enough last known replicas. An empty log is
    /// damaged here, so it counts even if its replica isn't last known.</summary>
    private bool Outvotes(Partition p, BrokerId leader) => p.State!.LastKnown is { IsEmpty: false } known
        && p.Replicas.Count(r => (known.Contains(r) || LengthOf(p.Id, r) == 0)
            && LengthOf(p.Id, r) <= LengthOf(p.Id, leader))
        >= Math.Min(MinInSync(p), known.Count(r => !IsDamaged(p.Id, r)));

    private void CheckBestLog(Partition p, BrokerId leader)
    {
        if (!p.State!.LastKnown.IsEmpty)
            Require("CTRL-LEAD-11", "the last resort has as many records as enough last known replicas",
                Outvotes(p, leader));
        else
            Require("CTRL-DISK-2", "a damaged log leads only if all replicas are live with records, and none has more",
                p.Replicas.All(replica => IsLive(replica) && LengthOf(p.Id, replica) > 0) && HasLongestLog(p, leader));
    }
}
