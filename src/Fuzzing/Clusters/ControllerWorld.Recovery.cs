using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>What must be true, without further traffic, whenever ZooKeeper has nothing more to tell.</summary>
public sealed partial class ControllerWorld
{
    private const int RepliesPerRound = 8, RoundsToRecover = 200;

    /// <summary>What must have been true at some moment before the next calm.</summary>
    private ImmutableArray<(string Rule, string Claim, Func<ControllerWorld, bool> IsDone)> _duties = [];

    private bool IsIdle => _ensemble.IsIdle && Sent.IsEmpty
        && _retrying.All(epoch => !_node.Connections.Any(b => b.Epoch.Value == epoch));

    private void Owe(string rule, string claim, Func<ControllerWorld, bool> isDone)
    {
        if (!isDone(this)) _duties = _duties.Add((rule, claim, isDone));
    }

    private void CatchUp()
    {
        RunEnsemble(RepliesPerRound);
        foreach (var id in Registered.Where(id => IsOverwritten(ZnodeOf(id)))) Register(id);
        Fire(_node.Alarms.OfType<RetryBroker>());
        Respond(Sent, canFail: false);
    }

    private void Recover()
    {
        Note(() => "THE FAULTS STOP. Dead brokers stay dead, except for the controller's own broker.");
        RunEnsemble(RoundsToRecover);
        if (StoredEpoch == int.MaxValue || !_ensemble.IsConnected) Connect();
        if (!HoldsSeat) Remove(MetadataKey.Controller);
        foreach (var id in RandomTopics.Brokers)
            if (ZnodeOf(id) is null ? id == Me : _brokers[id.Value].NeedsRestart) Register(id);
        for (var round = 0; round < RoundsToRecover && (round == 0 || !IsIdle) && Broken is null; round++) CatchUp();
        Require("CTRL-LIVE-1", "after the faults stop, a controller is elected and finishes its work",
            IsIdle && _isActive);
        Reach(Recovered);
    }

    private void CheckCalm()
    {
        Require("CTRL-SEAT-1", "a broker is the controller exactly while it holds the seat", _isActive == HoldsSeat);
        Require("CTRL-LIVE-1", "the seat is neither empty nor held by an earlier session of this broker",
            Seat is null ? StoredEpoch == int.MaxValue : HoldsSeat || HolderOf(Seat) != Me || StoredEpoch == 0);
        foreach (var (rule, claim, _) in _duties) Require(rule, claim, false);
        if (_isActive) CheckZnodes();
        if (_isActive && CanServe(Me) && !Registered.Any(id => IsOverwritten(ZnodeOf(id)))) CheckBrokers();
        (_suspected, _wanted, _mayBeUnclean, _shaky, _unclear, _isDisturbed) = ([], [], [], [], [], false);
    }

    private void CheckZnodes()
    {
        var (store, registered) = (_ensemble.Store, Registered.Where(id => !IsOverwritten(ZnodeOf(id))).ToList());
        Require("CTRL-INV-9", "the controller reads every change, and is connected to each registered broker",
            HeardPartitions().Select(Kept).SequenceEqual(StoredPartitions().Select(Kept))
            && HeardTopics.All(t => Heard(MetadataKey.TopicSettings(t)) == _ensemble[MetadataKey.TopicSettings(t)])
            && _node.Connections.Select(b => b.Epoch).Order().SequenceEqual(registered.Select(EpochOf).Order()));
        foreach (var p in KeptPartitions())
            Require("CTRL-LIVE-2", "the fittest live replica leads, and no dead or stopping follower holds up commits",
                IsSettled(p), () => $"{p.Id} on [{string.Join(',', p.Replicas)}] stays at {p.State}");
        Require("CTRL-ISR-1",
            "the controller removes each note that it has dealt with, and keeps its timer for preferred leaders",
            store.List(MetadataKey.IsrChanges).IsEmpty && _ensemble[MetadataKey.PreferredElection] is null
            && _doomed.SetEquals(store.List(MetadataKey.Deletions))
            && _node.Alarms.Contains(new RebalanceLeaders()) == Settings.AutoLeaderRebalance);
        Expect(ControllerProgress.LossReportsAreCleared, store);
        Expect(ControllerProgress.ClientsAreAnswered, _shutdowns.Length + _deferred.Length);
        CheckMovesAtCalm();

        (PartitionId, PartitionState?) Kept(Partition p) => (p.Id, _doomed.Contains(p.Id.Topic) ? null : p.State);
    }

