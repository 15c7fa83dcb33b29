namespace Reference.Replication.Replicas;

/// <summary>An action that a replica requests, such as an append to its log. The broker carries out these actions in
/// the given order, before the next input.</summary>
public closed partial record ReplicaEffect : IFingerprinted;

/// <summary>The leader writes the final offsets and the leader epoch into a producer's batch, and appends the batch to
/// the log.</summary>
/// <param name="Token">The host's number for the bytes of the batch.</param>
/// <param name="Batch">The leader epoch and the offsets of the batch.</param>
/// <remarks>The batch need not reach the disk yet. If the write fails, the broker stops the replica as in a
/// crash.</remarks>
public sealed partial record Append(long Token, Batch Batch) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"append #{Token} {Batch}";
}

/// <summary>The follower appends the fetched batches to its log, without changing their bytes.</summary>
/// <param name="From">The log end before the append.</param>
/// <param name="End">The log end after the append.</param>
public sealed partial record AppendFetched(long From, long End) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"append fetched {From}..{End - 1}";
}

/// <summary>The replica adds the start of a leader epoch to the log's checkpoint file. This file must be on disk before
/// the replica appends any record of the epoch.</summary>
/// <remarks>The new entry replaces all entries that start at the same offset or later.</remarks>
public sealed partial record WriteEpoch(LeaderEpoch Epoch, long StartOffset) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"enter epoch {Epoch} at {StartOffset}";
}

/// <summary>The follower copies its records from the offset <paramref name="From"/> on to files outside its log, and
/// tells the operator. It is about to cut them, although it knows some to be committed.</summary>
/// <remarks>The files must be on disk before the next effect begins.</remarks>
public sealed partial record SetAside(long From) : ReplicaEffect
{
    /// <summary>The offset before which the copy ends. If the log has no record in that range, no file is made.
    /// </summary>
    public long Below { get; init; } = long.MaxValue;

    /// <inheritdoc/>
    public override string ToString() => $"set aside from {From}" + (Below < long.MaxValue ? $" below {Below}" : "");
}

/// <summary>The follower truncates its log to the offset <paramref name="End"/>. Leader epochs that start at this
/// offset or later are removed too.</summary>
/// <remarks>The host must not report a flush that began before the truncation.</remarks>
public sealed partial record Truncate(long End) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"truncate to {End}";
}

/// <summary>The follower deletes its whole log, and starts an empty log at the offset
/// <paramref name="Start"/>.</summary>
/// <remarks>The host must not report a flush that began before the truncation.</remarks>
public sealed partial record TruncateFully(long Start) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"truncate fully, start at {Start}";
}

/// <summary>
/// The replica advances its log start offset to <paramref name="Start"/>: a leader on DeleteRecords, and a follower to
/// match its leader. Only whole segments are removed from the disk.
/// </summary>
public sealed partial record MoveLogStart(long Start) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"log starts at {Start}";
}

/// <summary>Tells the broker to flush the replica's log to disk. The broker then reports which records are on disk
/// (<see cref="Replicas.Flushed"/>). It may send a single report after several flushes.</summary>
public sealed partial record Flush(long End) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"flush to {End}";
}

/// <summary>The replica deletes its log, including the log's folder and checkpoints.</summary>
public sealed partial record DeleteLog : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => "delete the log";
}

/// <summary>The replica writes its high watermark to the broker's checkpoint file.</summary>
public sealed partial record CheckpointHighWatermark(long Offset) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"checkpoint hw {Offset}";
}

/// <summary>
/// The leader asks for the producer state of its log, which it needs to check a batch or a marker. The broker replies
/// with <see cref="ProducersRead"/>.
/// </summary>
/// <param name="Waiting">The produce request whose sequence numbers the leader can't check yet.</param>
/// <remarks>
/// The replica gets no other input until the broker replies. Otherwise, a later batch could overtake the waiting batch.
/// </remarks>
public sealed partial record ReadProducers(ProduceReceived Waiting) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"read the producers for #{Waiting.Token}";
}

/// <summary>The leader sends a producer the response to its request.</summary>
/// <param name="Token">The host's number for the request.</param>
/// <param name="Error">The reason why the records weren't accepted or acknowledged, or None.</param>
/// <param name="BaseOffset">The offset of the producer's first record, or −1 with an error.</param>
public sealed partial record AnswerProduce(long Token, ReplicaError Error, long BaseOffset) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() =>
        Error == ReplicaError.None ? $"answer #{Token} at {BaseOffset}" : $"answer #{Token} {Error}";
}

/// <summary>The leader responds to a follower's fetch. The response contains the records from the offset
/// <paramref name="From"/> up to, but not including, <paramref name="UpTo"/>.</summary>
/// <remarks>If there are no records yet, the host may let the follower wait. Before it responds later, it calls
/// <see cref="Replica.FetchableBy"/> again.</remarks>
public sealed partial record AnswerFetch(BrokerId Replica, LeaderEpoch LeaderEpoch, ReplicaError Error, long From,
    long UpTo, long HighWatermark, long LogStart) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => Error == ReplicaError.None
        ? $"→{Replica} records {From}..{UpTo - 1} hw {HighWatermark}"
        : $"→{Replica} {Error}";
}

/// <summary>The high watermark is now <paramref name="Offset"/>. The broker can now respond to consumers that wait for
/// new records.</summary>
public sealed partial record HighWatermarkAdvanced(long Offset) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"hw {Offset}";
}

