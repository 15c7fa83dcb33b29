using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using static Reference.Models.Compiled.Transactions.GroupAction;
using static Reference.Models.TransactionsView;
using Key = (string Group, Reference.Replication.Groups.TopicPartition Partition);
using M = Reference.Models.Compiled.Transactions;
using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Models;

/// <summary>Checks what a group coordinator does with the offsets of transactions, against the model in
/// spec/proofs/Transactions.dfy.</summary>
[Rule("TXN-INV-30")]
internal sealed class OffsetsJudge(CoordinatorState was, GroupInput input, Step step)
{
    /// <summary>Stands for a partition without a committed offset.</summary>
    private const long NoOffset = long.MinValue;

    private readonly ILookup<Key, PendingOffset> _pending = PendingIn(was);

    /// <summary>The model's state of each partition that the step has changed so far.</summary>
    private readonly Dictionary<Key, M._IOffsets> _changed = [];

    /// <summary>The partitions in which each producer id may have a pending offset. A marker visits only these, because
    /// one step of loading can read thousands of markers and partitions.</summary>
    private readonly Dictionary<long, List<Key>> _held = was.PendingOffsets
        .GroupBy(offset => offset.ProducerId, offset => (offset.Group, offset.Partition))
        .ToDictionary(own => own.Key, own => own.ToList());

    public static Refusal? Refuses(CoordinatorState was, GroupInput input, Step step) => input switch
    {
        TransactionalCommitRequested i when OfCommit(was, i, step) is { } refusal => refusal,
        MarkerRequested i when OfMarker(i, step) is { } refusal => refusal,
        OffsetsRequested { RequiresStable: true } i when OfFetch(was, i.Group, step) is { } refusal => refusal,
        Appended i when was.Appends.GetValueOrDefault(i.Append) is ConfirmLeadership fetch
            && OfFetch(was, fetch.Group, step) is { } refusal => refusal,
        Elected or Resigned when was.Epoch != step.State.Epoch || step.State.Phase == CoordinatorPhase.Idle => null,
        _ => IsOfTransaction(was, input, step.State) ? new OffsetsJudge(was, input, step).OfChanges() : null,
    };

    private static bool IsOfTransaction(CoordinatorState was, GroupInput input, CoordinatorState now) =>
        was.PendingOffsets != now.PendingOffsets || input switch
        {
            Appended i => !was.PendingOffsets.IsEmpty || was.Appends.GetValueOrDefault(i.Append) is StorePendingOffsets,
            RecordsRead i => !was.PendingOffsets.IsEmpty || i.Records.Any(record => record is PendingOffsetRecord),
            _ => false,
        };

    /// <summary>Judges an accepted TxnOffsetCommit of a classic group's member. A request that names no member isn't
    /// fenced, and <see cref="ConsumersJudge"/> judges the members of the consumer protocol.</summary>
    private static Refusal? OfCommit(CoordinatorState was, TransactionalCommitRequested i, Step step)
    {
        var group = was.Groups.GetValueOrDefault(i.Group);
        if (i.Generation < 0 && (i is { Member: "", Instance: null } || group?.Members.Count is not > 0)) return null;
        if (group?.Kind is ConsumerGroup || !step.Effects.Any(e => e is AppendInTransaction)) return null;
        var admit = create_Admit(group?.Members.ContainsKey(i.Member) == true, i.Generation, group?.Generation ?? -1);
        return Refused(M.__default.JudgeGroup(M.Offsets.Default(), admit), $"the commit of {i.Member} in {i.Group}");
    }

    /// <summary>The coordinator passes a marker on to its log, and remembers what to apply once it is there.</summary>
    private static Refusal? OfMarker(MarkerRequested i, Step step)
    {
        if (step.Effects.OfType<AppendMarker>().FirstOrDefault() is not { } append) return null;
        return Compare(append.Marker, "the marker that it appends")
            ?? (step.State.Appends.GetValueOrDefault(append.Number) is not StoreMarker kept ? null : Compare(
                i.Marker with { Producer = i.Marker.Producer with { Id = kept.ProducerId }, Commit = kept.Commit },
                "the marker that it will apply"));

        Refusal? Compare(TransactionMarker marker, string what) => Refused(M.__default.JudgeMarker(
            Dafny.Set<M._IParcel>.FromElements(M.Parcel.create(0, EntryOf(i.Marker))),
            M.Parcel.create(0, EntryOf(marker))), what);
    }

