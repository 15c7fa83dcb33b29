using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>Runs a controller's probe rounds while any number of brokers and links fail at once. All brokers keep their
/// ZooKeeper sessions, so only the probes can show what is wrong.</summary>
internal sealed partial class ProbeWorld(Rules rules) : OnePartitionWorld<ProbeWorld>(rules), IWorld<ProbeWorld>
{
    private const string ReplacesSilent = "a silent leader is replaced",
        ReplacesDeserted = "a leader that its followers can't reach is replaced",
        DropsStranded = "a follower that reaches neither leader leaves the ISR",
        ResignsAlone = "a controller that reaches too few brokers resigns",
        ResignsHelpless = "a controller that can't help the partition resigns";

    private static readonly ImmutableArray<RandomEvent<ProbeWorld>> Events =
    [
        new("a probe round passes", w => w.RunRounds(1)),
        new("several rounds pass", w => w.RunRounds(2 + w.Dice.Below(8))),
        new("the leader changes the ISR", w => w.UpdateIsr(), w => w.Stored?.Leader.Value > 0),
        new("the preferred replica is wanted", w => w.RequestPreferredElection()),
        new("brokers fail or recover", w => w.ChangeHealth()),
        new("links fail or recover", w => w.ChangeLinks()),
        new("!everything recovers", w => w.Recover()),
    ];

    private BrokerSet _others = [];
    private ImmutableDictionary<BrokerId, Health> _health = [];
    private ImmutableHashSet<(BrokerId Follower, BrokerId Leader)> _cut = [];

    private BrokerId _offlineReplica;

