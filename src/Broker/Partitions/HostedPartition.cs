using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Broker.Partitions;

/// <summary>Holds the log and the replica state machine of one partition on this broker. Use this class only on the
/// event loop that manages the broker's partitions.</summary>
public sealed partial class HostedPartition(HostedPartitions host, PartitionId id, PartitionLog log,
    Core<ReplicaState, ReplicaInput, ReplicaEffect> core)
{
    private LeaderFetcher? _fetcher;
    private long _unflushed;                    // records since the last flush began
    private int _segments = 1;
    private Traffic _traffic;
    private long _leadersHighWatermark = -1;
    private bool _flushRequested, _flushing;

    public PartitionId Id => id;

    public PartitionLog Log
    {
        get
        {
            host.AssertInside();
            return IsParked ? throw new InvalidOperationException($"{id}: the log waits for its disk") : log;
        }
    }

    public ReplicaState State
    {
        get
        {
            host.AssertInside();
            return core.State;
        }
    }

    /// <summary>Whether this partition and its log have been deleted.</summary>
    public bool IsDeleted { get; private set; }

    /// <summary>Whether the event loop must recheck this partition's waiting requests because the partition has
    /// changed.</summary>
    public bool IsChanged { get; set; }

    /// <summary>The fetch requests, from followers or consumers, that are waiting for more records.</summary>
    public List<PendingFetch> WaitingFetches { get; } = [];

    /// <summary>The reads that wait until records of this partition are committed. These reads come from the broker's
    /// own group coordinator, not from clients.</summary>
    public List<CommittedRead> WaitingReads { get; } = [];

    /// <summary>DeleteRecords requests that wait until all in-sync replicas have deleted the records.</summary>
    public List<PendingDelete> WaitingDeletes { get; } = [];

    /// <summary>The lowest start offset among the logs of all in-sync replicas, or −1 if a follower hasn't reported its
    /// start offset.</summary>
    public long LowWatermark => State.Lead is null ? -1 : host.Replica.LowWatermarkOf(State);

    /// <summary>The timestamp that this broker, as the leader, gave to the latest batch from a producer. The value is
    /// −1 if producers set the timestamps, or if the batch wasn't appended.</summary>
    public long LastAppendTimeMs { get; private set; } = -1;

    /// <summary>
    /// The topic id in the controller's last LeaderAndIsr. It is empty if the controller doesn't support topic ids. The
    /// leader may then not know the id either.
    /// </summary>
    internal Guid CommandedId { get; set; }

    /// <summary>The partition's position in a follower's full fetch request. Lower positions come first.</summary>
    internal long FetchPlace { get; set; }

    private long FetchLag => State.Lead is null ? Math.Max(0, _leadersHighWatermark - State.Log.End) : 0;

    /// <summary>Passes a producer's batch to the replica. The caller must have checked the batch. Returns the reason if
    /// the replica refuses the batch.</summary>
    public string? Produce(long token, ReadOnlyMemory<byte> batch, Acks acks) => Produce(token, batch, acks, null);

    /// <inheritdoc cref="Produce(long, ReadOnlyMemory{byte}, Acks)"/>
    /// <param name="justRefused">The connection's previous batch for this partition, if it was refused.</param>
    /// <param name="transactionalId">The id under which a transactional batch is verified.</param>
    /// <param name="isInternal">Whether a coordinator of this broker has made the batch.</param>
    /// <param name="addsPartition">Whether the batch's verification adds the partition to the transaction.</param>
    internal string? Produce(long token, ReadOnlyMemory<byte> batch, Acks acks, ProducerBatch? justRefused,
        string? transactionalId = null, bool isInternal = false, bool addsPartition = false)
    {
        // Each step drops the held batches that the replica doesn't know, so these two come first.
        DropEndedRole();
        WakeSessions();
        var header = new RecordBatch(batch.Span);
        ProducerBatch? producer = header.ProducerId >= 0 ? header.Producer : null;
        // The buffer of a request with acks=0 is released at once, so copy the batch.
        if (header.IsTransactional)
            _held[token] = (acks == Acks.None ? batch.ToArray() : batch, new(transactionalId ?? "", addsPartition));
        return Produce(batch, new(token, header.Count, acks, producer)
        {
            FollowsRefusal = producer?.Follows(justRefused),
            IsInternal = isInternal,
            RaisesEpoch = addsPartition && header.IsTransactional,
        });
    }

    internal string? Produce(ReadOnlyMemory<byte> batch, ProduceReceived request)
    {
        LastAppendTimeMs = -1;
        if (LacksRoomFor(batch, request)) return RefuseForFullDisk(request.Token);
        var refused = Deliver(new(request, batch)).Ignored;
        if (refused is not null && request.Idempotent is { } producer && State.Lead is not null)
            host.LogInfo($"{id}: a batch of {producer} was {refused}");
        return refused;
    }

    /// <summary>Handles a follower's fetch request, and returns the offset up to which the follower can read.</summary>
    public Fetchable FetchBy(BrokerId follower, BrokerEpoch brokerEpoch, BrokerEpoch registered, LeaderEpoch epoch,
        long offset, long logStart, long nowMs) =>
        FetchBy(new(follower, brokerEpoch, epoch, offset, nowMs) { Registered = registered, LogStart = logStart });

    internal Fetchable FetchBy(FetchReceived fetch)
    {
        foreach (var effect in Deliver(new(fetch)).Effects)
            if (effect is AnswerFetch e) return new(e.Error, e.UpTo, e.HighWatermark, e.LogStart);
        return new(ReplicaError.NotLeader, fetch.Offset, -1, -1);
    }

    /// <summary>Passes a fetch response from the leader to the follower's state machine. The caller must have checked
    /// the batches in the response.</summary>
    /// <param name="appendedMs">When the leader had appended them, or −1 if it doesn't say.</param>
    public void Receive(FetchAnswered answer, ReadOnlyMemory<byte> batches, long appendedMs = -1)
    {
        if (answer.Error == ReplicaError.None) _leadersHighWatermark = answer.HighWatermark;
        if (answer.Lost.IsEmpty || answer.FirstGap == long.MaxValue) Deliver(new(answer, batches, appendedMs));
        else DeliverIfRoom(new(answer, batches, appendedMs));
        if (WaitingFetches.Count > 0) host.MarkChanged(this);
    }

    /// <summary>Carries out a command of the controller, and returns the error code for the response.</summary>
    public ReplicaError TakeOrder(ReplicaInput order)
    {
        var refusal = Deliver(new(order)).Effects.OfType<RefuseOrder>().FirstOrDefault();
        if (WaitingFetches.Count > 0) host.MarkChanged(this);
        return refusal?.Error ?? ReplicaError.None;
    }

    /// <summary>Passes an input to the replica's state machine, and carries out the resulting effects, such as appends.
    /// Returns the reason if the state machine ignores the input.</summary>
    public string? Take(ReplicaInput input) => Deliver(new(input)).Ignored;

    public PartitionReport Snapshot()
    {
        var outline = log.Outline;
        return new(id, State, outline.Size, outline.Segments, _traffic, FetchLag);
    }

    /// <summary>Adds the batches of a fetch response to this partition's statistics of outgoing traffic.</summary>
    public void CountSent(ReadOnlySpan<byte> batches, bool toFollower)
    {
        if (toFollower)
        {
            CountReplicated(batches.Length);
            return;
        }
        _traffic.BytesOut += batches.Length;
        while (!batches.IsEmpty && BatchFraming.CheckLength(batches) is null)
        {
            var batch = new RecordBatch(batches);
            _traffic.RecordsOut += batch.Count;
            batches = batches[batch.Size..];
        }
    }

    /// <summary>Returns whether the leader is known to have committed the record at an offset.</summary>
    internal bool LeaderHasCommitted(long offset) => offset < _leadersHighWatermark;

    internal void CountReplicated(int bytes) => _traffic.ReplicationBytesOut += bytes;

    internal void CountConsumed(RecordSlice sent)
    {
        _traffic.BytesOut += sent.Length;
        _traffic.RecordsOut += sent.Records;
    }

    private void MarkComplete()
    {
        log.IsIncomplete = false;
        host.MarkChanged(this);
    }

    /// <summary>Resumes the waiting reads whose records are now committed. If this broker no longer leads the
    /// partition, all waiting reads end.</summary>
    public void ResumeReads()
    {
        if (WaitingReads.Count == 0) return;
        var waiting = WaitingReads.ToArray();
        WaitingReads.Clear();
        foreach (var read in waiting) read.Resume();
    }

    /// <summary>Does nothing, because the replica answers DeleteRecords requests itself.</summary>
    [Obsolete("The replica answers DeleteRecords requests itself.")]
    public void TryCompleteDeletes() => host.AssertInside();

    /// <summary>The one way of every input. If the partition is parked, the step is taken later, and the returned one
    /// is empty.</summary>
    private Step Deliver(in Delivery delivery)
    {
        host.AssertInside();
        if (FetchRules.Standard.WakesBefore(delivery.Input)) WakeSessions();
        if (IsParked)
        {
            WhenReady((Partition: this, delivery), static later => later.Partition.Deliver(later.delivery));
            return new(core.State, []);
        }
        var before = core.State.Partition;
        var step = core.Take(delivery.Input);
        if (step.State.Lead is not null) host.Statistics.CountIsrChange(before, step.State.Partition!);
        if (step.Effects is [ReadProducers read])
            return Deliver(delivery with { Input = new ProducersRead(log.Producers.Known, read.Waiting) });
        Run(step.Effects, delivery);
        return step;
    }

    /// <summary>If an effect has to wait for the disk, so do the later ones, because they may acknowledge data that
    /// isn't written yet.</summary>
    [Rule("LIMIT-DISK-4")]
    private void Run(ImmutableArray<ReplicaEffect> effects, in Delivery delivery)
    {
        for (var at = 0; at < effects.Length; at++)
        {
            Run(effects[at], delivery);
            if (!IsParked) continue;
            WhenReady((Partition: this, Effects: effects[(at + 1)..], delivery),
                static later => later.Partition.Run(later.Effects, later.delivery));
            return;
        }
        if (_held.Count > 0) ReleaseHeld();
        if (log.IsIncomplete != State.IsIncomplete) MarkComplete();
        FollowTerm();
    }

    private void Run(ReplicaEffect effect, in Delivery delivery)
    {
        switch (effect)
        {
            case Append e: RunAppend(e, delivery.Batches); break;
            case AppendFetched e: RunAppendFetched(e, delivery); break;
            case AnswerProduce e: host.AnswerProduce(this, e); break;
            case AnswerFetch: break;        // FetchBy returns it.
            case HighWatermarkAdvanced: host.MarkChanged(this); break;
            case Fetch when IsDiskFull: HoldFetch(); break;
            case Fetch when _answersAfterStart is not null: _owesFetch = true; break;
            case Fetch e: RunFetch(e); break;
            case AskEpochEnd e: FetcherOf(e.Leader).AskEpochEnd(this, e.LeaderEpoch, e.Epoch); break;
            case StopFetching: LeaveFetcher(); break;
            case Flush: RequestFlush(); break;
            case WriteEpoch e when delivery.Input is LeaderAndIsrReceived: host.Orders.EnterEpoch(id, e); break;
            case WriteEpoch e: RunWriteEpoch(e); break;
            case SetAside e: RunSetAside(e); break;
            case Truncate e: RunTruncate(e); break;
            case TruncateFully e: RunTruncateFully(e); break;
            case MoveLogStart e: RaiseStart(e.Start); break;
            case CheckpointHighWatermark e: host.Checkpoints.NoteHighWatermark(id, e.Offset); break;
            case WriteIsr e: host.Remote.WriteIsr(this, e); break;
            case ReadState e: host.Remote.ReadState(this, e); break;
            case RefuseOrder e: host.LogInfo($"{id}: refused an order of the controller: {e.Why}"); break;
            case SetAlarm e: host.Timers.SetAlarm(this, e.Alarm); break;
            case DeleteLog: RunDelete(); break;
            case AnswerDelete { Error: ReplicaError.None } e when _answersAfterStart is { } held: held.Add(e); break;
            case AnswerDelete e: RunAnswerDelete(e); break;
            case VerifyTransaction e: host.Remote.Verify(this, e, _held[e.Token].Claim); break;
            default: { }        // compiles only if no case is missing
            case ReadProducers or null:         // ReadProducers is alone in its step, and never gets here.
                throw new InvalidOperationException($"{id}: no host runs the effect {effect}");
        }
    }

    private void RunAnswerDelete(AnswerDelete e) => WaitingDeletes.First(request => request.Awaits(e.Token)).Answer(e);

    private void RunDelete()
    {
        IsDeleted = true;
        host.Orders.Delete(this);
    }

    private void RequestFlush()
    {
        _flushRequested = true;
        host.MarkChanged(this);
    }

    private LeaderFetcher FetcherOf(BrokerId leader)
    {
        var fetcher = host.FetcherOf(leader);
        if (_fetcher != fetcher) LeaveFetcher();
        return _fetcher = fetcher;
    }

    private void LeaveFetcher()
    {
        _fetcher?.Drop(this);
        (_fetcher, _leadersHighWatermark) = (null, -1);
    }

    /// <summary>An input for the replica, with the batches that its effects may append.</summary>
    private readonly record struct Delivery(
        ReplicaInput Input, ReadOnlyMemory<byte> Batches = default, long AppendedMs = -1);
}
