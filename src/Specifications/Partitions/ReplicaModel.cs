using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The specification of one replica. For each input, it says what the log must contain afterwards, and which
/// messages the replica must send.</summary>
/// <remarks>The model first records what the replica learns from an input. Then it computes from its state what a
/// leader must do. The method <see cref="After"/> changes only a copy of the model.</remarks>
internal sealed partial record ReplicaModel
{
    /// <summary>The value of replica.lag.time.max.ms.</summary>
    public const long MaxLagMs = 4;

    /// <summary>The id of the broker on which the modeled replica runs.</summary>
    public static readonly BrokerId Me = new(1);

    private long _checkpoint;

    /// <summary>Creates the model of a replica whose broker has just started with the given files.</summary>
    public ReplicaModel(ReplicaDisk disk, ReplicaSettings settings, bool wasShutDown, bool isIncomplete)
    {
        (Log, Flushed, _checkpoint) = (disk.ToModel(), disk.Flushed, disk.Checkpoint);
        Committed = Math.Clamp(disk.Checkpoint, disk.Start, disk.End);
        Epoch = disk.Epochs.IsEmpty ? LeaderEpoch.None : disk.Epochs[^1].Epoch;
        (Settings, IsIncomplete) = (settings, isIncomplete);
        MayLackRecords = isIncomplete || !wasShutDown;
    }

    public LogModel Log { get; private set; }

    /// <summary>The replica knows that the records below this offset are committed.</summary>
    public long Committed { get; private set; }

    /// <summary>The replica knows that the records below this offset are on disk.</summary>
    public long Flushed { get; private set; }

    /// <summary>Whether a disk failure has destroyed records of the log.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Whether the replica may have lost acknowledged records, for example in a crash. While this flag is set,
    /// the replica agrees to become the leader only if there is no other candidate. The flag is cleared when the
    /// replica becomes the leader, or learns that it is no longer a candidate.</summary>
    public bool MayLackRecords { get; private set; }

    public ReplicaSettings Settings { get; private set; }

    /// <summary>The actions that a correct replica requests from its broker after the latest input. Their order doesn't
    /// matter. The list omits some actions, such as truncating the log, because the test checks those by inspecting the
    /// broker and its files.</summary>
    public ImmutableArray<ReplicaEffect> Expected { get; private set; } = [];

    /// <summary>Whether the replica can't go on until its log is flushed to disk.</summary>
    public bool NeedsFlush => Phase is ReplicaPhase.Leading or ReplicaPhase.Fetching && AckLimit < Log.End;

    /// <summary>The replica is allowed to acknowledge only records below this offset (REPL-ACK-4). By default, this is
    /// the end of the log. With flush.messages=1, it is the end of the flushed part of the log.</summary>
    private long AckLimit => Settings.Acknowledges == AcknowledgementPoint.Flushed ? Flushed : Log.End;

    /// <summary>Returns whether the test checks a replica's action only by its outcome. For example, the test doesn't
    /// look at a request to truncate the log. Instead, it inspects the broker and its files afterwards.</summary>
    public static bool IsCheckedByResult(ReplicaEffect effect) =>
        effect is WriteEpoch or AppendFetched or Truncate or TruncateFully or MoveLogStart or Flush or StopFetching;

    /// <summary>Applies an input, such as a fetch, to a copy of this replica model, and returns the copy. The parameter
    /// <c>disk</c> serves only to look up the batches of idempotent producers.</summary>
    public ReplicaModel After(ReplicaInput input, ReplicaDisk disk)
    {
        var next = this with { Expected = [], RefusesBatch = false };
        if (input is ProducersRead read) (next._idempotent, input) = (disk.Idempotent, read.Waiting);
        next.Take(input);
        if (next.Leads) next.DoLeadersDuties();
        return next;
    }

    /// <summary>Applies an input to the model. If the model has no rule for an input, the replica under test must
    /// ignore that input.</summary>
    private void Take(ReplicaInput input)
    {
        switch (input)
        {
            case LeaderAndIsrReceived i: Obey(i); break;
            case StopReplicaReceived i: Stop(i); break;
            case SettingsChanged i: Configure(i.Settings); break;
            case Flushed i: NoteFlush(i.Offset); break;
            case AlarmFired { Alarm: ReplicaAlarm.Checkpoint }: CheckpointRegularly(); break;
            case ProduceReceived i: Produce(i); break;
            case ProduceExpired i: Answer(w => w.Token == i.Token, ReplicaError.RequestTimedOut); break;
            case FetchReceived i: Serve(i); break;
            case LogStartMoved i: DeleteBelow(Math.Min(i.Offset, Committed)); break;
            case var _ when Leads: TakeAsLeader(input); break;
            case var _ when Follows: TakeAsFollower(input); break;
        }
    }

    private void Configure(ReplicaSettings settings)
    {
        Settings = settings;
        if (Phase == ReplicaPhase.Fetching) SendRequest();
    }

    private void NoteFlush(long offset)
    {
        var wasWaiting = Follows && NeedsFlush;
        Flushed = Math.Clamp(offset, Flushed, Log.End);
        if (wasWaiting) SendRequest();
    }

    private void CheckpointRegularly()
    {
        Checkpoint(Committed);
        if (Phase != ReplicaPhase.Offline) Expect(new SetAlarm(ReplicaAlarm.Checkpoint));
    }

    private void Checkpoint(long offset)
    {
        if (offset != _checkpoint) Expect(new CheckpointHighWatermark(offset));
        _checkpoint = offset;
    }

    private void DeleteBelow(long offset)
    {
        if (Log.Start < offset && offset <= Committed) Log = Log.DeleteBelow(offset);
    }

    private void EmptyLogAt(long offset) => (Log, Committed, Flushed, _checkpoint) =
        (new(offset, []), offset, offset, offset);

    private void Expect(ReplicaEffect effect) => Expected = Expected.Add(effect);
}
