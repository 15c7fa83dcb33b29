using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies the controller's requests to brokers. The controller must keep sending each piece of information
/// until the broker acknowledges it, or until newer information replaces it.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Sending = new("CTRL-SEND-1",
        "the controller sends each broker the newest commands and metadata that the broker hasn't acknowledged");
    private static readonly Requirement Retries = new("CTRL-SEND-2",
        "after a failed request, the controller sets a timer for the retry");

    private void Queue(BrokerId id, BrokerUpdate item) => Update(id, broker => broker.Enqueue(item));

    private void QueueForAll(BrokerUpdate item) => _brokers = [.. _brokers.Select(broker => broker.Enqueue(item))];

    private void QueueStop(BrokerId id, KnownPartition p, bool delete) =>
        Queue(id, new(UpdateKind.Stop, stop: new(p.Id, p.LeaderEpoch, delete)));

    /// <summary>Records a partition's new state, and queues the messages that announce it. Every broker gets the new
    /// metadata, and the partition's replicas also get a command. If the topic is being deleted, no messages are
    /// queued.</summary>
    private void Publish(KnownPartition p)
    {
        Update(p);
        if (IsDeleting(p)) return;

        var isNew = p.State!.Version == 0;
        QueueForAll(new(UpdateKind.Metadata, p.Order(isNew)));
        foreach (var broker in _brokers.Where(broker => p.Replicas.Contains(broker.Id)))
        {
            if (_stopping.Except(p.State.Isr).Contains(broker.Id)) QueueStop(broker.Id, p, delete: false);
            else Queue(broker.Id, new(UpdateKind.Role, p.Order(isNew || broker.AwaitsCreationOf(p.Id))));
        }
    }

    private void RequireRequestsToBrokers()
    {
        foreach (var broker in _brokers.Where(b => b is { Outbox: not [], InFlight: [], AwaitsRetry: false }))
        {
            var kinds = broker.Outbox.Select(item => item.Kind).Where(kind => CanSend(kind, broker)).ToList();
            if (kinds.Count == 0) continue;

            var kind = !broker.HasMetadata && kinds.Contains(UpdateKind.Metadata) ? UpdateKind.Metadata : kinds.Min();
            var limit = kind == UpdateKind.Metadata ? int.MaxValue : settings.PartitionsPerRequest;
            var sent =
                broker.Outbox.Where(n => n.Kind == kind).OrderBy(n => n.Partition).Take(limit).ToImmutableArray();
            Update(broker.Id, _ => broker with { InFlight = sent });
            _required.Add(Sending, new Send(broker.Id, RequestWith(sent, broker.Znode.Epoch)));
        }
    }

    private bool CanSend(UpdateKind kind, KnownBroker to) => kind switch
    {
        UpdateKind.Metadata => Find(settings.Me) is not null, // CTRL-META-3
        UpdateKind.Role => !to.ReportsLoss, // CTRL-REBOOT-2
        _ => true,
    };

    private ControllerRequest RequestWith(ImmutableArray<BrokerUpdate> updates, BrokerEpoch to)
    {
        var orders = updates.Select(n => n.Order).OfType<PartitionOrder>().ToImmutableArray();
        var brokers = _brokers.Select(broker => broker.Znode);
        return updates[0].Kind switch
        {
            UpdateKind.Stop => new StopReplica(settings.Me, _epoch, to, [.. updates.Select(n => n.Stop!)]),
            UpdateKind.Role => new LeaderAndIsr(settings.Me, _epoch, to, orders,
                [.. brokers.Where(broker => orders.Any(order => order.Replicas.Contains(broker.Id)))]),
            _ => new UpdateMetadata(settings.Me, _epoch, to, orders, [.. brokers]),
        };
    }

    private bool IsAwaiting(BrokerId id, BrokerEpoch epoch) =>
        Find(id) is { InFlight: not [] } broker && broker.Znode.Epoch == epoch;

    private void LearnFromBroker(Answered answer)
    {
        if (!IsAwaiting(answer.Broker, answer.BrokerEpoch)) return;
        _unreachable = _unreachable.Remove(answer.Broker);
        if (answer.Error == ErrorCode.StaleControllerEpoch) StepDown();
        else if (answer.Error != ErrorCode.None) RequireRetry(answer.Broker);
        else LearnResultsOfCommands(Find(answer.Broker)!, answer.Partitions);
    }

    private void LearnResultsOfCommands(KnownBroker broker, ImmutableArray<PartitionAnswer> results)
    {
        Update(broker.Id, _ => broker.AfterAck());
        foreach (var (id, error) in results)
        {
            if (Find(id) is not { } p) continue;
            var command = broker.InFlight.First(item => item.Partition == id);
            if (command.Stop is { Delete: true } && error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition)
                Update(p with { MustDelete = p.MustDelete.Remove(broker.Id) });
            if (command.Kind == UpdateKind.Role && error == ErrorCode.KafkaStorageError)
                LearnOfUnusableLog(p, broker.Id);
        }
    }

    /// <summary>Handles a report that a replica's log is unusable (CTRL-REBOOT-3). The controller must remove the
    /// replica from the ISR and from the eligible leader replicas, unless that would leave both sets empty.</summary>
    private void LearnOfUnusableLog(KnownPartition p, BrokerId id)
    {
        if (p.State is null) return;
        var newest = p.Writing?.State ?? p.State;
        var eligible = newest.Isr.Union(newest.Elr).Except(p.Reasons.Suspects);
        if (eligible.Contains(id) && eligible.Count > 1)
            Update(p with { Reasons = p.Reasons.WithSuspect(id, isDamaged: true) });
    }

    private void RequireRetry(BrokerId id)
    {
        Update(id, broker => broker with { InFlight = [], AwaitsRetry = true });
        _required.Add(Retries, new SetAlarm(new RetryBroker(id), settings.RetryMs));
    }

    private void AllowRetry(BrokerId id) => Update(id, broker => broker with { AwaitsRetry = false });
}
