using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>An operator moves the partition, and the checks watch what that does to its records.</summary>
public sealed partial record ClusterWorld
{
    private static TopicAssignment? AssignmentIn(MetadataStore store) =>
        store.Read(MetadataKey.Topic(Partition.Topic)).Node?.Value as TopicAssignment;

    private bool IsCandidate(int i) => StateOf(Stored) is { } state && state.Isr.Union(state.Elr).Contains(Id(i));

    private void AddReassignments(List<Move> moves)
    {
        for (var i = 0; i < _setup.Controllers; i++)
        {
            Offer(new(Cancel, i));
            for (var t = 0; t < _setup.Targets.Length; t++) Offer(new(Reassign, i, 0, t));
        }
        for (var t = 0; t < _setup.Targets.Length; t++) Offer(new(ReassignByZnode, 0, 0, t));

        void Offer(Move move)
        {
            if (CanReassign(move)) moves.Add(move);
        }
    }

    /// <summary>A request may go to any broker that believes that it is the controller.</summary>
    private bool CanReassign(Move move)
    {
        if (_reassignments == 0 || move.Detail >= _setup.Targets.Length) return false;
        if (move.Kind == ReassignByZnode)
            return _setup.ReassignsByZnode && !Stored.Entries.ContainsKey(MetadataKey.Reassignments);
        return IsUp(move.Owner) && Broker(move.Owner).Controller.Phase == ControllerPhase.Active
            && (move.Kind == Reassign || _reassignments < _setup.Reassignments);
    }

    private ClusterWorld AskForMove(Move move)
    {
        var world = this with { _reassignments = _reassignments - 1 };
        var target = move.Kind == Cancel
            ? new PartitionTarget(Partition, [], Cancels: true)
            : new PartitionTarget(Partition, _setup.Targets[move.Detail]);
        return move.Kind == ReassignByZnode
            ? world.Transact(0, [new CreateEntry(MetadataKey.Reassignments, new TargetList([target]))]).World
            : world.StepController(move.Owner, new MovePartitions(new(_reassignments), [target], TimeoutMs: 0));
    }

    /// <summary>Checks one transaction of the ensemble.</summary>
    private ClusterWorld CheckMove(MetadataStore before, MetadataStore after)
    {
        if (AssignmentIn(before) is not { } was || AssignmentIn(after) is not { } now) return this;
        var (old, replicas) = (was.Partitions[0], now.Partitions[0]);
        var broken = _broken;
        if (StateOf(after) is { } state)
            broken ??= Check(MoveProperties.CandidatesAreReplicas, (state, replicas), _ => Outsider(state, replicas));
        if (old.All(replicas.Contains)) return this with { _broken = broken };

        var trusted = MoveProperties.Trusted(old, StateOf(before));
        foreach (var promise in _replicas.Ask(0, static (r, _) => r.Observed).Acknowledged)
        {
            var copies = (Holders(trusted, promise).Count(), Holders(replicas, promise).Count(),
                Math.Min(_setup.Partition.MinInSync, replicas.Length));
            broken ??= Check(MoveProperties.MovesKeepAcknowledgedRecords, copies, _ => LeftBehind(promise, replicas));
        }
        var isBack = replicas.SequenceEqual(_setup.FirstReplicas);
        var reached = isBack ? Goal(11) : Goal(9) | (ControllerEpochIn(after) > 1 ? Goal(10) : 0);
        return this with { _broken = broken, _reached = _reached | reached };
    }

    private IEnumerable<BrokerId> Holders(ImmutableArray<BrokerId> brokers, Promise promise) =>
        brokers.Where(b => _replicas.Ask((Index: b.Value - 1, promise.Offset, promise.Record),
            static (r, at) => r.Broker(at.Index).HasOrLost(at.Offset, at.Record)));

    /// <summary>Checks that nothing is left undone when the latest controller has finished its work.</summary>
    private Breach? CheckMovesAtRest()
    {
        if (_setup.Reassignments == 0 || ControllerId is not { } id || !IsAtRest(id.Value - 1)) return null;
        if (AssignmentIn(Stored) is not { } assignment || StateOf(Stored) is not { } state) return null;
        var (replicas, move) = (assignment.Partitions[0], assignment.Moves.GetValueOrDefault(0));
        var broken = Check(MoveProperties.MovesEnd, (state, move), _ => EndlessMove(id.Value, move!));
        foreach (var broker in _setup.Partition.AllBrokers)
        {
            var i = broker.Value - 1;
            if (!HasSession(i) || RegistrationOf(i)?.Owner != Broker(i).Session) continue;
            var hasLog = _replicas.Ask(i, static (r, i) =>
                r.Broker(i) is { Records.IsEmpty: false } or { State.Phase: not ReplicaPhase.Offline });
            broken ??= Check(MoveProperties.FormerReplicasAreEmptied, (replicas.Contains(broker), hasLog),
                _ => ForgottenLog(broker, replicas));
        }
        return broken;
    }

    private bool IsAtRest(int i) =>
        HasSession(i) && Broker(i).Requests.IsEmpty
        && Broker(i).Controller is { Phase: ControllerPhase.Active } controller
        && controller.Outboxes.Values.All(outbox => outbox is { InFlight: null, IsBackingOff: false });

    private Verdict LeftBehind(Promise promise, ImmutableArray<BrokerId> replicas) =>
        new("A move leaves an acknowledged record behind.", PartitionVerdicts.Saved(Diagram, promise),
            new($"Yet the partition moves to {replicas.FullNames()}.",
                $"The record is missing on {replicas.Except(Holders(replicas, promise)).FullNames()}.",
                Diagram.Ensemble));

    private Verdict Outsider(PartitionState state, ImmutableArray<BrokerId> replicas) =>
        new("A broker without a replica can become leader.",
            new($"The partition's replicas are on {replicas.FullNames()}.", Node: Diagram.Ensemble),
            new($"Yet the ensemble stores “{PartitionText.Label(state)}”.", Node: Diagram.Ensemble));

    private Verdict EndlessMove(int controller, PartitionMove move) => new("A move never ends.",
        new($"The target, {move.Target.FullNames()}, is in sync.", Node: Diagram.Ensemble),
        new("Yet the controller has nothing more to do.", "The old replicas stay.", controller));

    private Verdict ForgottenLog(BrokerId broker, ImmutableArray<BrokerId> replicas) =>
        new("A former replica keeps its log.",
            new($"The partition has moved to {replicas.FullNames()}.", Node: Diagram.Ensemble),
            new($"Yet broker {broker} still has its log.", "No controller will ask it to delete it.", broker.Value));
}
