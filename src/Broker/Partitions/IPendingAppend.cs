using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Appends batches to partitions and waits for the results.</summary>
public interface IProducing
{
    /// <summary>Receives the result of one append. The token identifies the append. After an error, the base offset is
    /// −1.</summary>
    void Answer(long token, ReplicaError error, long baseOffset);
}
