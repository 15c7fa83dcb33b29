using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules for the admin requests AlterPartitionReassignments and ElectLeaders.</summary>
public partial class Controller
{
    /// <summary>
    /// Validates each partition of an AlterPartitionReassignments request separately. The response waits until the
    /// accepted reassignments are in ZooKeeper, so that they survive a controller failover.
    /// </summary>
    [Rule("CTRL-MOVE-1")]
    protected virtual Step OnMovePartitions(ControllerState s, MovePartitions m) =>
        AcceptMoves(s, m, keepsFactor: false);

    [Rule("CTRL-MOVE-1")]
    private Step AcceptMoves(ControllerState s, MovePartitions m, bool keepsFactor)
    {
        var call = new PartitionsCall(PartitionsAction.Move, [], []);
        var byPartition = m.Targets.GroupBy(t => t.Partition).ToImmutableArray();
        if (s.Phase != ControllerPhase.Active)
            return Done(s, NotController(m.Call, call with { Waiting = [.. byPartition.Select(g => g.Key)] }));
        var load = LoadOf(s);
        foreach (var asked in byPartition)
        {
            var (id, target) = (asked.Key, asked.First());
            var refused = asked.Count() > 1
                ? new(id, ErrorCode.InvalidRequest, "The request names the partition more than once.")
                : RefuseMove(s, target) ?? (keepsFactor ? RefuseOtherFactor(s, target) : null)
                    ?? RefuseLoad(s, target, ref load);
            call = refused is null ? call.Await(id) : call.WithResult(refused);
        }
        var accepted = m.Targets.Where(target => call.Waiting.Contains(target.Partition));
        foreach (var wishes in accepted.GroupBy(t => t.Partition.Topic, t => new MoveWish(m.Call, t)))
            s = WithTopic(s, wishes.Key, t => t with { Wishes = [.. t.Wishes, .. wishes], IsDenied = false });
        return Await(s, m.Call, call, m.TimeoutMs);
    }

    /// <summary>Returns why a requested reassignment is invalid, or null if it is valid.</summary>
    [Rule("CTRL-MOVE-1")]
    private PartitionOutcome? RefuseMove(ControllerState s, PartitionTarget target)
    {
        var (id, replicas, _) = target;
        if (!IsAssigned(s, id) || s.Topics[id.Topic].Deleting) return UnknownPartition(id);
        var (topic, move) = (s.Topics[id.Topic], PlacementOf(s, id).Move);
        if (target.Cancels)
            return move is not null || topic.IsChanging || topic.Wishes.Any(w => w.Target.Partition == id)
                ? null
                : new(id, ErrorCode.NoReassignmentInProgress, $"{id} isn't moving.");
        if (move is not null && move.Target.SequenceEqual(replicas)) return null;
        if (s.Deletions.Contains(id.Topic) && settings.DeleteTopics) return UnknownPartition(id);
        var wrong = TopicRules.RefuseReplicas(id.Topic, [replicas], replicas.Length)
            ?? TopicRules.RefuseUnknown(id.Topic, [[.. replicas.Except(s.Partitions[id].Replicas)]], KnownBrokers(s));
        return wrong is null ? null : new(id, wrong.Error, wrong.Message);
    }

    /// <summary>The replication factor of a moving partition is that of its target.</summary>
    [Rule("CTRL-MOVE-1")]
    private static PartitionOutcome? RefuseOtherFactor(ControllerState s, PartitionTarget target)
    {
        var placed = PlacementOf(s, target.Partition);
        var factor = (placed.Move?.Target ?? placed.Replicas).Length;
        return target.Cancels || target.Replicas.Length == factor
            ? null
            : new(target.Partition, ErrorCode.InvalidReplicationFactor,
                $"The replication factor would change from {factor} to {target.Replicas.Length}.");
    }

    private PartitionOutcome? RefuseLoad(
        ControllerState s, PartitionTarget target, ref ImmutableSortedDictionary<BrokerId, int> load)
    {
        var next = TopicRules.LoadAfter(load, [[.. target.Replicas.Except(s.Partitions[target.Partition].Replicas)]]);
        if (TopicRules.RefuseLoad(target.Partition.Topic, load, next, settings) is { } full)
            return new(target.Partition, ErrorCode.InvalidReplicaAssignment, full.Message);
        load = next;
        return null;
    }

