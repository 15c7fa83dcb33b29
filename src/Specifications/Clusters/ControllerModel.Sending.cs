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

    private void Owe(BrokerId id, News news) => Update(id, broker => broker.Owe(news));

    private void OweAll(News news) => _brokers = [.. _brokers.Select(broker => broker.Owe(news))];

    private void OweStop(BrokerId id, KnownPartition p, bool delete) =>
        Owe(id, new(NewsKind.Stop, stop: new(p.Id, p.LeaderEpoch, delete)));

    /// <summary>Records that a partition has a new leader epoch, which all brokers must learn.</summary>
    private void Publish(KnownPartition p)
    {
        Update(p);
        if (IsDeleting(p)) return;

        var isNew = p.State!.Version == 0;
        OweAll(new(NewsKind.Metadata, p.Order(isNew)));
        foreach (var broker in _brokers.Where(broker => p.Replicas.Contains(broker.Id)))
        {
            if (_stopping.Except(p.State.Isr).Contains(broker.Id)) OweStop(broker.Id, p, delete: false);
            else Owe(broker.Id, new(NewsKind.Role, p.Order(isNew || broker.AwaitsCreationOf(p.Id))));
        }
    }

    private void RequireRequestsToBrokers()
    {
        foreach (var broker in _brokers.Where(b => b is { Owed: not [], InFlight: [], AwaitsRetry: false }))
        {
            var kinds = broker.Owed.Select(news => news.Kind).Where(kind => CanSend(kind, broker)).ToList();
            if (kinds.Count == 0) continue;

            var kind = !broker.HasMetadata && kinds.Contains(NewsKind.Metadata) ? NewsKind.Metadata : kinds.Min();
            var limit = kind == NewsKind.Metadata ? int.MaxValue : settings.PartitionsPerRequest;
            var sent = broker.Owed.Where(n => n.Kind == kind).OrderBy(n => n.Partition).Take(limit).ToImmutableArray();
            Update(broker.Id, _ => broker with { InFlight = sent });
            _duties.Add(Sending, new Send(broker.Id, RequestWith(sent, broker.Znode.Epoch)));
        }
    }

    private bool CanSend(NewsKind kind, KnownBroker to) => kind switch
    {
        NewsKind.Metadata => Find(settings.Me) is not null, // CTRL-META-3
        NewsKind.Role => !to.ReportsLoss, // CTRL-REBOOT-2
        _ => true,
    };

    private ControllerRequest RequestWith(ImmutableArray<News> news, BrokerEpoch to)
    {
        var orders = news.Select(n => n.Order).OfType<PartitionOrder>().ToImmutableArray();
        var brokers = _brokers.Select(broker => broker.Znode);
        return news[0].Kind switch
        {
            NewsKind.Stop => new StopReplica(settings.Me, _epoch, to, [.. news.Select(n => n.Stop!)]),
            NewsKind.Role => new LeaderAndIsr(settings.Me, _epoch, to, orders,
                [.. brokers.Where(broker => orders.Any(order => order.Replicas.Contains(broker.Id)))]),
            _ => new UpdateMetadata(settings.Me, _epoch, to, orders, [.. brokers]),
        };
    }

    private bool IsAsked(BrokerId id, BrokerEpoch epoch) =>
        Find(id) is { InFlight: not [] } broker && broker.Znode.Epoch == epoch;

    private void LearnFromBroker(Answered answer)
    {
        if (!IsAsked(answer.Broker, answer.BrokerEpoch)) return;
        _unreachable = _unreachable.Remove(answer.Broker);
        if (answer.Error == ErrorCode.StaleControllerEpoch) StepDown();
        else if (answer.Error != ErrorCode.None) RequireRetry(answer.Broker);
        else LearnResultsOfCommands(Find(answer.Broker)!, answer.Partitions);
    }

    private void LearnResultsOfCommands(KnownBroker broker, ImmutableArray<PartitionAnswer> results)
    {
        Update(broker.Id, _ => broker.Acknowledge());
        foreach (var (id, error) in results)
        {
            if (Find(id) is not { } p) continue;
            var command = broker.InFlight.First(news => news.Partition == id);
            if (command.Stop is { Delete: true } && error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition)
                Update(p with { MustDelete = p.MustDelete.Remove(broker.Id) });
            if (command.Kind == NewsKind.Role && error == ErrorCode.KafkaStorageError) LearnOfUnusableLog(p, broker.Id);
        }
    }

    /// <summary>Handles a report that a replica's log is unusable. The replica may no longer become leader, unless no
    /// other replica is eligible (CTRL-REBOOT-3).</summary>
    private void LearnOfUnusableLog(KnownPartition p, BrokerId id)
    {
        if (p.State is null) return;
        var newest = p.Writing?.State ?? p.State;
        var complete = newest.Isr.Union(newest.Elr).Except(p.Reasons.Suspects);
        if (complete.Contains(id) && complete.Count > 1)
            Update(p with { Reasons = p.Reasons.Suspecting(id, isDamaged: true) });
    }

    private void RequireRetry(BrokerId id)
    {
        Update(id, broker => broker with { InFlight = [], AwaitsRetry = true });
        _duties.Add(Retries, new SetAlarm(new RetryBroker(id), settings.RetryMs));
    }

    private void AllowRetry(BrokerId id) => Update(id, broker => broker with { AwaitsRetry = false });
}
