using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Stops injecting faults, and checks that the simulated cluster eventually recovers. The checks examine the
/// znodes and the brokers directly, without using <see cref="ControllerModel"/>.</summary>
public sealed partial class ControllerWorld
{
    private const int RepliesPerRound = 8;
    private const int RoundsToRecover = 200;

    private static readonly Requirement BecomesIdle = new("CTRL-LIVE",
        "after all faults have stopped, the controller finishes its work and stops sending requests");

    private sealed record StoredPartition(PartitionId Id, ImmutableArray<BrokerId> Replicas, PartitionState? State);

    private bool IsIdle => _ensemble.IsIdle && _sent.IsEmpty && !_timers.Any(timer => timer is RetryBroker);

    /// <summary>Lets the simulated cluster work briefly without faults: ZooKeeper replies, retry timers fire, and
    /// brokers respond to the controller. Any broker whose registration znode was overwritten registers
    /// again.</summary>
    private void CatchUp()
    {
        RunEnsemble(RepliesPerRound);
        foreach (var id in Registered.Where(IsOverwritten)) Register(id);
        Fire(_timers.OfType<RetryBroker>());
        foreach (var send in _sent) Respond(send, canFail: false);
    }

    private void Recover()
    {
        Note(() => "THE FAULTS STOP. Dead brokers stay dead, except for the controller's own broker.");
        if (StoredEpoch == int.MaxValue) Connect();
        if (_ensemble[Znodes.Controller]?.Owner != _ensemble.Session) Remove(Znodes.Controller);
        if (RegistrationOf(Me) is null) Register(Me);
        foreach (var id in Registered.Where(id => _brokers[id.Value].NeedsRestart || IsOverwritten(id))) Register(id);
        for (var round = 0; round < RoundsToRecover && !IsIdle && Broken is null; round++) CatchUp();
        Report(BecomesIdle.Check(IsIdle, () => $"it is still busy after {RoundsToRecover} rounds"));
        Fire(_timers.OfType<CallDue>());
        CheckProgress();
        Reach(Recovered);
    }

    private void CheckProgress()
    {
        var store = _ensemble.Store;
        Check([ClusterInvariants.IdleControllersKnowTheStore], (_state, store));
        Expect(ControllerProgress.AControllerIsElected, (_state, store));
        Expect(ControllerProgress.PartitionsGetLeaders, store);
        Expect(ControllerProgress.DeletionsEnd, store);
        Expect(ControllerProgress.LossReportsAreCleared, store);
        Expect(ControllerProgress.ClientsAreAnswered, _waiting.Length);
        foreach (var id in Registered)
        {
            var broker = _brokers[id.Value];
            var leftovers = broker.Cache.Keys.Where(p => _removedByHand.Contains(p.Topic) && StateOf(p) is null);
            var known = new BrokerKnowledge(id, broker.Brokers, broker.Cache.RemoveRange(leftovers), broker.Commands);
            Expect(ControllerProgress.BrokersLearnTheStoredState, (known, store));
        }
    }

    private void Expect<T>(ProgressProperty<T> property, T value)
    {
        if (!property.Holds(value)) Report(new(property.Rule, property.Claim, $"the run ends with {value}"));
    }

    private IEnumerable<StoredPartition> StoredPartitions() =>
        from topic in _ensemble.Store.List(Znodes.Topics)
        from row in AssignmentOf(topic)!.Partitions.Index()
        let id = new PartitionId(topic, row.Index)
        select new StoredPartition(id, row.Item, StateOf(id));

    private PartitionState? StateOf(PartitionId id) => (_ensemble[Znodes.State(id)]?.Value as PartitionEntry)?.State;
}
