namespace Reference.Broker.Partitions;

/// <summary>What a request says about the transaction of its batch.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="AddsPartition">Whether the producer leaves it to the leader to add the partition, as in the second
/// step of KIP-890.</param>
internal readonly record struct TransactionClaim(string Id, bool AddsPartition)
{
    /// <inheritdoc cref="Replication.Replicas.VerifyTransaction.IsInherited"/>
    public bool IsInherited { get; init; }
}