    private static Refusal? OfFetch(CoordinatorState was, string group, Step step)
    {
        if (step.Effects is not [Answer { Body: OffsetsAnswer { Error: GroupError.None } answer }]) return null;
        var (pending, unstable) = (PendingIn(was), answer.Unstable.ToHashSet());
        var writing = was.Appends.Values.OfType<StorePendingOffsets>().Where(write => write.Group == group)
            .SelectMany(write => write.Offsets.Keys).ToHashSet();
        foreach (var (partition, offset) in answer.Offsets.Where(told => !unstable.Contains(told.Partition)))
            if (M.__default.JudgeGroup(ViewOf(was, pending, (group, partition)),
                create_Tell(offset?.Offset ?? NoOffset, writing.Contains(partition))) is { is_Allowed: false } guard)
                return Refused(guard, $"the offset that {group} gets for {partition}");
        return null;
    }

    private Refusal? OfChanges()
    {
        if (input is Appended i) Stored(was.Appends.GetValueOrDefault(i.Append));
        if (input is RecordsRead read && (was.Phase, was.Epoch) == (CoordinatorPhase.Loading, read.Epoch))
            foreach (var record in read.Records) Read(record);
        var pending = PendingIn(step.State);
        foreach (var key in Keys.Union(pending.Select(own => own.Key)).ToList())
        {
            var next = ViewOf(step.State, pending, key);
            if (next.dtor_pending.Count == 0 && next.dtor_committed == NoOffset && MayBeDeleted(key.Partition.Topic))
                Take(key, create_Overwrite(NoOffset));
            if (M.__default.JudgeGroup(this[key], create_Keep(next)) is { is_Allowed: false } guard)
                return Refused(guard, $"its new offsets of {key.Group} for {key.Partition}");
        }
        return null;
    }

    private IEnumerable<Key> Keys => _pending.Select(own => own.Key).Union(_changed.Keys);

    private M._IOffsets this[Key key] => _changed.GetValueOrDefault(key) ?? ViewOf(was, _pending, key);

    private bool MayBeDeleted(string topic) => input switch
    {
        TopicsDeleted i => i.Topics.Contains(topic),
        TopicsFound i => i.Topics.ContainsKey(topic),
        _ => input is LogRead && was.DeletedTopics.Contains(topic),
    };

    private void Stored(PendingAppend? write)
    {
        if (write is StoreMarker marker) Settle(marker.ProducerId, marker.Commit);
        if (write is StorePendingOffsets held)
            foreach (var (partition, offset) in held.Offsets)
                Hold((held.Group, partition), held.ProducerId, offset.Offset);
        if (write is StoreOffsets plain)
            foreach (var (partition, offset) in plain.Offsets)
                Take((plain.Group, partition), create_Overwrite(offset.Offset));
        var deleted = (write as StoreOffsetDeletion)?.Offsets ?? (write as StoreExpiry)?.Offsets
            ?? (write as StoreDeletion)?.Offsets ?? [];
        foreach (var partition in deleted) Take((write!.Group, partition), create_Overwrite(NoOffset));
    }

    private void Read(GroupRecord record)
    {
        if (record is MarkerRecord marker) Settle(marker.ProducerId, marker.Commit);
        if (record is PendingOffsetRecord held) Hold((held.Group, held.Partition), held.ProducerId, held.Value.Offset);
        if (record is OffsetRecord plain)
            Take((plain.Group, plain.Partition), create_Overwrite(plain.Value?.Offset ?? NoOffset));
    }

    private void Hold(Key key, long producerId, long offset)
    {
        if (!_held.TryAdd(producerId, [key])) _held[producerId].Add(key);
        Take(key, create_Hold(M.Pending.create(producerId, offset)));
    }

    private void Settle(long producerId, bool commits)
    {
        if (!_held.Remove(producerId, out var keys)) return;
        foreach (var key in keys) Take(key, create_Settle(producerId, commits));
    }

    /// <summary>Applies a record of the log to the model's state. No guard can refuse a record.</summary>
    private void Take(Key key, M._IGroupAction record) => _changed[key] = M.__default.AfterGroup(this[key], record);

    private static ILookup<Key, PendingOffset> PendingIn(CoordinatorState s) =>
        s.PendingOffsets.ToLookup(offset => (offset.Group, offset.Partition));

    private static M._IOffsets ViewOf(CoordinatorState s, ILookup<Key, PendingOffset> pending, Key key) =>
        M.Offsets.create(
            s.Groups.GetValueOrDefault(key.Group)?.Offsets.GetValueOrDefault(key.Partition)?.Offset ?? NoOffset,
            Dafny.Sequence<M._IPending>.FromArray(
                [.. pending[key].Select(offset => M.Pending.create(offset.ProducerId, offset.Offset.Offset))]));
}
