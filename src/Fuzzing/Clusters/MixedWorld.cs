using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>
/// Runs a controller for one partition in a mixed cluster, where each broker restarts as ours or as Apache Kafka. The
/// checks look at what the controller writes to ZooKeeper, and what it sends to the Kafka brokers.
/// </summary>
internal sealed partial class MixedWorld(Rules rules) : OnePartitionWorld<MixedWorld>(rules), IWorld<MixedWorld>
{
    private const string StoresIsr = "an ISR is stored", RefusesMember = "a replica may not join",
        GivesIds = "producer ids are given";

    private static readonly ImmutableArray<RandomEvent<MixedWorld>> Events =
    [
        new("the ensemble works", w => w.RunEnsemble(w.Dice.AnyOf(1, 3, MaxRounds)), w => !w.Ensemble.IsIdle),
        new("all comes to rest", w => w.Settle()),
        new("a leader asks for an ISR", w => w.AskForIsr(), w => w.Stored is not null),
        new("a leader of ours drops its followers", w => w.DropFollowers()),
        new("a broker takes producer ids", w => w.TakeIds()),
        new("a broker starts", w => w.Register(w.AnyReplica())),
        new("a broker dies", w => w.Ensemble = w.Ensemble.Remove(MetadataKey.Broker(w.AnyReplica()))),
        new("!Kafka restarts, or loses a disk", w => w.HurtKafka()),
        new("!the connection breaks", w => w.Connect()),
        new("a leader asks for a valid ISR", w => w.AskForValidIsr()),
    ];

    /// <summary>For each Apache Kafka broker, by broker epoch, the live brokers in its last UpdateMetadata.</summary>
    private ImmutableDictionary<BrokerEpoch, BrokerSet> _kafkas = [];

    private ImmutableHashSet<BrokerEpoch> _withoutDisk = [];

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [StoresIsr, RefusesMember, GivesIds];

    protected override void Start()
    {
        Ensemble = Ensemble.Put(MetadataKey.ProducerIds, ReservedIds.None);
        CreateTopic([new(2), new(3), new(4)], minInSync: 2);
        foreach (var id in Replicas.Add(Me)) Register(id);
        Connect();
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private BrokerId AnyReplica() => Dice.AnyIn(Replicas);

    private bool IsHeardAsKafka(BrokerId id) =>
        Node.Connections.Any(broker => broker.Id == id && _kafkas.ContainsKey(broker.Epoch));

    private void Register(BrokerId id, bool isKafka = false)
    {
        isKafka |= id != Me && Dice.OneIn(2);
        Note(() => $"broker {id} registers as {(isKafka ? "Kafka's" : "ours")}");
        Register(id, new BrokerRegistration([], Directory: isKafka ? "" : "ours") { IsKafka = isKafka });
        if (isKafka) _kafkas = _kafkas.Add(EpochOf(id), []);
    }

    private void DropFollowers()
    {
        Settle();
        if (Stored is not { Leader: { Value: > 0 } leader, Isr.Count: > 1 } || IsHeardAsKafka(leader)) return;

        ChangeIsr([leader]);
        _history = _history.Add(Stored);
        Settle();
    }

    private void HurtKafka()
    {
        Settle();
        var (id, restarts) = (AnyReplica(), Dice.OneIn(2));
        if (restarts && _withoutDisk.IsEmpty && Stored?.Elr.Contains(id) == true)
        {
            Register(id, isKafka: true);
            Settle();
            Require("CTRL-MIX-6", "a broker of Kafka that may be empty is no candidate",
                !Stored.Elr.Union(Stored.LastKnown).Contains(id));
            return;
        }
        if (!IsHeardAsKafka(id) || Stored is not { Isr.Count: > 1, Leader.Value: > 0 } || !_withoutDisk.IsEmpty) return;

        if (restarts) Register(id, isKafka: true);
        else
        {
            Note(() => $"a disk of broker {id} fails");
            _withoutDisk = _withoutDisk.Add(EpochOf(id));
            Ensemble = Ensemble.Put(MetadataKey.DiskFailure($"{id}"), EmptyEntry.Instance);
        }

        Settle();
        Require(restarts ? "CTRL-MIX-6" : "CTRL-MIX-9", "a broker of Kafka that may lack records leaves the ISR",
            !Stored.Isr.Contains(id) && Ensemble.Store.List(MetadataKey.DiskFailures).IsEmpty);
    }

    private void Settle()
    {
        Settle(send => new Answered(send.To, send.Request.BrokerEpoch, ErrorCode.None, [new(Partition,
            _withoutDisk.Contains(send.Request.BrokerEpoch) ? ErrorCode.KafkaStorageError : ErrorCode.None)]));
        Require("CTRL-LIVE-5", "a controller at rest has answered every request", _asked.IsEmpty);
    }

    protected override void Check(Input input, ControllerStep step)
    {
        foreach (var operation in step.ToStore.OfType<Write>().SelectMany(write => write.Operations)) Check(operation);
        foreach (var send in step.ToBrokers) Check(send.Request);
        foreach (var (call, answer) in step.ToClients) CheckAnswer(call, answer);
    }

    private void Check(MetadataOperation operation)
    {
        if (operation is CreateEntry { Value: PartitionEntry } && Replicas.Any(IsHeardAsKafka))
            Require("CTRL-MIX-8", "beside Kafka, no log gets a topic id that isn't stored",
                Ensemble[MetadataKey.Topic(Partition.Topic)]?.Value is TopicAssignment { Id.IsDerived: true });
        if (operation is not SetEntry { Value: PartitionEntry { State: var next } } set) return;

        Require("CTRL-MIX-2", "a leader's in-sync replicas are registered", next.Leader == BrokerId.None
            || next.Isr.All(member => Node.Connections.Any(broker => broker.Id == member)));
        if (!IsHeardAsKafka(next.Leader) || set.Version != Stored!.Version) return;
        Require("CTRL-MIX-4", "a leader of Kafka has no ELR", next.Elr.IsEmpty);
        Require("CTRL-MIX-5", "a broker of Kafka leads from outside the ISR only if that has lost its records",
            Stored.Isr.Contains(next.Leader) || Stored.Isr.IsEmpty || !_withoutDisk.IsEmpty);
    }

    private void Check(ControllerRequest request)
    {
        if (!_kafkas.TryGetValue(request.BrokerEpoch, out var known)) return;
        if (request is UpdateMetadata metadata)
            _kafkas = _kafkas.SetItem(request.BrokerEpoch, [.. metadata.Brokers.Select(broker => broker.Id)]);
        if (request is LeaderAndIsr roles)
            Require("CTRL-MIX-7", "a broker of Kafka already knows the brokers that a command names",
                roles.Brokers.All(broker => known.Contains(broker.Id)));
    }
}
