namespace Reference.Replication.Replicas;

/// <summary>
/// The rules by which a leader that is cut off from the controller finds out that it has been replaced.
/// </summary>
public partial class Replica
{
    /// <summary>
    /// Returns whether a leader should check in ZooKeeper if it has been replaced. A replaced leader loses its
    /// followers, so the signs are: an ISR change has an unknown result, the ISR has shrunk too far to commit, or no
    /// in-sync follower fetches any more.
    /// </summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="fetching">
    /// The brokers that have recently fetched any partition from this broker. The state of an idle partition doesn't
    /// show this, because fetch sessions skip it.
    /// </param>
    [Rule("REPL-ROLE-5")]
    internal static bool MayBeDeposed(ReplicaState s, BrokerSet fetching) => s.Lead is { } lead
        && (lead.Change is { IsUnknown: true } || !s.Partition!.Elr.IsEmpty
            || (s.Partition.Isr.Count > 1 && !s.Partition.Isr.Any(fetching.Contains)));

    /// <summary>
    /// If the state in ZooKeeper names another leader in a later epoch, returns a StopReplica that the old leader
    /// applies to itself. Otherwise, returns null.
    /// </summary>
    [Rule("REPL-ROLE-5")]
    internal StopReplicaReceived? CommandAfter(ReplicaState s, PartitionState stored) =>
        s.Lead is not null && stored.LeaderEpoch > s.EnteredEpoch && stored.Leader != me
            ? new(s.EnteredEpoch, Delete: false)
            : null;
}
