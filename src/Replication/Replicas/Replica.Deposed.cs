namespace Reference.Replication.Replicas;

/// <summary>The rules by which a leader that no controller reaches finds out that it has been replaced.</summary>
public partial class Replica
{
    /// <summary>Returns whether a leader should read its partition's state. Replaced leaders lose their followers, so
    /// only one has a reason to that can't commit, can't finish a change of its ISR, or is left alone by it.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="fetching">The brokers that have lately fetched any partition. An idle one's state doesn't show it.
    /// </param>
    [Rule("REPL-ROLE-5")]
    internal static bool MayBeDeposed(ReplicaState s, BrokerSet fetching) => s.Lead is { } lead
        && (lead.Change is { IsUnknown: true } || !s.Partition!.Elr.IsEmpty
            || (s.Partition.Isr.Count > 1 && !s.Partition.Isr.Any(fetching.Contains)));

    /// <summary>Returns the command that a leader gives itself when it has read this state, or null if it may go on.
    /// </summary>
    [Rule("REPL-ROLE-5")]
    internal StopReplicaReceived? CommandAfter(ReplicaState s, PartitionState stored) =>
        s.Lead is not null && stored.LeaderEpoch > s.EnteredEpoch && stored.Leader != me
            ? new(s.EnteredEpoch, Delete: false)
            : null;
}
