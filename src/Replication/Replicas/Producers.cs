namespace Reference.Replication.Replicas;

/// <summary>A batch of an idempotent producer: its sequence numbers and its place in the log.</summary>
/// <param name="ProducerId">The producer's id, which is never negative.</param>
/// <param name="Epoch">The producer epoch. It rises when another process takes over the producer id.</param>
/// <param name="FirstSequence">The sequence number of the first record.</param>
/// <param name="Records">The number of records. Their sequence numbers are consecutive.</param>
/// <param name="BaseOffset">The offset of the first record. The leader sets it when it appends the batch.</param>
public readonly partial record struct ProducerBatch(long ProducerId, short Epoch, int FirstSequence, int Records,
    long BaseOffset) : IFingerprinted
{
    /// <summary>Whether the batch belongs to a transaction, or ends one.</summary>
    public BatchKind Kind { get; init; }

    /// <summary>For a marker, the epoch of the transaction coordinator that has sent it.</summary>
    public int CoordinatorEpoch { get; init; }

    public bool IsMarker => Kind is BatchKind.Commit or BatchKind.Abort;

    public int LastSequence => After(FirstSequence, Records - 1);

    public long LastOffset => BaseOffset + Records - 1;

    /// <summary>Creates the batch that ends a producer's transaction. It has one record and no sequence number.
    /// </summary>
    public static ProducerBatch Marker(long producerId, short epoch, bool commits, int coordinatorEpoch) =>
        new(producerId, epoch, -1, 1, 0)
        {
            Kind = commits ? BatchKind.Commit : BatchKind.Abort,
            CoordinatorEpoch = coordinatorEpoch,
        };

    /// <summary>
    /// Returns whether this batch has later sequence numbers than <paramref name="before"/>, from the same producer and
    /// epoch.
    /// </summary>
    public bool Follows(ProducerBatch? before) => before is { } b && b.ProducerId == ProducerId && b.Epoch == Epoch
        && ((FirstSequence - b.FirstSequence) & int.MaxValue) is > 0 and < int.MaxValue / 2;

    /// <summary>Adds a count to a sequence number. After 2³¹−1, the sequence numbers start again at 0.</summary>
    [Rule("REPL-IDEM-5")]
    public static int After(int sequence, int count) => (int)(((long)sequence + count) & int.MaxValue);

    /// <inheritdoc/>
    public override string ToString() => $"producer {ProducerId} epoch {Epoch} " + Kind switch
    {
        BatchKind.Commit => $"COMMIT by coordinator epoch {CoordinatorEpoch}",
        BatchKind.Abort => $"ABORT by coordinator epoch {CoordinatorEpoch}",
        BatchKind.Transactional => $"sequence {FirstSequence}..{LastSequence} in a transaction",
        _ => $"sequence {FirstSequence}..{LastSequence}",
    };
}

/// <summary>What a batch with a producer id is for.</summary>
public enum BatchKind : byte
{
    /// <summary>Records outside a transaction.</summary>
    Idempotent,

    /// <summary>Records that count only if their transaction commits.</summary>
    Transactional,

    /// <summary>The marker that commits the producer's open transaction.</summary>
    Commit,

    /// <summary>The marker that aborts the producer's open transaction.</summary>
    Abort,
}

/// <summary>What a partition's log says about one idempotent producer: its latest producer epoch, and its most recent
/// batches in that epoch.</summary>
public sealed partial record ProducerState(short Epoch, ImmutableArray<ProducerBatch> Batches) : IFingerprinted
{
    /// <summary>The number of batches that a leader remembers for each producer. A producer never has more batches in
    /// flight than this.</summary>
    public const int BatchesKept = 5;

    /// <summary>The first offset of the producer's open transaction, or −1 if none is open.</summary>
    public long TransactionStart { get; init; } = -1;

    /// <summary>The coordinator epoch of the producer's last marker, or −1 if it has none.</summary>
    public int CoordinatorEpoch { get; init; } = -1;

    /// <summary>The offset of the producer's last marker, or −1 if it has none.</summary>
    public long MarkerOffset { get; init; } = -1;

    public bool IsInTransaction => TransactionStart >= 0;

    /// <summary>The sequence number of the producer's last record in the log, or −1 if its epoch has only a marker.
    /// </summary>
    public int LastSequence => Batches.IsEmpty ? -1 : Batches[^1].LastSequence;

    /// <summary>The offset of the producer's last record or marker.</summary>
    public long LastOffset => Math.Max(MarkerOffset, Batches.IsEmpty ? -1 : Batches[^1].LastOffset);

