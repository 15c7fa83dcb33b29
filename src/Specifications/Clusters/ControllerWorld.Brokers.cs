using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Simulates brokers that register, fail, change ISRs and respond to the controller.</summary>
public sealed partial class ControllerWorld
{
    private static readonly Requirement ReportsArrive = new("CTRL-REBOOT-4",
        "when the controller first accepts a registration, the broker's report of lost records is unchanged");

    /// <summary>The broker registrations that the controller hasn't accepted yet, exactly as the brokers wrote them to
    /// ZooKeeper. The test uses them to check that a broker's report of data loss reaches the controller
    /// unchanged.</summary>
    private ImmutableDictionary<BrokerEpoch, BrokerRegistration> _unseen =
        ImmutableDictionary<BrokerEpoch, BrokerRegistration>.Empty;

    private ImmutableArray<SimulatedBroker> _brokers = [.. RandomTopics.Brokers.Select(_ => new SimulatedBroker())];

    /// <summary>The ZooKeeper registration of each broker, as the broker itself remembers it. An entry is null if the
    /// broker has never started.</summary>
    private ImmutableArray<BrokerRegistration?> _remembered =
        [.. new BrokerRegistration?[RandomTopics.Brokers.Length]];

    private int _lastCorrelation;

    private IEnumerable<BrokerId> Registered => RandomTopics.Brokers.Where(id => RegistrationOf(id) is not null);

    private BrokerId AnyBroker() => Dice.AnyIn(RandomTopics.Brokers);

    private BrokerRegistration? RegistrationOf(BrokerId id) => (BrokerRegistration?)_ensemble[Znodes.Broker(id)]?.Value;

    private BrokerEpoch EpochOf(BrokerId id) =>
        _ensemble[Znodes.Broker(id)] is { } node ? new(node.Czxid) : BrokerEpoch.Unknown;

    private void StartOrStopBrokers()
    {
        // A broker that has just lost records often fails again.
        var withLoss = Dice.SomeOf(Registered.Where(id => !CanServe(id)));
        foreach (var id in withLoss.Union(Random.Replicas(Dice.AnyOf(1, 1, 2)))) StartOrStop(id);
    }

    private void StartOrStop(BrokerId id)
    {
        if (RegistrationOf(id) is not null && Dice.OneIn(id == Me ? 6 : 2)) Unregister(id);
        else Register(id);
    }

    private void Unregister(BrokerId id)
    {
        if (CanServe(id)) _remembered = _remembered.SetItem(id.Value, _remembered[id.Value]!.WithoutLoss());
        Remove(Znodes.Broker(id));
    }

    /// <summary>Registers a broker in ZooKeeper after the broker has started, restarted or lost its session. If the
    /// broker's previous registration reported data loss, the new registration repeats the report, unless the
    /// controller has cleared it.</summary>
    private void Register(BrokerId id)
    {
        Unregister(id);
        var registration = _remembered[id.Value]
            ?? new([new("PLAINTEXT", "PLAINTEXT", $"host{id}", 9092)], Directory: $"folder-{id}");
        if (_brokers[id.Value].NeedsRestart || !Dice.OneIn(4))
        {
            var lost = registration.Lost.Partitions.Union(Dice.OneIn(_lossRarity) ? Random.Partitions() : []);
            var tailKept = registration.TailKept && !Dice.OneIn(_lossRarity);
            registration = registration with { TailKept = tailKept, Lost = new([.. lost.Order()]) };
            _brokers = _brokers.SetItem(id.Value, new());
        }
        Put(Znodes.Broker(id), registration, $"broker {id}");
        _remembered = _remembered.SetItem(id.Value, registration);
        _unseen = _unseen.Add(EpochOf(id), registration);
    }

    private void CheckNewRegistrations(ControllerState controller)
    {
        foreach (var (_, broker) in controller.Brokers)
        {
            if (!_unseen.TryGetValue(broker.Epoch, out var written)) continue;
            var addresses = broker.Registration.Endpoints; // a tool may have changed the addresses
            Report(ReportsArrive.Same(written with { Endpoints = addresses }, broker.Registration));
            _unseen = _unseen.Remove(broker.Epoch);
        }
    }

    private void SomeBrokersRespond()
    {
        foreach (var send in Dice.SomeOf(_sent)) Respond(send, canFail: true);
    }

    private void Respond(Send send, bool canFail)
    {
        if (!_sent.Contains(send)) return; // the controller has closed the connection
        _sent = _sent.Remove(send);
        var (id, request) = send;
        if (canFail && Dice.OneIn(3))
        {
            if (Dice.OneIn(2)) Receive(id, request);
            Give(new Unanswered(id, request.BrokerEpoch));
            return;
        }
        var error = Receive(id, request);
        var results = SimulatedBroker.CommandsIn(request).Where(_ => error == ErrorCode.None)
            .Select(command => new PartitionAnswer(command.Key, canFail ? ResultOfCommand(send) : ErrorCode.None));
        Give(new Answered(id, request.BrokerEpoch, error, [.. results]));
    }

    private ErrorCode ResultOfCommand(Send send)
    {
        if (Dice.OneIn(3)) return Dice.AnyOf(ErrorCode.None, ErrorCode.UnknownTopicOrPartition);
        if (send.Request is StopReplica)
            _brokers = _brokers.SetItem(send.To.Value, _brokers[send.To.Value] with { NeedsRestart = true });
        return Dice.OneIn(4) ? ErrorCode.FencedLeaderEpoch : ErrorCode.KafkaStorageError;
    }

    private ErrorCode Receive(BrokerId id, ControllerRequest request)
    {
        var broker = _brokers[id.Value];
        var (error, seen) = _fence.Check(broker.Seen, request, ++_lastCorrelation, EpochOf(id), StoredEpoch);
        if (error == ErrorCode.None) broker = broker.Obey(request, _fence);
        _brokers = _brokers.SetItem(id.Value, broker with { Seen = seen });
        return error;
    }

    /// <summary>The leaders of some partitions store new ISRs, and notify the controller.</summary>
    private void ChangeIsrs()
    {
        var changed = Dice.SomeOf(StoredPartitions().Where(p => p.State is { } state && CanServe(state.Leader)));
        foreach (var (id, replicas, state) in changed)
        {
            BrokerSet isr = [state!.Leader, .. replicas.Where(replica => CanServe(replica) && !Dice.OneIn(4))];
            var elr = Dice.OneIn(2) ? state.Isr.Union(state.Elr).Except(isr) : [];
            Put(Znodes.State(id), new PartitionEntry(state with { Isr = isr, Elr = elr }), "the partition's leader");
        }
        if (changed.IsEmpty) return;
        Put(Znodes.IsrChange($"isr_change_{_ensemble.Store.Zxid}"), new PartitionList([.. changed.Select(p => p.Id)]));
    }

    private bool CanServe(BrokerId id) => RegistrationOf(id)?.ReportsLoss() == false && !IsOverwritten(id);

    private bool IsOverwritten(BrokerId id) => _ensemble[Znodes.Broker(id)].IsOverwritten();
}
