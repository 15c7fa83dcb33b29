using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Appends a batch that this broker itself has created. The broker must lead the partition, and the append
/// uses acks=all.</summary>
/// <param name="host">The partitions of this broker.</param>
/// <param name="id">The partition.</param>
/// <param name="term">The leader epoch in which this broker started to lead. If the broker has stopped leading since,
/// the batch isn't appended.</param>
/// <param name="batch">The batch. The caller must not change it before <paramref name="done"/> is called.</param>
/// <param name="timeoutMs">How long to wait until the batch is committed.</param>
/// <param name="done">Called once with the result. It must not block. After a timeout, the batch may still be
/// committed.</param>
public sealed class InternalAppend(HostedPartitions host, PartitionId id, LeaderEpoch term, ReadOnlyMemory<byte> batch,
    int timeoutMs, Action<ErrorCode> done) : Work, IPendingAppend, IDelayedRequest
{
    private HostedPartition? _partition;
    private long _token;

    /// <inheritdoc/>
    public bool IsCompleted { get; private set; }

    /// <summary>
    /// The transactional id with which a transactional batch is verified. While the batch waits for the verification,
    /// later batches of other producers can overtake it.
    /// </summary>
    internal string? TransactionalId { get; init; }

    /// <summary>Whether only a segment limits the batch. A consumer group's changes must be stored all or not at all,
    /// and a refused batch would only grow.</summary>
    internal bool MayBeLarge { get; init; }

    /// <summary>The offset of the batch's first record, once it is committed.</summary>
    internal long BaseOffset { get; private set; } = -1;

    /// <inheritdoc/>
    public override void Run()
    {
        _partition = host.Find(id);
        if (_partition is { IsParked: true }) _partition.WhenReady(Run);
        else if (_partition is null || _partition.Term != term) Finish(ErrorCode.NotLeaderOrFollower);
        else if (batch.Length > Limit(_partition.Log.Settings)) Finish(ErrorCode.MessageTooLarge);
        else Append(_partition);
    }

    /// <inheritdoc/>
    public override void Cancel() => Finish(ErrorCode.NotLeaderOrFollower);

    /// <inheritdoc/>
    public void Answer(long token, ReplicaError error, long baseOffset)
    {
        BaseOffset = baseOffset;
        Finish((ErrorCode)error);
    }

    /// <inheritdoc/>
    public void Expire() => _partition!.Take(new ProduceExpired(_token));

    private long Limit(Storage.LogSettings log) => Math.Max(log.MaxMessageBytes, MayBeLarge ? log.SegmentBytes : 0);

    private void Append(HostedPartition partition)
    {
        _token = host.NextToken();
        host.ExpectAppendResult(_token, this);
        partition.Produce(_token, batch, Acks.All, justRefused: null, TransactionalId, isInternal: true);
        if (!IsCompleted) host.Timers.StartTimeout(this, timeoutMs);
    }

    private void Finish(ErrorCode error)
    {
        IsCompleted = true;
        done(error);
    }
}