    /// <summary>Adds the producer's next batch or marker. A new epoch clears the list of batches.</summary>
    [Rule("REPL-IDEM-6"), Rule("REPL-TXN-1")]
    public ProducerState With(ProducerBatch batch)
    {
        var known = batch.Epoch == Epoch ? Batches : [];
        var offset = batch.BaseOffset;
        if (batch.IsMarker)
            return new(batch.Epoch, known) { CoordinatorEpoch = batch.CoordinatorEpoch, MarkerOffset = offset };
        var opens = batch.Kind == BatchKind.Transactional && !IsInTransaction;
        return this with
        {
            Epoch = batch.Epoch,
            Batches = known.Length == BatchesKept ? [.. known.AsSpan()[1..], batch] : known.Add(batch),
            TransactionStart = opens ? offset : TransactionStart,
        };
    }
}

/// <summary>The leader's decision about a batch of an idempotent producer: append the batch, refuse it, or report a
/// duplicate.</summary>
/// <param name="Error">The reason why the leader refuses the batch. The value is None if the leader accepts the batch
/// or already has it.</param>
/// <param name="Duplicate">The batch in the log that has the same sequence numbers, or null if there is none.</param>
public readonly record struct ProducerVerdict(ReplicaError Error, ProducerBatch? Duplicate)
{
    /// <summary>The verdict that a producer's batch is acceptable, so the leader appends it to the log.</summary>
    public static readonly ProducerVerdict Append = new(ReplicaError.None, null);

    /// <summary>Whether the batch is neither refused nor a duplicate.</summary>
    public bool Appends => Error == ReplicaError.None && Duplicate is null;

    /// <summary>Creates the decision to refuse a batch with the given error.</summary>
    public static ProducerVerdict Refuse(ReplicaError error) => new(error, null);
}

/// <summary>The idempotent producers of one partition, by producer id. This information comes only from the batches in
/// the partition's log.</summary>
public sealed partial record Producers(ImmutableSortedDictionary<long, ProducerState> States) : IFingerprinted
{
    /// <summary>The empty set of producers. It describes a log that contains no batches from idempotent
    /// producers.</summary>
    public static readonly Producers None = new(ImmutableSortedDictionary<long, ProducerState>.Empty);

    private static readonly ProducerState Unknown = new(-1, []);

    /// <summary>Adds the log's next batch or marker to what is known about its producer.</summary>
    [Rule("REPL-IDEM-6")]
    public Producers With(ProducerBatch batch) =>
        new(States.SetItem(batch.ProducerId, States.GetValueOrDefault(batch.ProducerId, Unknown).With(batch)));

    /// <inheritdoc/>
    public override string ToString() => $"{States.Count} PRODUCERS";
}

/// <summary>The rules by which a leader accepts or refuses the batches of idempotent producers.</summary>
public class ProducerRules
{
    /// <summary>The correct implementation of the rules for idempotent producers. Some tests use a subclass with a
    /// deliberate bug instead.</summary>
    public static readonly ProducerRules Standard = new();

    /// <summary>Collects information about all idempotent producers that have batches in a partition's log.</summary>
    /// <param name="log">The batches of idempotent producers, in the order of the log.</param>
    [Rule("REPL-IDEM-6")]
    public virtual Producers Of(IEnumerable<ProducerBatch> log) =>
        log.Aggregate(Producers.None, (known, batch) => known.With(batch));

    /// <summary>Returns a new leader's producer state, which is everything that its log contains.</summary>
    [Rule("REPL-IDEM-6")]
    public virtual Producers Adopt(Producers inLog) => inLog;

    /// <summary>Decides what the leader does with a producer's batch: append the batch, refuse it, or report that the
    /// log already contains it.</summary>
    /// <param name="producers">The producers that the log already contains.</param>
    /// <param name="batch">The new batch.</param>
    /// <param name="isWholeLog">Whether the log still has every record that was ever appended to it.</param>
    public ProducerVerdict Check(Producers producers, ProducerBatch batch, bool isWholeLog)
    {
        if (!producers.States.TryGetValue(batch.ProducerId, out var state))
            return CheckUnknownProducer(batch, isWholeLog);
        if (batch.Epoch != state.Epoch) return CheckOtherEpoch(state, batch);
        if (DuplicateOf(state, batch) is { } original) return new(ReplicaError.None, original);
        return Continues(state, batch)
            ? ProducerVerdict.Append
            : ProducerVerdict.Refuse(ReplicaError.OutOfOrderSequence);
    }

    /// <summary>
    /// Checks a batch that has arrived in the order of its connection. An unknown producer may start at any sequence
    /// number, because its earlier batches may have gone to a deleted topic with the same name. But its batch is
    /// refused if the previous one was, so that it can't overtake the retry.
    /// </summary>
    /// <param name="producers">The producers that the log already contains.</param>
    /// <param name="batch">The new batch.</param>
    /// <param name="followsRefusal">See <see cref="ProduceReceived.FollowsRefusal"/>.</param>
    [Rule("REPL-IDEM-8")]
    public virtual ProducerVerdict CheckInOrder(Producers producers, ProducerBatch batch, bool followsRefusal) =>
        followsRefusal && !producers.States.ContainsKey(batch.ProducerId)
            ? ProducerVerdict.Refuse(ReplicaError.NotLeader)
            : Check(producers, batch, isWholeLog: false);

