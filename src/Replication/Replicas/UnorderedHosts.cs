namespace Reference.Replication.Replicas;

/// <summary>The adapter for hosts that don't set <see cref="ProduceReceived.FollowsRefusal"/>. Under REPL-IDEM-8, a
/// producer's second batch could overtake its first there, so they get REPL-IDEM-4.</summary>
internal static class UnorderedHosts
{
    /// <summary>Returns the verdict on a batch from such a host, or null for a broker's batch.</summary>
    public static ProducerVerdict? Check(ProducerRules rules, ReplicaState s, ProduceReceived i, ProducerBatch batch) =>
        i.FollowsRefusal is null ? rules.Check(s.Lead!.Producers!, batch, isWholeLog: s.Log.Start == 0) : null;
}
