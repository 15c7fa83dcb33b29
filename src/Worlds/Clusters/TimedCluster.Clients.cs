using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>The producer, and the operator who keeps a controller busy.</summary>
internal sealed partial record TimedCluster
{
    private const string BusyTopic = "u", NewTopic = "v";

    /// <summary>The number of records that leaders have appended.</summary>
    private int _records;

    /// <summary>The broker that has the last record, and owes the producer a response.</summary>
    private int _awaited = Nobody;

    /// <summary>Whether the producer has sent a record in this tick, and whether that is acknowledged.</summary>
    private bool _hasSent, _isServed;

    private ImmutableArray<Promise> _acknowledged = [];

    /// <summary>The leader in the metadata of a healthy broker. While links may be cut, the producer asks all brokers,
    /// and believes the latest leader epoch.</summary>
    private int NamedLeader => Math.Max(Nobody,
        _outage is Outage.Cuts or Outage.Sickness && _brokers.Any(b => b.Leader == Stored!.Leader)
            ? Stored!.Leader.Value - 1
            : _brokers[_victim == 0 ? 1 : 0].Leader.Value - 1);

    /// <summary>The producer waits for its response, unless it hears of another leader.</summary>
    private bool WantsToWrite => !_hasSent && (_awaited == Nobody || _awaited != NamedLeader);

    private bool HasNewTopic => Store.Entries.ContainsKey(MetadataKey.Topic(NewTopic));

    private static PartitionId[] PartitionsOf(string topic) => [new(topic, 0), new(topic, 1)];

    /// <summary>Produces a record. To keep logs finite, it goes only to a discarded copy of the state if it is
    /// acknowledged at once, and isn't the first of its leader epoch.</summary>
    private void WriteRecord()
    {
        (_hasSent, _isServed, _awaited) = (true, false, Nobody);
        if (NamedLeader is var leader && (leader == Nobody || !AnswersClients(leader))) return;
        if (_replicas[leader].Value.Disk.Records is [.., var last] && last.Epoch == ReplicaOf(leader).EnteredEpoch)
        {
            var trial = this with { };
            trial.Produce(leader);
            trial.Settle();
            _isServed = trial is { _isServed: true, _breach: null } && trial._store == _store;
        }
        if (!_isServed) Produce(leader);
    }

    /// <summary>Diagrams name a record by half its token.</summary>
    private void Produce(int leader)
    {
        (_records, _awaited) = (_records + 1, leader);
        if (StepReplica(leader, new ProduceReceived(2 * _records, 1, Acks.All)).Appended.IsEmpty) _records--;
    }

    private void AnswerClient(int i, AnswerProduce answer)
    {
        var isSaved = answer.Error == ReplicaError.None;
        if (i == _awaited && answer.Token == 2 * _records) (_awaited, _isServed) = (Nobody, isSaved);
        if (!isSaved) return;
        _pauseTicks = 0;
        var record = _replicas[i].Value.Disk.Records![(int)answer.BaseOffset];
        var copies = _replicas.Count(node => node.Value.Disk.Records!.Contains(record));
        _acknowledged = _acknowledged.Add(new(answer.BaseOffset, record, ReplicaOf(i).EnteredEpoch,
            Math.Min(copies, Setup.MinInSync), Setup.MinInSync));
        if (i != 0) Reached |= NewLeaderAcknowledges;
        Note(i, () => $"acknowledges {record.Name()}");
    }

    private void GiveWork(int i)
    {
        Set(i, _brokers[i] with { IsWorkDue = false });
        StepController(i, new ElectPreferred([.. PartitionsOf(BusyTopic)]));
    }

    private void CreateNewTopic()
    {
        if (!IsSick) _ticksLeft = Math.Max(_ticksLeft, Deadline);
        CreateTopic(NewTopic, [Id(1), Id(2), Id(0)], [Id(2), Id(0), Id(1)]);
    }

    private void CreateTopic(string name, params ImmutableArray<ImmutableArray<BrokerId>> replicas) =>
        Transact(new CreateEntry(MetadataKey.Topic(name), new TopicAssignment(replicas) { Id = new(1, name[0]) }));
}
