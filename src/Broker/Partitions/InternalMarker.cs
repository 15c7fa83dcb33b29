using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Appends a transaction's marker to a partition that this broker leads, and waits until it is committed.
/// </summary>
/// <param name="done">Called once with the result, on the event loop. It must not block. After a timeout, the marker
/// may still be committed.</param>
internal sealed class InternalMarker(HostedPartitions host, PartitionId id, long producerId, short epoch, bool commit,
    int coordinatorEpoch, int timeoutMs, Action<ErrorCode> done) : Work, IPendingAppend, IDelayedRequest
{
    private HostedPartition? _partition;
    private long _token;

    /// <summary>
    /// If set, the marker is appended only if the broker has led without a break since this leader epoch.
    /// </summary>
    public LeaderEpoch? Term { get; init; }

    /// <inheritdoc cref="ProduceReceived.RaisesEpoch"/>
    public bool RaisesEpoch { get; init; }

    /// <summary>May change until <see cref="Appending"/> is called.</summary>
    public MarkerFence? Fence { get; set; }

    /// <summary>Called just before the marker is appended.</summary>
    public Action? Appending { get; init; }

    /// <summary>The marker's offset, once it is committed.</summary>
    public long BaseOffset { get; private set; } = -1;

    public bool IsCompleted { get; private set; }

    public PartitionId Id => id;

    public override void Run()
    {
        _partition = host.Find(id);
        _partition?.PrepareAppend();
        if (producerId < 0 || epoch < 0) Finish(ErrorCode.InvalidRequest);
        else if (_partition is null) Finish(host.Lookup.WhyMissing(id));
        else if (_partition.IsParked) _partition.WhenReady(Run);
        else if (Term is { } term && _partition.Term != term) Finish(ErrorCode.NotLeaderOrFollower);
        else Append(_partition);
    }

    public override void Cancel() => Finish(ErrorCode.NotLeaderOrFollower);

    public void Answer(long token, ReplicaError error, long baseOffset)
    {
        BaseOffset = baseOffset;
        // Nobody repeats the abort of a hanging transaction, so a group must drop its offsets once it is in the log.
        var isAppended = error is ReplicaError.RequestTimedOut or ReplicaError.NotEnoughReplicasAfterAppend;
        Finish(isAppended && Fence?.LastOffset is not null ? ErrorCode.None : (ErrorCode)error);
    }

    public void Expire() => _partition!.Take(new ProduceExpired(_token));

    private void Append(HostedPartition partition)
    {
        var marker = ProducerBatch.Marker(producerId, epoch, commit, coordinatorEpoch);
        Appending?.Invoke();
        _token = host.NextToken();
        host.ExpectAppendResult(_token, this);
        partition.Produce(ControlBatch.Of(marker, host.Clock.WallMs),
            new(_token, 1, Acks.All, marker) { RaisesEpoch = RaisesEpoch, Fence = Fence });
        if (!IsCompleted) host.Timers.StartTimeout(this, timeoutMs);
    }

    private void Finish(ErrorCode error)
    {
        IsCompleted = true;
        done(error);
    }
}
