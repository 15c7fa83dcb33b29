using Reference.Replication.Groups;
using Reference.Specifications.Groups.Assignments;
using Faults = (Reference.Replication.Groups.GroupError Error, bool Applies)[];

namespace Reference.Specifications.Groups.Epochs;

/// <summary>The properties of a consumer group's offsets: who may commit them, and when they go.</summary>
internal sealed partial class EpochCoordinatorWorld
{
    private ImmutableSortedDictionary<TopicPartition, CommittedOffset> _offsets =
        ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty;

    /// <summary>The epoch in which each partition was last given to a member.</summary>
    private ImmutableDictionary<TopicIdPartition, int> _heldSince = [];

    private long _emptySinceMs;

    private long ExpiryOf(CommittedOffset offset) =>
        Math.Max(offset.CommittedMs, _emptySinceMs) + _settings.OffsetsRetentionMs;

    private void Administer()
    {
        if (Dice.OneIn(4)) Give(new DeleteRequested(_token, Name, _nowMs));
        else if (Dice.OneIn(3)) Give(new OffsetDeletionRequested(_token, Name, Dice.SomeOf(AllPartitions), _nowMs));
        else
        {
            if (_seats.IsEmpty && !_offsets.IsEmpty)
                _nowMs = Math.Max(_nowMs, Dice.Near(ExpiryOf(Dice.AnyIn(_offsets).Value)));
            Give(new ExpiryDue(_nowMs));
        }
    }

    private Faults FaultsOf(CommitRequested commit)
    {
        if (!_seats.TryGetValue(commit.Member, out var seat))
            return [(GroupError.UnknownMemberId, commit.Generation >= 0 || !_seats.IsEmpty)];
        var (epoch, isBehind) = (commit.Generation, seat.IsClassic && seat.Epoch < Consumers!.AssignmentEpoch);
        var kept = _facts.WithNames(seat.Held.Where(partition => _heldSince[partition] <= epoch));
        var needsPartitions = epoch < seat.Epoch || isBehind;
        return [Stale(seat,
            epoch < 0 || epoch > seat.Epoch || (needsPartitions && !kept.IsSupersetOf(commit.Offsets.Keys)))];
    }

    /// <summary>Few commits name the very epoch in which a partition came, so these are tried on a copy.</summary>
    private void CheckLateCommits(Seat seat)
    {
        if (seat.Held.IsEmpty || Broken is not null) return;
        var partition = Dice.AnyIn(seat.Held);
        var offsets = _facts.WithNames([partition])
            .ToImmutableSortedDictionary(named => named, _ => new CommittedOffset(0, -1, "", _nowMs));
        var epoch = (int)Dice.Near(_heldSince[partition]);
        var commit = new CommitRequested(0, Name, epoch, seat.Id, null, offsets, _nowMs);
        RequireReason("GROUP-CONSUMER-10", ErrorOf(commit), FaultsOf(commit));
        CheckInTransaction(commit);
    }

    /// <summary>A producer that commits for a member is fenced as the member is, but with the classic protocol's
    /// errors. One that names no member isn't fenced.</summary>
    private void CheckInTransaction(CommitRequested commit)
    {
        var request = new TransactionalCommitRequested(
            0, Name, commit.Generation, commit.Member, commit.Instance, "t", new(1, 0), commit.Offsets, _nowMs);
        if (Dice.OneIn(4)) request = request with { Generation = Dice.AnyOf(-1, 0), Member = "", Instance = null };
        Note(() => $"a producer tries this commit as '{request.Member}' in epoch {request.Generation}");
        RequireReason("TXN-OFFSETS-1", ErrorOf(request), request is { Generation: < 0, Member: "", Instance: null } ? []
            : [.. FaultsOf(commit with { Generation = request.Generation, Member = request.Member }).Select(fault =>
                fault.Error == GroupError.StaleMemberEpoch ? (GroupError.IllegalGeneration, fault.Applies) : fault)]);
    }

    private static (GroupError, bool) Stale(Seat seat, bool applies) =>
        (seat.IsClassic ? GroupError.IllegalGeneration : GroupError.StaleMemberEpoch, applies);

    private void CheckOffsets(Step step, Write? ended)
    {
        foreach (var (_, partition, value) in step.Input is Appended ? ended!.Records.OfType<OffsetRecord>() : [])
            _offsets = value is null ? _offsets.Remove(partition) : _offsets.SetItem(partition, value);
        Require("GROUP-INV-5", "a group has exactly the offsets that are committed in the log, whatever its protocol",
            _shown.Offsets.SequenceEqual(_offsets));
        var deleted = step.Effects.OfType<Append>().SelectMany(write => write.Records).OfType<OffsetRecord>()
            .Where(IsTombstone).Select(record => record.Partition).ToHashSet();
        if (step.Input is ExpiryDue && _shown.Kind is ClassicGroup { Superseded.IsEmpty: false })
            Require("GROUP-INV-21", "a group that turns classic keeps its offsets at least as long",
                deleted.All(partition => ExpiryOf(_offsets[partition]) <= _nowMs));
        if (step.Before.Consumers is null || Consumers is null || step.Accepted is DeleteRequested) return;
        if (step.Input is CommitRequested commit && !IsBeingDeleted) CheckInTransaction(commit);

        var isUnused = _seats.IsEmpty && IsSaved && _writes.IsEmpty;
        var unwanted = step.Accepted is OffsetDeletionRequested deletion
            ? deletion.Partitions.Where(partition => !SubscribedTopics.Contains(partition.Topic))
            : _offsets.Keys.Where(p => step.Input is ExpiryDue
                && (isUnused ? ExpiryOf(_offsets[p]) <= _nowMs : IsLeftBehind(p)));
        Require("GROUP-EXPIRE-1", "offsets go exactly when they expire, or on request if no member reads their topic",
            deleted.SetEquals(unwanted));
        Reach(Expired, step.Input is ExpiryDue && deleted.Count > 0);
    }

    private bool IsLeftBehind(TopicPartition partition) => !_seats.IsEmpty && IsSaved
        && !SubscribedTopics.Contains(partition.Topic)
        && Consumers!.Members.Values.All(m => m.Regex is null || Consumers.Matches.ContainsKey(m.Regex))
        && (_offsets[partition].ExpiresMs ?? _offsets[partition].CommittedMs + _settings.OffsetsRetentionMs) <= _nowMs
        && !_writes.SelectMany(write => write.Records).OfType<OffsetRecord>()
            .Any(record => record.Partition == partition && record.Value is not null);
}
