using Reference.Broker.Connections;
using Reference.Wire.Messages;

namespace Reference.Broker.Partitions;

/// <summary>Handles requests for the partitions that this broker stores.</summary>
/// <remarks>A connection can start its next request before the previous task has completed. To keep appends in order,
/// an implementation must perform or queue each append before it returns. A request and its records stay unchanged
/// until the task completes. The records of a response are valid until the response is disposed.</remarks>
public interface IPartitions
{
    /// <summary>Appends the batches of a produce request to their partitions. The request's acks setting decides when
    /// the response is sent.</summary>
    /// <remarks>With acks=0, the client gets no response. An error then closes the connection.</remarks>
    ValueTask<ProduceResponse> Produce(ProduceRequest request, Caller caller);

    /// <summary>Reads records for a consumer or a follower. If there are too few records, the response is delayed until
    /// more records arrive or the request times out.</summary>
    /// <remarks>A follower's fetch also acknowledges all records before the requested offset.</remarks>
    ValueTask<FetchResponse> Fetch(FetchRequest request, Caller caller);

    /// <summary>Finds an offset in each requested log: the start, the end, or the first record at or after a given
    /// time.</summary>
    ValueTask<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, Caller caller);

    /// <summary>Returns the offset at which a leader epoch ends in this leader's log. A follower needs this offset to
    /// truncate its own log correctly.</summary>
    ValueTask<OffsetForLeaderEpochResponse> OffsetForLeaderEpoch(OffsetForLeaderEpochRequest request, Caller caller);

    /// <summary>Deletes the oldest records of partitions that this broker leads. The broker responds after all in-sync
    /// replicas have deleted the records.</summary>
    ValueTask<DeleteRecordsResponse> DeleteRecords(DeleteRecordsRequest request);

    /// <summary>Makes this broker the leader or a follower of partitions, as the controller commands.</summary>
    /// <remarks>The caller must have checked the controller epoch and the broker epoch, but not the leader
    /// epochs.</remarks>
    ValueTask<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request);

    /// <summary>Stops replicas on this broker, as the controller commands. The controller can also command the broker
    /// to delete the replicas' logs.</summary>
    /// <remarks>The caller must have checked the controller epoch and the broker epoch.</remarks>
    ValueTask<StopReplicaResponse> StopReplica(StopReplicaRequest request);

    /// <summary>Called when the address of a broker or the settings of a topic have changed.</summary>
    void OnClusterChanged();

    /// <summary>Stops all replicas and flushes their logs to disk. Also records in the log directory that the shutdown
    /// was clean.</summary>
    ValueTask Close();
}