    /// <summary>Decides whether to accept a batch from an unknown producer, which has no earlier batches in the log.
    /// Such a producer must start at sequence number 0, unless the log's oldest records have been deleted.</summary>
    [Rule("REPL-IDEM-4")]
    protected virtual ProducerVerdict CheckUnknownProducer(ProducerBatch batch, bool isWholeLog) =>
        isWholeLog && batch.FirstSequence != 0
            ? ProducerVerdict.Refuse(ReplicaError.OutOfOrderSequence)
            : ProducerVerdict.Append;

    /// <summary>The leader refuses a batch from an old producer epoch. The first batch of a new producer epoch must
    /// start at sequence number 0.</summary>
    [Rule("REPL-IDEM-3")]
    protected virtual ProducerVerdict CheckOtherEpoch(ProducerState state, ProducerBatch batch)
    {
        if (batch.Epoch < state.Epoch) return ProducerVerdict.Refuse(ReplicaError.InvalidProducerEpoch);
        return batch.FirstSequence == 0
            ? ProducerVerdict.Append
            : ProducerVerdict.Refuse(ReplicaError.OutOfOrderSequence);
    }

    /// <summary>If a producer's batch is a duplicate, returns the original batch from the log. Otherwise, returns
    /// null.</summary>
    [Rule("REPL-IDEM-2")]
    protected virtual ProducerBatch? DuplicateOf(ProducerState state, ProducerBatch batch)
    {
        foreach (var original in state.Batches)
            if (original.FirstSequence == batch.FirstSequence && original.Records == batch.Records) return original;
        return null;
    }

    /// <summary>Returns whether a batch continues the producer's sequence numbers without a gap.</summary>
    [Rule("REPL-IDEM-1")]
    protected virtual bool Continues(ProducerState state, ProducerBatch batch) =>
        batch.FirstSequence == NextAfter(state.LastSequence);

    /// <summary>Returns the sequence number that follows the given number. After 2³¹−1, the sequence numbers start
    /// again at 0.</summary>
    [Rule("REPL-IDEM-5")]
    protected virtual int NextAfter(int sequence) => ProducerBatch.After(sequence, 1);
}

/// <summary>The invariants for the batches of one producer in a partition.</summary>
public static class ProducerInvariants
{
    [Rule("REPL-INV-20")]
    public static readonly Invariant<IReadOnlyList<ProducerBatch>> RecordsAreAppendedOnceInOrder = new("REPL-INV-20",
        "the log has the records of each producer epoch once, in the order of their sequence numbers, without a gap",
        log => Each(log, (log, at) => log[at].FirstSequence == SequenceDueAt(log, at)));

    [Rule("REPL-INV-21")]
    public static readonly Invariant<
        (IReadOnlyList<ProducerBatch> Log, IReadOnlyCollection<(short Epoch, int FirstSequence)> Acknowledged)>
        AcknowledgedRecordsAreInTheLog = new("REPL-INV-21",
            "every record that was acknowledged to a producer is in the log, however often the producer sent it",
            seen => seen.Acknowledged.All(acked => Has(seen.Log, acked.Epoch, acked.FirstSequence)));

    [Rule("REPL-INV-23")]
    public static readonly Invariant<IReadOnlyList<ProducerBatch>> FencedProducersStayOut = new("REPL-INV-23",
        "after a batch of a later producer epoch, the log has no batch of an earlier epoch",
        log => Each(log, (log, at) => at == 0 || log[at].Epoch >= log[at - 1].Epoch));

    [Rule("REPL-INV-24")]
    public static readonly Invariant<(ProducerVerdict Model, ProducerVerdict Leader)> VerdictsFollowFromTheLog = new(
        "REPL-INV-24",
        "the leader appends a producer's next batch, recognizes a recent duplicate, and refuses every other batch",
        verdict => verdict.Leader == verdict.Model);

    // The explorer evaluates the invariants millions of times, so the methods below use loops instead of LINQ.
    private static bool Each(IReadOnlyList<ProducerBatch> log, Func<IReadOnlyList<ProducerBatch>, int, bool> holdsAt)
    {
        for (var at = 0; at < log.Count; at++) if (!holdsAt(log, at)) return false;
        return true;
    }

    private static int SequenceDueAt(IReadOnlyList<ProducerBatch> log, int at)
    {
        for (var earlier = at - 1; earlier >= 0; earlier--)
            if (log[earlier].Epoch == log[at].Epoch) return ProducerBatch.After(log[earlier].LastSequence, 1);
        return 0;
    }

    private static bool Has(IReadOnlyList<ProducerBatch> log, short epoch, int firstSequence)
    {
        for (var at = 0; at < log.Count; at++)
            if (log[at].Epoch == epoch && log[at].FirstSequence == firstSequence) return true;
        return false;
    }
}
