using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>A request that is waiting for its record batches to be appended to partition logs. The request receives one
/// result for each append.</summary>
public interface IPendingAppend
{
    /// <summary>Receives the result of one append. The token identifies the append. After an error, the base offset is
    /// −1.</summary>
    void Answer(long token, ReplicaError error, long baseOffset);
}
