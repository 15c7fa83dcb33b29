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
        var electsAll = _doomed.IsEmpty && Dice.OneIn(3);
        if (_movesPartitions && Dice.OneIn(5))
            Put(MetadataKey.Reassignments, new TargetList(targets.RemoveAll(target => target.Cancels)));
        else if (_movesPartitions && !Dice.OneIn(4)) Give(new MovePartitions(NewCall(), targets, timeoutMs));
        else if (Dice.OneIn(4)) Give(new DefaultsChanged(new(1 + Dice.Below(3), Dice.OneIn(3))));
        else Give(new HoldElections(NewCall(), Random.Partitions(), electsAll, Unclean: Dice.OneIn(2), timeoutMs));
    }

    private void NoteOperatorRequests(Input input, ImmutableArray<Effect> effects)
    {
        if (input is DefaultsChanged changed) _defaults = changed.Defaults;
        if (input is Found { Entries: [.., { Node.Value: TargetList listed }] })
            _targets = _targets.AddRange(listed.Targets.Where(AreReplicas));
        if (input is MovePartitions moves)
        {
            var (load, first) = (Load(), _wishes.Length);
            foreach (var copies in moves.Targets.GroupBy(t => t.Partition))
                Accept(moves, copies.First(), copies.Count(), load);
            _wishes = [.. _wishes[..first], .. _wishes[first..].OrderBy(wish => wish.Partition)];
            CheckTimer(moves.Call, moves.TimeoutMs, effects, isOptional: moves.TimeoutMs <= 0);
        }
        if (input is HoldElections elections)
        {
            var needed = HeardPartitions().Select(p => p.Id).Where(id => !HasWantedLeader(id, elections.Unclean));
            foreach (var id in elections.All && _isActive ? needed : elections.Partitions) Accept(elections, id);
            CheckTimer(elections.Call, elections.TimeoutMs, effects, isOptional: elections.TimeoutMs <= 0);
        }
    }

    /// <param name="load">A broker's id for each replica that it holds, or has been granted by this request.</param>
    private void Accept(MovePartitions request, PartitionTarget target, int copies, List<BrokerId> load)
    {
        var (id, p) = (target.Partition, HeardPartition(target.Partition));
        var isNew = !target.Cancels && MoveOf(id)?.Target.SequenceEqual(target.Replicas) != true;
        var added = target.Replicas.Except(p?.Replicas ?? []).ToList();
        var faults = TopicTerms.Those((ErrorCode.NotController, !_isActive), (ErrorCode.InvalidRequest, copies > 1),
            (ErrorCode.UnknownTopicOrPartition, p is null || (isNew && IsMarked(id.Topic))),
            (ErrorCode.InvalidReplicaAssignment, isNew && !(AreReplicas(target) && added.TrueForAll(broker =>
                KnownBrokers.Contains(broker)
                && load.Count(other => other == broker) < Settings.MaxReplicasPerBroker))));
        var isUnderWay = MoveOf(id) is not null || _wishes.Any(wish => wish is { IsMove: true, Results.IsEmpty: true }
            && wish.Partition == id);
        var excuses = TopicTerms.Those((ErrorCode.UnknownTopicOrPartition, _doomed.Contains(id.Topic)),
            (ErrorCode.NoReassignmentInProgress, target.Cancels && !isUnderWay),
            // A topic that was removed by hand may or may not have got the room that this one needs.
            (ErrorCode.InvalidReplicaAssignment, isNew && _doomed.Any(topic => !IsMarked(topic))));
        if (faults.IsEmpty) _targets = _targets.Add(target);
        if (faults.IsEmpty && !_doomed.Contains(id.Topic)) load.AddRange(added);
        Await(request.Call, id, faults.IsEmpty ? IsStored : null, faults.Union(excuses), isMove: true);
        if (faults.IsEmpty && excuses.IsEmpty)
            Owe("CTRL-MOVE-1", "an accepted move is stored, even if its request times out",
                w => IsStored(w) || w._wasDenied || w.HeardPartition(id) is null);

        bool IsStored(ControllerWorld w) => w.MoveOf(id) is { } move
            ? move.Target.SequenceEqual(target.Cancels ? move.Origin : target.Replicas)
            : target.Cancels || w.HeardPartition(id)?.Replicas.SequenceEqual(target.Replicas) == true;
    }

    private bool HasWantedLeader(PartitionId id, bool isUnclean) => HeardPartition(id) is { State.Leader: var leader } p
        && IsLive(leader) && (isUnclean || p.Replicas.IndexOf(leader) == 0);

    private void Accept(HoldElections request, PartitionId id)
    {
        var faults = TopicTerms.Those((ErrorCode.NotController, !_isActive),
            (ErrorCode.UnknownTopicOrPartition, HeardPartition(id) is null),
            (ErrorCode.ElectionNotNeeded, HasWantedLeader(id, request.Unclean)));
        Await(request.Call, id, faults.IsEmpty ? IsAnnounced : null,
            _doomed.Contains(id.Topic) ? faults.Add(ErrorCode.InvalidTopic) : faults);
        if (!faults.IsEmpty) return;
        if (request.Unclean) WantAnyLeader(id);
        else WantPreferred(id);

        bool IsAnnounced(ControllerWorld w) => w.HasWantedLeader(id, request.Unclean) && w.Listeners.All(broker =>
            broker.Cache.GetValueOrDefault(id)?.Leader == w.HeardPartition(id)!.State!.Leader);
    }

    private void WantAnyLeader(PartitionId id)
    {
        var live = HeardPartition(id)!.Replicas.Where(IsLive).Select(HeardEpoch).ToList();
        var epoch = HeardPartition(id)!.State?.LeaderEpoch;
        var absent = RandomTopics.Brokers.Except(HeardPartition(id)!.Replicas.Where(IsLive)).ToList();
        _mayBeUnclean = _mayBeUnclean.Add(id);
        Owe("CTRL-LEAD-9", "an unclean election finds a leader if a replica stays live", w =>
            w.HasWantedLeader(id, isUnclean: true) || w._doomed.Contains(id.Topic) || live.Count == 0
            // The winner may have come back or become a replica since, and be gone when its election is stored.
            || (w.HeardPartition(id)?.State is { } state && state.LeaderEpoch != epoch && absent.Contains(state.Leader))
            || live.Except(w.HeardPartition(id)?.Replicas.Where(w.IsLive).Select(w.HeardEpoch) ?? []).Any());
    }

    /// <summary>An election may fail only if, at some moment, the replica that it wants couldn't lead.</summary>
    private void AllowFailedElections()
    {
        if (_wishes.All(wish => wish.Partition is null)) return;
        var stored = StoredPartitions().Where(p => HeardPartition(p.Id)?.Replicas.SequenceEqual(p.Replicas) == true);
        var preferable = stored.Where(p => p is { Replicas: [var first, ..], State: { } state }
            && state.Isr.Contains(first) && IsHealthy(first) && !_unclear.Contains(p.Id)
            && MoveOf(p.Id) is null && _targets.All(target => target.Partition != p.Id));
        var electable = stored.Where(p => p.Replicas.Any(IsLive) && !_isDisturbed && _unreachable.IsEmpty);
        Allow(ErrorCode.PreferredLeaderNotAvailable, wish => preferable.All(p => wish.Partition != p.Id));
        Allow(ErrorCode.EligibleLeadersNotAvailable, wish => electable.All(p => wish.Partition != p.Id));
    }

    private void CheckAssignment(SetEntry set, TopicAssignment next, Write write)
    {
        var old = HeardAssignment(set.Key.Name);
        Require("CTRL-ID-1", "the controller replaces only the assignment that it knows, and a topic keeps its id",
            set.Version == Heard(set.Key)?.Version && (old?.Id == TopicUuid.None || next.Id == old?.Id));
        foreach (var p in PartitionsOf(set.Key.Name, Heard))
        {
            var (number, replicas) = (p.Id.Partition, next.Partitions[p.Id.Partition]);
            var (gone, leftovers) = (p.Replicas.Except(replicas).ToList(),
                next.Leftovers.GetValueOrDefault(number, []));
            var undeleted = old!.Leftovers.GetValueOrDefault(number, []).Where(r => !_deleted.Contains((p.Id, r)));
            CheckMove(p, replicas, next.Moves.GetValueOrDefault(number));
            var ends = old.Moves.ContainsKey(number) && !next.Moves.ContainsKey(number);
            Require("CTRL-MOVE-5", "only new replicas and a move's end get a new leader epoch, in the same write",
                p.State is null || (ends || !replicas.SequenceEqual(p.Replicas))
                    == write.Operations.Any(o => o.Key == MetadataKey.Partition(p.Id)));
            Require("CTRL-MOVE-6", "a former replica is remembered until it has deleted its log",
                gone.Concat(undeleted).Except(replicas).All(leftovers.Contains) && !leftovers.Any(replicas.Contains));
            _deleted = _deleted.Except(gone.Select(broker => (p.Id, broker)));
        }
    }

    private void CheckMove(Partition p, ImmutableArray<BrokerId> replicas, PartitionMove? move)
    {
        var (old, target) = (MoveOf(p.Id), move?.Target ?? replicas);
        var origin = old?.Origin ?? p.Replicas;
        if (!target.SequenceEqual(old?.Target ?? origin))
        {
            var (at, wanted) = _targets.Index().FirstOrDefault(t =>
                t.Item.Partition == p.Id && target.SequenceEqual(t.Item.Cancels ? origin : t.Item.Replicas));
            Require("CTRL-MOVE-1", "a partition moves only where operators want it, in the order of their requests",
                wanted is not null);
            _targets = [.. _targets.Where((t, index) => index >= at || t.Partition != p.Id)];
        }
        if (move is null)
            Require("CTRL-MOVE-3", "a move ends only when enough of its target is in sync",
                MayEnd(p, origin, replicas) || (old is null && replicas.SequenceEqual(origin)));
        else
            Require("CTRL-MOVE-2", "a moving partition has its target first, its origin, and whoever may have to lead",
                move.Origin.SequenceEqual(origin) && replicas.Take(target.Length).SequenceEqual(target)
                && origin.Concat(p.Replicas.Where(Hopes(p).Contains)).All(replicas.Contains)
                && replicas.Except(target).All(p.Replicas.Contains));
    }

    /// <summary>The replicas that could lead without an unclean election, or all of them if none could.</summary>
    private static BrokerSet Hopes(Partition p) => p.State is not { } state ? []
        : Candidates(state).Union(state.LastKnown) is { IsEmpty: false } clean ? clean : BrokerSet.Of(p.Replicas);

    /// <summary>A move may end when its target is in sync. A return may also end if it loses no candidate, or when
    /// enough of the origin is in sync.</summary>
    private bool MayEnd(Partition p, ImmutableArray<BrokerId> origin, ImmutableArray<BrokerId> target)
    {
        var inSync = p.State is { Leader.Value: >= 0 } led ? target.Count(led.Isr.Contains) : 0;
        var returns = origin.ToHashSet().SetEquals(target);
        return inSync == target.Length || (returns && (inSync >= MinInSync(p) || Hopes(p).All(target.Contains)));
    }

    private void CheckMovesAtCalm()
    {
        if (_wasDenied) return;
        var listed = (_ensemble[MetadataKey.Reassignments]?.Value as TargetList)?.Targets;
        _targets = listed ?? [];
        Require("CTRL-MOVE-7", "the znode of an operator's moves lists only those that are under way", listed is not []
            && _targets.DistinctBy(t => t.Partition).All(t =>
                MoveOf(t.Partition)?.Target.SequenceEqual(t.Replicas) == true));
        foreach (var p in KeptPartitions())
            Require("CTRL-ID-1", "each topic gets an id", HeardAssignment(p.Id.Topic)!.Id != TopicUuid.None);
        CheckMovesHaveEnded(KeptPartitions());
    }

    private void CheckMovesHaveEnded(IEnumerable<Partition> partitions)
    {
        foreach (var p in partitions)
        {
            Require("CTRL-LIVE-9", "a move ends as soon as it can",
                MoveOf(p.Id) is not { Target: not [] } move || !MayEnd(p, move.Origin, move.Target),
                    () => $"{p.Id} stays at {p.State}");
        }
    }
}