    /// <summary>A broker that loses requests answers probes, which are small. One that is stalled says in its answers
    /// that its connection to ZooKeeper hangs.</summary>
    private enum Health { Good, Unreachable, Refusing, LosesRequests, Stalled }

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } =
        [ReplacesSilent, ReplacesDeserted, DropsStranded, ResignsAlone, ResignsHelpless];

    private BrokerSet Brokers => _others.Add(Me);

    protected override void Start()
    {
        _others = [.. Enumerable.Range(2, Dice.AnyOf(1, 2, 2, 3, 3, 4)).Select(id => new BrokerId(id))];
        Note(() => $"broker {Me} is the controller of the brokers {_others}");
        CreateTopic([.. Shuffled(Brokers).Take(Dice.AnyOf(2, 3, 3, 4, 5))], Dice.AnyOf(1, 2, 2, 3));
        _offlineReplica = Dice.OneIn(4) ? Dice.AnyIn(Replicas) : BrokerId.None;
        foreach (var id in Brokers) Register(id, new([]));
        Connect();
        Settle();
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private Health HealthOf(BrokerId id) => _health.GetValueOrDefault(id);

    private List<BrokerId> Shuffled(BrokerSet brokers) => [.. brokers.OrderBy(_ => Dice.Below(100))];

    private BrokerId LeaderOrAny() =>
        Stored!.Leader != BrokerId.None && Dice.OneIn(2) ? Stored.Leader : Dice.AnyIn(Brokers);

    private void ChangeHealth()
    {
        var health = Dice.OneIn(3) ? Health.Good : Dice.AnyIn(Enum.GetValues<Health>());
        var brokers = Dice.AnyOf<BrokerSet>([LeaderOrAny()], [LeaderOrAny()], [.. Dice.SomeOf(_others)], _others)
            .Remove(Me);
        Note(() => $"the state of the brokers {brokers} becomes {health}");
        _health = _health.SetItems(brokers.Select(id => KeyValuePair.Create(id, health)));
    }

    private void ChangeLinks()
    {
        var (broker, isInbound, fails) = (LeaderOrAny(), !Dice.OneIn(3), !Dice.OneIn(3));
        var links = Brokers.Remove(broker).Where(_ => !Dice.OneIn(4))
            .Select(other => isInbound ? (other, broker) : (broker, other)).ToList();
        Note(() => $"fetches {(fails ? "fail" : "work")} for these followers and leaders: {string.Join(' ', links)}");
        _cut = fails ? _cut.Union(links) : _cut.Except(links);
        if (Stored!.Leader != BrokerId.None && Dice.OneIn(2)) UpdateIsr();
    }

    /// <summary>Over a link that passes fetches but loses records, a follower can rejoin the ISR for a while.</summary>
    private void UpdateIsr()
    {
        var (leader, flaps) = (Stored!.Leader, Dice.OneIn(4));
        var running = Replicas.Except(_dead.Add(_offlineReplica)).ToList();
        if (HealthOf(leader) is Health.Refusing or Health.Stalled || !running.Contains(leader)) return;
        ChangeIsr([leader, .. running.Where(id => flaps || !_cut.Contains((id, leader)))]);
        Settle();
    }

    private void RequestPreferredElection()
    {
        var isOperator = Dice.OneIn(2);
        var mustLead = Stored!.Isr.Contains(Replicas[0]) && !Unusable.Contains(Replicas[0])
            && (isOperator ? !MayBeSilent(Replicas[0]) : IsReachedByAll(Replicas[0]));
        _mayPrefer = isOperator ? !IsSilent(Replicas[0]) : IsReachedByAll(Replicas[0]);
        Give(isOperator ? new ElectPreferred([]) : new AlarmFired(new RebalanceLeaders()));
        RunEnsemble();
        Require("CTRL-REACH-6", "a preferred replica that is in sync and reachable gets its partition back",
            !mustLead || Stored.Leader == Replicas[0]);
        _mayPrefer = false;
        Settle();
    }

    private void Recover()
    {
        Note(() => "all brokers and links work again");
        (_health, _cut) = ([], []);
        RunRounds(Patience);
        var recovered = (Stored, Ensemble.Store.ControllerEpoch());
        RunRounds(Patience + HelplessPatience);
        Require("CTRL-LIVE-2", "three rounds after the faults end, the partition has a leader, and all roles stay",
            (Stored, Ensemble.Store.ControllerEpoch()) == recovered
            && (Stored!.Leader != BrokerId.None || Stored.Isr.Union(Stored.Elr).Remove(_offlineReplica).IsEmpty));
        _wasHelpless = false;
    }

    private void RunRounds(int rounds)
    {
        for (; rounds > 0 && Broken is null; rounds--)
        {
            foreach (var retry in Node.Alarms.OfType<RetryBroker>()) GiveAndSettle(new AlarmFired(retry));
            foreach (var id in Shuffled(Brokers).Concat(Shuffled([.. Dice.SomeOf(Brokers)]))) Probe(id);
            Require("CTRL-REACH-3", "the controller's probe rounds never stop",
                Node.Alarms.Contains(new ProbeRoundEnds()));
            GiveAndSettle(new AlarmFired(new ProbeRoundEnds()));
        }
    }

    private void Probe(BrokerId id)
    {
        BrokerSet named = [.. Replicas.Where(leader => Replicas.Contains(id) && _cut.Contains((id, leader)))];
        if (HealthOf(id) == Health.Refusing) GiveAndSettle(new ProbeRefused(id, EpochOf(id)));
        else if (HealthOf(id) != Health.Unreachable)
            GiveAndSettle(new ProbeAnswered(id, EpochOf(id), HealthOf(id) == Health.Stalled ? named.Add(id) : named));
    }

    private void GiveAndSettle(Input input)
    {
        Give(input);
        Settle();
    }

    private void Settle()
    {
        RunEnsemble();
        if (Node.Connections.IsEmpty && Broken is null) WinAgain();
        Settle(Respond);
        CheckLeader();
    }

    private Input Respond(Send send) => HealthOf(send.To) is not (Health.Good or Health.Stalled)
        ? new Unanswered(send.To, send.Request.BrokerEpoch)
        : new Answered(send.To, send.Request.BrokerEpoch, ErrorCode.None,
            send.To == _offlineReplica && send.Request is LeaderAndIsr
                ? [new(Partition, ErrorCode.KafkaStorageError) { Folder = FolderState.Offline }] : []);

    /// <summary>The controller has resigned. It wins the next election, or the one after a rival's term.</summary>
    private void WinAgain()
    {
        Require("CTRL-REACH-3", "a controller that gives way leaves the others a head start",
            Ensemble[MetadataKey.Controller] is null);
        if (Dice.OneIn(2))
        {
            var (rival, epoch) = (Dice.AnyIn(_others), Ensemble.Store.ControllerEpoch() + 1);
            Note(() => $"broker {rival} is the controller for a while");
            Ensemble = Ensemble.Put(MetadataKey.Controller, new ControllerZnode(rival))
                .Put(MetadataKey.ControllerEpoch, new ControllerEpochZnode(epoch));
            RunEnsemble();
            _hasNoRival = false;
            RemoveRival(rival);
        }
        Give(new AlarmFired(new StandAgain()));
        RunEnsemble();
        Require("CTRL-REACH-3", "a controller that has given way stands again", !Node.Connections.IsEmpty);
    }

    private void RemoveRival(BrokerId rival)
    {
        var (hasAnswered, seat) = (Dice.OneIn(2), Ensemble[MetadataKey.Controller]);
        if (hasAnswered) Give(new ProbeAnswered(rival, BrokerEpoch.Unknown, []));
        Give(new ProbeRefused(rival, BrokerEpoch.Unknown));
        RunEnsemble();
        Require("CTRL-REACH-1", "a broker deposes a controller that refuses it exactly if it has reached it before",
            hasAnswered == (Ensemble[MetadataKey.Controller] != seat));
        Ensemble = Ensemble.Remove(MetadataKey.Controller);
        RunEnsemble();
    }
}
