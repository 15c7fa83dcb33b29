namespace Reference.Replication.Replicas;

/// <summary>The conditions that the replicas of a partition must eventually meet after all faults have
/// stopped.</summary>
public static class ReplicaProgress
{
    [Rule("REPL-LIVE-1")]
    public static readonly ProgressProperty<(ReplicaState? Leader, IReadOnlyList<ReplicaState> All)> ReplicasCatchUp =
        new("REPL-LIVE-1",
            "if all brokers are running, every replica joins the ISR and learns that the whole log is committed",
            p => p.Leader is { Lead.Change: null } leader && leader.Partition!.Isr.Count == p.All.Count
                && p.All.All(replica => replica.HighWatermark == leader.Log.End));

    [Rule("REPL-LIVE-2")]
    public static readonly ProgressProperty<(int Record, IEnumerable<int> Acknowledged)> WritesAreAcknowledged =
        new("REPL-LIVE-2",
            "a record with acks=all is acknowledged if at least min.insync.replicas in-sync replicas are running",
            p => p.Acknowledged.Contains(p.Record));

    [Rule("REPL-LIVE-3")]
    public static readonly ProgressProperty<(IEnumerable<int> Sent, IEnumerable<int> Acknowledged)>
        HealthyPartitionsTakeEveryWrite = new("REPL-LIVE-3",
            "if all replicas have caught up and no fault happens, every record is acknowledged, even under load",
            p => !p.Sent.Except(p.Acknowledged).Any());
}
