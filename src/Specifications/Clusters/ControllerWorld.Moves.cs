using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Operators who move partitions and hold elections, and the properties of the assignments.</summary>
public sealed partial class ControllerWorld
{
    /// <summary>The moves that operators have asked for, as far as they may be granted.</summary>
    private ImmutableArray<PartitionTarget> _targets = [];

    /// <summary>Whether an ACL has kept this controller from rewriting a znode, so that moves may be stuck.</summary>
    private bool _wasDenied;

    private static bool AreReplicas(PartitionTarget target) =>
        TopicTerms.AreReplicas(target.Replicas, target.Replicas.Length);

    private PartitionMove? MoveOf(PartitionId id) => HeardAssignment(id.Topic)?.Moves.GetValueOrDefault(id.Partition);

    private PartitionTarget AnyTarget()
    {
        var id = new PartitionId(Dice.AnyIn(RandomTopics.Names), Dice.AnyOf(0, 0, 1));
        return Dice.OneIn(MoveOf(id) is null ? 10 : 2) ? new(id, [], Cancels: true)
            : new(id, Random.RequestedReplicas(1 + Dice.Below(3)));
    }

    private void OperatorActs()
    {
        var (targets, timeoutMs) = (Random.Several(1 + Dice.Below(2), AnyTarget), Dice.AnyOf(0, 500));
        if (_movesPartitions && Dice.OneIn(5)) Put(MetadataKey.Reassignments,
            new TargetList(targets.RemoveAll(t => t.Cancels)));
        else if (_movesPartitions && !Dice.OneIn(4)) Give(new MovePartitions(NewCall(), targets, timeoutMs));
        else if (Dice.OneIn(4)) Give(new DefaultsChanged(new(1 + Dice.Below(3), Dice.OneIn(3))));
        else Give(new HoldElections(NewCall(), Random.Partitions(), _doomed.IsEmpty && Dice.OneIn(3), Dice.OneIn(2),
            timeoutMs));
    }

    private void NoteOperatorRequests(Input input, ImmutableArray<Effect> effects)
    {
        if (input is DefaultsChanged changed) _defaults = changed.Defaults;
        if (input is Found { Entries: [.., { Node.Value: TargetList listed }] }) _targets =
            _targets.AddRange(listed.Targets.Where(AreReplicas));
        if (input is MovePartitions moves)
        {
            foreach (var copies in moves.Targets.GroupBy(t => t.Partition).OrderBy(copies => copies.Key)) Accept(moves,
                copies.First(), copies.Count());
            CheckTimer(moves.Call, moves.TimeoutMs, effects, isOptional: moves.TimeoutMs <= 0);
        }
        if (input is not HoldElections elections) return;
        var ids = elections.All && _isActive ? HeardPartitions().Select(p => p.Id).Where(id =>
            !HasWantedLeader(id, elections.Unclean)) : elections.Partitions;
        foreach (var id in ids.Order()) Accept(elections, id);
        CheckTimer(elections.Call, elections.TimeoutMs, effects, isOptional: elections.TimeoutMs <= 0);
    }

    private void Accept(MovePartitions request, PartitionTarget target, int copies)
    {
        var (id, p) = (target.Partition, HeardPartition(target.Partition));
        var isNew = !target.Cancels && MoveOf(id)?.Target.SequenceEqual(target.Replicas) != true;
        var faults = TopicTerms.Those((ErrorCode.NotController, !_isActive), (ErrorCode.InvalidRequest, copies > 1),
            (ErrorCode.UnknownTopicOrPartition, p is null),
            (ErrorCode.InvalidReplicaAssignment,
                isNew && !(AreReplicas(target) && target.Replicas.Except(p?.Replicas ?? []).All(IsLive))));
        var excuses = TopicTerms.Those((ErrorCode.UnknownTopicOrPartition, _doomed.Contains(id.Topic)),
            (ErrorCode.NoReassignmentInProgress, target.Cancels && MoveOf(id) is null),
            (ErrorCode.InvalidReplicaAssignment, isNew && Settings.MaxReplicasPerBroker < int.MaxValue));
        if (faults.IsEmpty) _targets = _targets.Add(target);
        Await(request.Call, id.Topic, $"{id}", faults.IsEmpty ? IsStored : null, faults.Union(excuses));

        bool IsStored(ControllerWorld w) => target.Cancels ? w.MoveOf(id) is not { } move
            || move.Target.SequenceEqual(move.Origin)
            : (w.MoveOf(id)?.Target ?? w.HeardPartition(id)?.Replicas ?? []).SequenceEqual(target.Replicas);
    }

    private bool HasWantedLeader(PartitionId id, bool isUnclean) => HeardPartition(id) is { State.Leader: var leader } p
        && IsLive(leader) && (isUnclean || p.Replicas.IndexOf(leader) == 0);

