using Reference.Wire.Batches;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Words the refusal of a batch for its producer.</summary>
internal static class ProduceErrors
{
    private const short FirstVersionWithStorageError = 4, FirstVersionWithAbortable = 11;

    /// <summary>Returns the code that a producer understands in a response to Produce, and the cause.</summary>
    /// <param name="error">The error of the replica, or of the coordinator that was to verify the batch.</param>
    public static (ErrorCode Error, string? Why) Of(ErrorCode error, RecordBatch batch, short version) => error switch
    {
        ErrorCode.InvalidTxnState when !batch.IsTransactional =>
            (error, $"producer {batch.ProducerId} has an open transaction here, but the batch isn't transactional"),
        ErrorCode.InvalidTxnState or ErrorCode.TransactionAbortable => (
            version >= FirstVersionWithAbortable ? ErrorCode.TransactionAbortable : ErrorCode.InvalidTxnState,
            "the partition isn't part of an ongoing transaction: it was never added, or the transaction has ended"),
        ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced => (ErrorCode.InvalidProducerEpoch,
            $"epoch {batch.ProducerEpoch} of producer {batch.ProducerId} isn't the current one"),
        ErrorCode.InvalidProducerIdMapping =>
            (error, $"the transactional id has expired, or doesn't belong to producer {batch.ProducerId}"),
        ErrorCode.ConcurrentTransactions or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
            or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NetworkException =>
            (ErrorCode.NotEnoughReplicas, $"the coordinator can't verify the transaction yet: {error}"),
        ErrorCode.OutOfOrderSequenceNumber =>
            (error, $"sequence number {batch.BaseSequence} doesn't follow those of producer {batch.ProducerId}"),
        ErrorCode.KafkaStorageError => (version >= FirstVersionWithStorageError ? error : ErrorCode.NotLeaderOrFollower,
            "this broker's log folder for the partition is full or offline"),
        _ => (error, null),
    };
}
