namespace Reference.Replication.Transactions;

/// <summary>The errors with which a transaction coordinator responds. The values are Kafka's error codes.</summary>
public enum TransactionError : short
{
    None = 0,
    RecordTooLarge = 10,

    /// <summary>The host closes the request's connection, so that a producer which still uses it opens another.
    /// </summary>
    ReplacedConnection = 13,

    LoadInProgress = 14,
    NotAvailable = 15,
    NotCoordinator = 16,
    InvalidRequest = 42,
    InvalidTxnState = 48,
    InvalidProducerIdMapping = 49,
    InvalidTimeout = 50,
    ConcurrentTransactions = 51,
    ProducerFenced = 90,
}
