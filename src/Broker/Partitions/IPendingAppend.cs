using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>A request that has passed batches to replicas, and waits for the result of each append.</summary>
public interface IPendingAppend
{
    /// <summary>Receives the result of one append. The token identifies the append. After an error, the base offset is
    /// −1.</summary>
    void Answer(long token, ReplicaError error, long baseOffset);
}