    private void Accept(HoldElections request, PartitionId id)
    {
        var faults = TopicTerms.Those((ErrorCode.NotController, !_isActive),
            (ErrorCode.UnknownTopicOrPartition, HeardPartition(id) is null),
            (ErrorCode.ElectionNotNeeded, HasWantedLeader(id, request.Unclean)));
        Await(request.Call, id.Topic, $"{id}", faults.IsEmpty ? w => w.HasWantedLeader(id, request.Unclean) : null,
            faults.Union(TopicTerms.Those((ErrorCode.InvalidTopic, _doomed.Contains(id.Topic)), (request.Unclean
                ? ErrorCode.EligibleLeadersNotAvailable : ErrorCode.PreferredLeaderNotAvailable, faults.IsEmpty))));
        if (!faults.IsEmpty) return;
        if (!request.Unclean) WantPreferred(id);
        else _mayBeUnclean = _mayBeUnclean.Add(id);
        var old = HeardPartition(id)!.State;
        Owe("CTRL-LEAD-9", "an unclean election gives a partition with a live replica a leader", w => !request.Unclean
            || w.HeardPartition(id) is not { } p || !p.Replicas.Any(w.IsLive) || w._doomed.Contains(id.Topic)
            || (p.State is { Leader.Value: >= 0 } led && (led != old || w.IsLive(led.Leader))));
    }

    private void CheckAssignment(SetEntry set, TopicAssignment next, Write write)
    {
        var (topic, old) = (set.Key.Name, HeardAssignment(set.Key.Name));
        Require("CTRL-ID-1", "the controller replaces only the assignment that it knows, and a topic keeps its id",
            set.Version == Heard(set.Key)?.Version && old is not null
                && (old.Id == TopicUuid.None || next.Id == old.Id));
        foreach (var p in PartitionsOf(topic, Heard))
        {
            var (replicas, move) = (next.Partitions[p.Id.Partition], next.Moves.GetValueOrDefault(p.Id.Partition));
            var (origin, target) = (MoveOf(p.Id)?.Origin ?? p.Replicas, move?.Target ?? replicas);
            var (candidates, gone) = (p.State is { } s ? Candidates(s).Union(s.LastKnown) : [],
                p.Replicas.Except(replicas).ToList());
            Require("CTRL-MOVE-2",
                "a partition moves only where an operator wants it, and keeps its origin until it has arrived",
                (move is null || (move.Origin.SequenceEqual(origin)
                    && replicas.Take(target.Length).SequenceEqual(target) && origin.All(replicas.Contains)))
                && replicas.All(r => target.Contains(r) || origin.Contains(r) || candidates.Contains(r))
                && (target.SequenceEqual(MoveOf(p.Id)?.Target ?? origin) || _targets.Any(t =>
                    t.Partition == p.Id && target.SequenceEqual(t.Cancels ? origin : t.Replicas))));
            Require("CTRL-MOVE-3", "replicas go only when enough of the others are in sync",
                move is null ? MayEnd(p, origin, replicas) || (MoveOf(p.Id) is null && replicas.SequenceEqual(origin))
                    : !gone.Any(candidates.Contains));
            Require("CTRL-MOVE-5", "new replicas get a new leader epoch in the same write", p.State is null
                || replicas.SequenceEqual(p.Replicas) != write.Operations.Any(o =>
                    o.Key == MetadataKey.Partition(p.Id)));
            var leftovers = next.Leftovers.GetValueOrDefault(p.Id.Partition, []);
            Require("CTRL-MOVE-6", "a former replica is remembered until it has deleted its log",
                !leftovers.Any(replicas.Contains)
                && gone.Concat(old!.Leftovers.GetValueOrDefault(p.Id.Partition,
                    []).Where(r => !_deleted.Contains((p.Id, r)))).Except(replicas).All(leftovers.Contains));
            _deleted = _deleted.Except(gone.Select(broker => (p.Id, broker)));
        }
    }

    /// <summary>A move may end when its target is in sync. A return may also end if it loses no candidate, or when
    /// enough of the origin is in sync.</summary>
    private bool MayEnd(Partition p, ImmutableArray<BrokerId> origin, ImmutableArray<BrokerId> target)
    {
        var inSync = p.State is { Leader.Value: >= 0 } led ? target.Count(led.Isr.Contains) : 0;
        return inSync == target.Length || (BrokerSet.Of(origin).Equals(BrokerSet.Of(target))
            && (inSync >= MinInSync(p) || p.State is not { } s
                || Candidates(s).Union(s.LastKnown).All(target.Contains)));
    }

    private void CheckMovesAtCalm()
    {
        var listed = (_ensemble[MetadataKey.Reassignments]?.Value as TargetList)?.Targets;
        Require("CTRL-MOVE-7", "the znode of an operator's moves lists only those that are under way",
            _wasDenied || listed is null
            || (listed is not [] && listed.Value.DistinctBy(t => t.Partition).All(t =>
                MoveOf(t.Partition)?.Target.SequenceEqual(t.Replicas) == true)));
        foreach (var p in HeardPartitions().Where(p => !_wasDenied && !_doomed.Contains(p.Id.Topic)))
            Require("CTRL-LIVE-9", "each topic gets an id, and a move ends as soon as it can",
                HeardAssignment(p.Id.Topic)!.Id != TopicUuid.None
                && !(MoveOf(p.Id) is { } move && MayEnd(p, move.Origin, move.Target)),
                    () => $"{p.Id} stays at {MoveOf(p.Id)}, {p.State}");
        _targets = [.. listed ?? [], .. _wasDenied ? _targets : []];
    }
}