    private void CheckBrokers()
    {
        var idle = Registered.Where(id => Sent.All(send => send.To != id) && !_brokers[id.Value].NeedsRestart
            && !(_retrying.Contains(HeardEpoch(id)) && _node.Alarms.Contains(new RetryBroker(id)))).ToList();
        foreach (var id in idle)
        {
            var broker = _brokers[id.Value];
            var gone = broker.Cache.Keys.Where(p => _doomed.Contains(p.Topic)
                || (_removedByHand.Contains(p.Topic) && HeardPartition(p)?.State is null
                    && HeardTopics.Contains(p.Topic)));
            Expect(ControllerProgress.BrokersLearnTheStoredState,
                (new(id, broker.Brokers, broker.Cache.RemoveRange(gone), broker.Commands), _ensemble.Store));
            // A topic that is marked for deletion keeps moving until the brokers hear of the deletion (CTRL-MOVE-8).
            if (!_wasDenied) CheckMovesHaveEnded(HeardPartitions().Where(p => broker.Cache.ContainsKey(p.Id)));
            Require("CTRL-LIVE-10", "a registered broker deletes the log of a partition that has moved away", _wasDenied
                || HeardTopics.Except(_doomed).All(topic =>
                    !HeardAssignment(topic)!.Leftovers.Values.Any(left => left.Contains(id))));
            Require("CTRL-MOVE-5", "a replica counts all the others once their move has ended", !KeptPartitions()
                .Any(p => p.Replicas.Contains(id) && broker.Growing.Contains(p.Id) && MoveOf(p.Id) is null));
            Require("CTRL-DOUBT-2", "a broker that has refused a connection is asked again", IsLive(id));
            Require("CTRL-SHUTDOWN-1", "a broker's replicas run, unless it is stopping and they are outside the ISR",
                KeptPartitions().Where(p => p.Replicas.Contains(id) && p.State is not null)
                    .All(p => broker.Stopped.Contains(p.Id) ? IsStopping(id) && !p.State!.Isr.Contains(id)
                        : !IsStopping(id) || p.State!.Isr.Contains(id) || IsWrittenByLeader(p)));
        }
        // No client waits for a broker whose last request has failed.
        if (Sent.IsEmpty)
            Expect(ControllerProgress.ClientsAreAnswered,
                _wishes.GroupBy(wish => wish.Call).Count(call => call.All(IsOver)));
        if (idle.Count == Registered.Count() && !_wasDenied)
        {
            if (_doomed.All(topic => HeardAssignment(topic)!.Moves.IsEmpty))
                Expect(ControllerProgress.DeletionsEnd, _ensemble.Store);
            Require("CTRL-DELETE-2", "only a legacy broker holds up a deletion",
                _roster is null || _doomed.All(topic =>
                    PartitionsOf(topic, Heard).Any(p => p.Replicas.Any(_roster.Legacy.Contains))));
        }

        bool IsOver(Wish wish) => wish.IsFulfilled is null || wish.Partition is not null
            || (wish.IsFulfilled(this) && PartitionsOf(wish.Topic, Heard).All(p => p.State is not null));

        bool IsWrittenByLeader(Partition p) =>
            Heard(MetadataKey.Partition(p.Id))!.Value != new PartitionEntry(p.State!);
    }

    private void Expect<T>(ProgressProperty<T> property, T value) =>
        Require(property.Rule, property.Claim, property.Holds(value), () => $"nothing more happens with {value}");
}
