using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;

namespace Reference.Specifications.Partitions;

/// <summary>Our controllers and Apache Kafka's take turns commanding one broker, while topics are deleted and created
/// again without its knowledge. Each topic has one partition.</summary>
internal sealed class HandoverWorld(OrderGate gate) : RandomWorld<HandoverWorld>, IWorld<HandoverWorld>
{
    private const string Retries = "Kafka's controller must retry", StopsOrphan = "a deleted topic's replica stops";

    private static readonly ImmutableArray<PartitionId> Ids = [new("a", 0), new("b", 0)];

    private static readonly ImmutableArray<RandomEvent<HandoverWorld>> Events =
    [
        new("the controller sends", w => w.Send()),
        new("the broker learns its epoch", w => w._known = w._registered, w => w._known != w._registered),
        new("a topic is created or deleted", w => w.Change(w.Dice.AnyIn(Ids))),
        new("!a request comes again", w => w.Repeat(w.Dice.AnyIn(w._obeyed)), w => !w._obeyed.IsEmpty),
        new("!a controller is elected", w => w.Start()),
        new("!the broker registers again", w => w.Register()),
    ];

    private GateState _state = GateState.Initial;
    private BrokerEpoch _registered = new(1), _known = new(1);
    private ImmutableArray<ArrivedOrder> _obeyed = [];
    private ImmutableDictionary<PartitionId, TopicUuid> _topics = [];

    /// <summary>The broker's replicas, each with its topic id and whether LeaderAndIsr carried that id.</summary>
    private ImmutableDictionary<PartitionId, (TopicUuid Id, bool IsTold)> _held = [];

    private int _epoch, _correlation, _created;
    private bool _isKafka, _sendsIds;

    /// <summary>Whether the broker has obeyed this controller's first UpdateMetadata since it registered.</summary>
    private bool _isIntroduced;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [Retries, StopsOrphan];

    protected override void Start()
    {
        (_epoch, _correlation, _isIntroduced) = (_epoch + 1, 0, false);
        (_isKafka, _sendsIds) = (Dice.OneIn(2), !Dice.OneIn(4));
        Note(() => $"controller {_epoch} is {(_isKafka ? "Kafka's" : "ours")}");
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private void Register()
    {
        (_registered, _isIntroduced) = (new(_registered.Value + 1), false);
        _known = Dice.AnyOf(_known, BrokerEpoch.Unknown, _registered, _registered);
        if (_isKafka) _correlation = 0;
    }

    private void Change(PartitionId id) => _topics =
        _topics.ContainsKey(id) && Dice.OneIn(2) ? _topics.Remove(id) : _topics.SetItem(id, new(1, ++_created));

    private PartitionOrder OrderFor(PartitionId id) => new(id,
        new(_topics.ContainsKey(id) ? PartitionChecks.Me : PartitionOrder.DeletedLeader, new(0), [], [], _epoch, 0),
        [], IsNew: false)
    {
        TopicId = _sendsIds ? _topics.GetValueOrDefault(id) : TopicUuid.None,
    };

    private void Send()
    {
        var (from, some, isFull) = (new BrokerId(2), Dice.SomeOf(Ids), !_isKafka && (!_isIntroduced || Dice.OneIn(4)));
        var listed = isFull ? Ids.Where(_topics.ContainsKey).Union(some) : _isIntroduced ? some : [];
        ControllerRequest request = new UpdateMetadata(from, _epoch, _registered, [.. listed.Select(OrderFor)], [])
        {
            IsComplete = isFull && _isIntroduced,
        };
        var stops = some.Select(id => new StopOrder(id, new(0), Delete: Dice.OneIn(2)));
        if (_isIntroduced && !isFull && !Dice.OneIn(4)) request = Dice.OneIn(4)
            ? new StopReplica(from, _epoch, _registered, [.. stops])
            : new LeaderAndIsr(from, _epoch, _registered, [.. some.Where(_topics.ContainsKey).Select(OrderFor)], []);
        var order = new ArrivedOrder(0, request, _correlation++) { IsFromKafka = _isKafka };
        var canRead = !Dice.OneIn(8);
        var effects = Give(order, canRead);
        if (effects.OfType<CarryOut>().FirstOrDefault() is { } obeyed) Obey(obeyed, isFull, effects);
        else Require("CTRL-MIX-11", "a request with current epochs is obeyed", !canRead || _known != _registered);
        Require("CTRL-MIX-12", "a broker refuses Kafka's latest controller only in a way that makes it retry",
            !_isKafka || effects is [.., HangUp or Respond { Error: ErrorCode.None }]);
        Require("CTRL-LIVE-3", "our controllers get a response", _isKafka || effects is [.., Respond]);
        Reach(Retries, effects is [.., HangUp]);
    }

    private void Repeat(ArrivedOrder order)
    {
        var effects = Give(order, canRead: true);
        Require("CTRL-INV-19", "no request takes effect twice", !effects.Exists(effect => effect is CarryOut));
        Require("CTRL-MIX-12", "a request that is known to be outdated gets an error, so that it isn't sent for ever",
            _known == BrokerEpoch.Unknown || effects is [Respond { Error: not ErrorCode.None }]);
    }

    /// <summary>Runs a request to its end, and returns all of its effects.</summary>
    private List<GateEffect> Give(ArrivedOrder order, bool canRead)
    {
        Note(() => $"with broker epoch {_known}, the broker gets request {order.Correlation}: {order.Request}");
        List<GateEffect> all = [];
        for (GateInput? input = new OrderArrived(order); input is not null;)
        {
            (_state, var effects, _) = gate.Take(_state, input, _known);
            Pin(input, effects);
            all.AddRange(effects);
            input = effects switch
            {
                [ReadEpoch] => new EpochRead(order, canRead ? _epoch : 0),
                [CarryOut] => new CarriedOut(order),
                [FinishWrites] => new WritesFinished(order),
                _ => null,
            };
        }
        return all;
    }

    private void Obey(CarryOut obeyed, bool isFull, List<GateEffect> effects)
    {
        var request = obeyed.Order.Request;
        (_obeyed, _isIntroduced) = (_obeyed.Add(obeyed.Order), true);
        Require("CTRL-MIX-13", "only a full UpdateMetadata replaces the metadata cache", obeyed.IsComplete == isFull);
        Require("CTRL-ID-3", "a broker stops by itself only replicas that it has, and whose topic is gone",
            obeyed.Orphans.All(id => _held.ContainsKey(id) && _held[id].Id != _topics.GetValueOrDefault(id)));
        Reach(StopsOrphan, !obeyed.Orphans.IsEmpty);
        var deleted = (request as StopReplica)?.Partitions.Where(p => p.Delete).Select(p => p.Partition) ?? [];
        _held = _held.RemoveRange(obeyed.Orphans.Concat(deleted));
        foreach (var given in (request as LeaderAndIsr)?.Partitions ?? [])
            _held = _held.SetItem(given.Partition, (_topics[given.Partition], _sendsIds));
        Require("CTRL-INV-20", "after complete metadata, no replica runs for a topic that it shows to be gone",
            !isFull || _held.All(one => _topics.TryGetValue(one.Key, out var id)
                && (id == one.Value.Id || !one.Value.IsTold || !_sendsIds)));
        Require("CTRL-DELETE-4", "the response waits for the broker's writes exactly if it confirms a deletion",
            effects.Exists(effect => effect is FinishWrites) == (deleted.Any()
                || (request is UpdateMetadata told && told.Partitions.Any(p => !_topics.ContainsKey(p.Partition)))));
    }
}
