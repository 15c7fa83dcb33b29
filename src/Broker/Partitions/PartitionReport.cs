using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Counts the bytes and records that a replica has received and sent since the broker's start.</summary>
public record struct Traffic(long BytesIn, long RecordsIn, long BytesOut, long RecordsOut, long ReplicationBytesIn,
    long ReplicationBytesOut)
{
    public static Traffic operator +(Traffic a, Traffic b) => new(a.BytesIn + b.BytesIn, a.RecordsIn + b.RecordsIn,
        a.BytesOut + b.BytesOut, a.RecordsOut + b.RecordsOut, a.ReplicationBytesIn + b.ReplicationBytesIn,
        a.ReplicationBytesOut + b.ReplicationBytesOut);
}

/// <summary>A snapshot of one replica, for monitoring.</summary>
/// <remarks><c>FetchLag</c> is the number of committed records that a follower lacked after its last fetch.</remarks>
public sealed record PartitionReport(PartitionId Id, ReplicaState State, long LogBytes, int Segments, Traffic Traffic,
    long FetchLag);

/// <summary>A snapshot of all replicas of a broker, for monitoring.</summary>
/// <param name="Partitions">The replicas that the broker stores now.</param>
/// <param name="Traffic">The traffic of all replicas, including deleted ones.</param>
/// <param name="IsrShrinks">How many times an ISR has lost members while this broker led the partition.</param>
/// <param name="IsrExpansions">How many times an ISR has gained members while this broker led the partition.</param>
/// <param name="Flushes">How long the disk needed to flush logs.</param>
public sealed record PartitionsReport(ImmutableArray<PartitionReport> Partitions, Traffic Traffic, long IsrShrinks,
    long IsrExpansions, DurationSummary Flushes);