    /// <summary>
    /// Handles ElectLeaders by marking the partitions that need an election. The controller rereads their states first,
    /// because a leader may have just added the preferred replica to the ISR.
    /// </summary>
    [Rule("CTRL-LEAD-9")]
    protected virtual Step OnHoldElections(ControllerState s, HoldElections m)
    {
        var action = m.Unclean ? PartitionsAction.ElectUnclean : PartitionsAction.ElectPreferred;
        var call = new PartitionsCall(action, [], []);
        if (s.Phase != ControllerPhase.Active)
            return Done(s, NotController(m.Call, call with { Waiting = [.. m.Partitions] }));
        foreach (var id in m.All ? s.Partitions.Keys : m.Partitions.Distinct())
        {
            if (RefuseElection(s, id, call.Action) is { } refused)
            {
                if (!m.All) call = call.WithResult(refused);
                continue;
            }
            call = call.Await(id);
            s = WithPartition(s with { ToCheck = s.ToCheck.Add(id) }, id, view => view with
            {
                IsLoaded = view.IsLoaded && view.IsWriting,
                WantsPreferred = view.WantsPreferred || !m.Unclean,
                WantsUnclean = view.WantsUnclean || m.Unclean,
            });
        }
        return Read(s, call.Waiting.Select(MetadataKey.Partition)).Then(s => Await(s, m.Call, call, m.TimeoutMs));
    }

    /// <summary>Returns whether a requested election may not be refused yet. The state that the controller has may come
    /// from a read or a write that is older than the request, whose own read is then still pending.</summary>
    [Rule("CTRL-LEAD-9")]
    private static bool AwaitsFreshState(ControllerState s, PartitionId id, PartitionView view) =>
        view.WantsPreferred && s.PendingReads > 0 && s.Calls.Values.Any(call =>
            call is PartitionsCall { Action: PartitionsAction.ElectPreferred } asked && asked.Waiting.Contains(id));

    private PartitionOutcome? RefuseElection(ControllerState s, PartitionId id, PartitionsAction action)
    {
        if (!s.Partitions.TryGetValue(id, out var view)) return UnknownPartition(id);
        if (s.Topics[id.Topic].Deleting) return new(id, ErrorCode.InvalidTopic, "The topic is being deleted.");
        return HasWantedLeader(s, view, action)
            ? new(id, ErrorCode.ElectionNotNeeded, $"Broker {view.State!.Leader} leads already.")
            : null;
    }

    private bool HasWantedLeader(ControllerState s, PartitionView view, PartitionsAction action) =>
        view.State is { Leader: var leader } && IsLive(s, leader)
        && (action == PartitionsAction.ElectUnclean || view.Replicas.IndexOf(leader) == 0);

    /// <summary>
    /// Returns the result of ElectLeaders for one partition, or null while its election is still pending.
    /// </summary>
    [Rule("CTRL-LEAD-9")]
    private PartitionOutcome? OutcomeOfElection(ControllerState s, PartitionId id, PartitionsAction action)
    {
        if (!s.Partitions.TryGetValue(id, out var view) || s.Topics[id.Topic].Deleting) return UnknownPartition(id);
        if (!IsAtRest(s, id)) return null;
        if (HasWantedLeader(s, view, action)) return new(id, ErrorCode.None);
        if (action != PartitionsAction.ElectUnclean)
            return new(id, ErrorCode.PreferredLeaderNotAvailable,
                "The preferred replica isn't live, or isn't in sync.");

        // A new partition's first leader may still wait for a report of lost records to be cleared (CTRL-ELR-2).
        if (view.State is null && view.Replicas.Any(replica => IsLive(s, replica))) return null;
        return new(id, ErrorCode.EligibleLeadersNotAvailable, "No replica is live.");
    }

    private Step AnswerIfDone(ControllerState s, CallId id, PartitionsCall call)
    {
        if (call.Action != PartitionsAction.Move && !AwaitsBulk(s, call))
        {
            var byTopic = call.Waiting.ToLookup(p => p.Topic);
            foreach (var topic in SkipQueued(byTopic.Select(t => t.Key), byTopic.Count, Reachable(s)))
                foreach (var partition in IsAnnounced(s, topic) ? byTopic[topic] : [])
                    if (OutcomeOfElection(s, partition, call.Action) is { } outcome) call = call.WithResult(outcome);
        }
        return call.Waiting.IsEmpty
            ? Done(s with { Calls = s.Calls.Remove(id) }, call.Answer(id))
            : Done(s with { Calls = s.Calls.SetItem(id, call) });
    }

    /// <summary>
    /// Keeps an admin request pending until all its partitions are done, or until it times out. A timeout of 0 or less
    /// means no timeout.
    /// </summary>
    private static Step Await(ControllerState s, CallId id, PartitionsCall call, int timeoutMs)
    {
        var waiting = s with { Calls = s.Calls.SetItem(id, call) };
        return call.Waiting.IsEmpty || timeoutMs <= 0
            ? Done(waiting)
            : Done(waiting, new SetAlarm(new CallDue(id), timeoutMs));
    }

    private static ControllerState EndPartition(ControllerState s, CallId id, PartitionOutcome result) =>
        s.Calls.GetValueOrDefault(id) is PartitionsCall call && call.Waiting.Contains(result.Partition)
            ? s with { Calls = s.Calls.SetItem(id, call.WithResult(result)) }
            : s;

    private static PartitionOutcome UnknownPartition(PartitionId id) =>
        new(id, ErrorCode.UnknownTopicOrPartition, "The partition doesn't exist, or its topic is being deleted.");
}