/// <summary>The follower fetches records from the leader, starting at the offset <paramref name="From"/>.</summary>
/// <remarks>The host reports <see cref="FetchAnswered"/> when the response has records, an error, or a new high
/// watermark or log start. If the leader doesn't respond, the host reports <see cref="LeaderUnreachable"/>. A new fetch
/// replaces the replica's earlier fetch. The host may combine the fetches of several partitions, and may repeat a fetch
/// while the responses are empty.</remarks>
public sealed partial record Fetch(BrokerId Leader, LeaderEpoch LeaderEpoch, long From) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"→{Leader} FETCH epoch {LeaderEpoch} from {From}";
}

/// <summary>The replica stops sending requests to the leader, and ignores responses that still arrive.</summary>
public sealed partial record StopFetching : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => "stop fetching";
}

/// <summary>The follower asks the leader where a leader epoch ends in the leader's log. The result arrives as the input
/// <see cref="EpochEndAnswered"/>, or as <see cref="LeaderUnreachable"/> if there is no response.</summary>
public sealed partial record AskEpochEnd(BrokerId Leader, LeaderEpoch LeaderEpoch, LeaderEpoch Epoch) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"→{Leader} EPOCHEND of {Epoch} in epoch {LeaderEpoch}";
}

/// <summary>The leader writes a changed ISR to the metadata store (ZooKeeper). The write is allowed to succeed only if
/// the stored partition state has the version <paramref name="ExpectedVersion"/>.</summary>
/// <param name="LeaderEpoch">The leader epoch of the replica that writes.</param>
/// <param name="Isr">The new ISR.</param>
/// <param name="Elr">The new eligible leader replicas.</param>
/// <param name="ControllerEpoch">The controller epoch in the partition state, which doesn't change.</param>
/// <param name="ExpectedVersion">The version that the stored partition state must have.</param>
/// <param name="Joiner">The broker that joins the ISR, or None. The host must read this broker's registration after it
/// has received this effect. The write must fail if the broker epoch isn't <paramref name="JoinerEpoch"/>.</param>
/// <param name="JoinerEpoch">The broker epoch that the joining broker had when it caught up.</param>
/// <remarks>After the write, the host notifies the controller through a znode below /isr_change_notification. The host
/// then reports <see cref="IsrWritten"/> or <see cref="IsrWriteFailed"/>.</remarks>
public sealed partial record WriteIsr(LeaderEpoch LeaderEpoch, BrokerSet Isr, BrokerSet Elr, int ControllerEpoch,
    int ExpectedVersion, BrokerId Joiner, BrokerEpoch JoinerEpoch) : ReplicaEffect
{
    /// <inheritdoc cref="PartitionState.Restarted"/>
    internal BrokerSet Restarted { get; init; } = BrokerSet.Empty;

    /// <summary>Returns the partition state that this write stores.</summary>
    internal PartitionState StateOf(BrokerId leader) =>
        new(leader, LeaderEpoch, Isr, Elr, ControllerEpoch, ExpectedVersion + 1) { Restarted = Restarted };

    /// <inheritdoc/>
    public override string ToString() =>
        $"write isr {Isr}{(Elr.IsEmpty ? "" : $" elr {Elr}")} epoch {LeaderEpoch} on v{ExpectedVersion}";
}

/// <summary>The leader reads the partition state from the metadata store. The result arrives as the input
/// <see cref="StateRead"/>.</summary>
/// <remarks>The host must first make sure that the failed ISR write can no longer take effect.</remarks>
public sealed partial record ReadState(LeaderEpoch LeaderEpoch) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => "read state";
}

/// <summary>The replica responds to the controller's command with an error.</summary>
public sealed partial record RefuseOrder(ReplicaError Error, string Why) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"refuse: {Why}";
}

/// <summary>The replica sets a timer. When the timer fires, the input <see cref="AlarmFired"/> arrives. A new timer
/// replaces an earlier timer of the same kind.</summary>
public sealed partial record SetAlarm(ReplicaAlarm Alarm) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() => $"alarm {Alarm}";
}

/// <summary>The leader asks a transaction's coordinator whether this partition belongs to the producer's ongoing
/// transaction. The host must report exactly one <see cref="TransactionVerified"/>, even if it gets no answer.
/// </summary>
/// <param name="Token">The number of the produce request that names the transactional id.</param>
/// <param name="ProducerId">The producer of the waiting batch.</param>
/// <param name="Epoch">The producer epoch of the waiting batch.</param>
/// <remarks>The host keeps the bytes of each batch in <see cref="Leadership.Verifications"/>, because its
/// <see cref="Append"/> comes in a later step.</remarks>
public sealed partial record VerifyTransaction(long Token, long ProducerId, short Epoch) : ReplicaEffect
{
    /// <summary>Whether the batch continues a transaction from before this leader's election. The coordinator must then
    /// know that transaction already, so the host doesn't ask it to add the partition.</summary>
    internal bool IsInherited { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"verify #{Token} of producer {ProducerId} epoch {Epoch}";
}

/// <summary>The leader responds to a DeleteRecords request.</summary>
/// <param name="Token">The host's number for the request.</param>
/// <param name="Error">The reason why the deletion was refused or isn't complete, or None.</param>
/// <param name="LowWatermark">The lowest offset that a member of the ISR still has, or −1 with an error.</param>
public sealed partial record AnswerDelete(long Token, ReplicaError Error, long LowWatermark) : ReplicaEffect
{
    /// <inheritdoc/>
    public override string ToString() =>
        Error == ReplicaError.None ? $"answer #{Token} deleted below {LowWatermark}" : $"answer #{Token} {Error}";
}
