using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Specifications.Events;

namespace Reference.Specifications.Partitions;

/// <summary>A broker loses records under Apache Kafka's controller, which sends no ELR and never clears the report in
/// the broker's registration. The checks look at what our next controller would find in ZooKeeper.</summary>
internal sealed class LossReportWorld(Rules rules, Replica replica)
    : RandomWorld<LossReportWorld>, IWorld<LossReportWorld>
{
    private const string Rule = "CTRL-MIX-15", Shrinks = "a report shrinks", Ends = "a report ends",
        LearnsElr = "a leader learns its ELR";

    private static readonly BrokerId Me = PartitionChecks.Me;
    private static readonly ImmutableArray<BrokerId> Replicas = [Me, new(2), new(3)];
    private static readonly ImmutableArray<PartitionId> Ids = [new("t", 0), new("t", 1), new("t", 2)];

    private static readonly ImmutableArray<RandomEvent<LossReportWorld>> Events =
    [
        new("a command arrives", w => w.Command(w.Dice.AnyIn(Ids))),
        new("the broker reviews its report", w => w.Review(w._znode.Epoch)),
        new("!the znode is of a later session", w => w.Review(new(w._znode.Epoch.Value - 1))),
        new("!the broker restarts", w => w.Start()),
    ];

    private readonly KafkaOrderRules _rules = rules.New<KafkaOrderRules>(Me, replica);
    private KafkaOrderState _state = null!;
    private RegisteredBroker _znode = new(Me, new(1), 0, new([]));
    private ImmutableDictionary<PartitionId, PartitionState> _stored = [];
    private ImmutableDictionary<PartitionId, ReplicaState> _logs = [];

    /// <summary>The replicas that may lack committed records, and have neither left the ISR nor led since.</summary>
    private ImmutableArray<PartitionId> _suspect;

    private bool _hasReadNoLoss;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [Shrinks, Ends, LearnsElr];

    private BrokerRegistration Registration => _znode.Registration;

    protected override void Start()
    {
        var report = new BrokerRegistration([], TailKept: Dice.OneIn(2)) { Lost = new(Dice.SomeOf(Ids)) };
        (_state, _znode) = (KafkaOrderState.Initial, new(Me, new(_znode.Epoch.Value + 1), 0, report));
        _logs = Ids.Where(_ => !Dice.OneIn(4)).ToImmutableDictionary(id => id, id => Open(id, report.TailKept));
        _suspect = Ids.RemoveAll(id => !report.Lost.Contains(id) && (report.TailKept || !_logs.ContainsKey(id)));
        _hasReadNoLoss = false;
        Note(() => $"the broker registers as {_znode}, with the logs [{string.Join(' ', _logs.Keys.Order())}]");
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private ReplicaState Open(PartitionId id, bool cleanly) =>
        replica.Recover(ReplicaLog.Empty, new(1), cleanly, Registration.Lost.Contains(id));

    private KafkaOrderEffect? Give(KafkaOrderInput input)
    {
        (_state, var effects, _) = _rules.Take(_state, input);
        Pin(input, effects);
        return effects.SingleOrDefault();
    }

    /// <summary>By the time that a command arrives, the znode may have a smaller ISR or a later epoch.</summary>
    private void Command(PartitionId id)
    {
        var (leader, epoch) = (Dice.AnyIn(Replicas), _stored.GetValueOrDefault(id)?.LeaderEpoch.Next ?? new(0));
        var sent = new PartitionState(leader, epoch, [leader, .. Dice.SomeOf(Replicas)], [], 1, epoch.Value);
        BrokerSet isr = Dice.OneIn(4) ? [leader] : sent.Isr, elr = [.. Dice.SomeOf(Replicas.Except(isr))];
        var stored = sent with { Isr = isr, Elr = elr, LeaderEpoch = Dice.OneIn(4) ? epoch.Next : epoch };
        _stored = _stored.SetItem(id, stored);
        Note(() => $"the command for {id} has {sent}, and ZooKeeper has {stored}");

        var read = Give(new KafkaCommandArrived([new(id, sent, Replicas, IsNew: false)])) as ReadCommandStates;
        if (read is not null && Give(new CommandStatesRead([(read.Orders[0], stored)])) is AddElrs added)
            sent = sent with { Elr = added.Elrs[0].Elr };
        Require("CTRL-MIX-14", "a command waits for ZooKeeper only if it makes a leader whose ISR isn't full",
            read is null || (leader == Me && sent.Isr.Count < Replicas.Length));
        Require("CTRL-MIX-14", "a leader gets the stored ELR of its leader epoch, and no other",
            leader != Me || sent.Elr.Equals(stored.LeaderEpoch == epoch ? elr.Except(sent.Isr) : []));
        Reach(LearnsElr, !sent.Elr.IsEmpty);

        var log = _logs.GetValueOrDefault(id) ?? Open(id, cleanly: true);
        _logs = _logs.SetItem(id, replica.Take(log, new LeaderAndIsrReceived(sent, [.. Replicas], 0)).State);
        if (!sent.Isr.Contains(Me) || sent.Isr.Union(sent.Elr).Count == 1) _suspect = _suspect.Remove(id);
    }

    private void Review(BrokerEpoch mine)
    {
        var before = _znode;
        var needed = Ids.RemoveAll(id => !IsReported(id) || !(_suspect.Contains(id) || ElrOf(id).Contains(Me)));
        for (KafkaOrderInput? input = new KafkaRequestApplied(mine); input is not null && Broken is null;)
            input = Run(Give(input), mine);
        Note(() => $"with broker epoch {mine}, the broker leaves {_znode}; at risk: [{string.Join(' ', needed)}]");
        Require(Rule, "a replica stays reported while it could be elected without its records", needed.All(IsReported));
        Require(Rule, "a broker writes only its current registration, and only to report less", _znode == before
            || (mine == before.Epoch && (Registration.TailKept != before.Registration.TailKept
                || Registration.Lost.Partitions.Length < before.Registration.Lost.Partitions.Length)));
        Require(Rule, "a replica that has recovered leaves the report", mine != before.Epoch
            || (Registration.Lost.Partitions.All(needed.Contains) && (Registration.TailKept || !needed.IsEmpty)));
        if (_znode == before) return;
        Reach(Registration.ReportsNoLoss ? Ends : Shrinks);
        Require("CTRL-REBOOT-4", "the write that ends a report names its registration",
            !Registration.ReportsNoLoss || Registration.ClearedFor == mine);
    }

    private bool IsReported(PartitionId id) => !Registration.TailKept || Registration.Lost.Contains(id);

    private BrokerSet ElrOf(PartitionId id) => _stored.GetValueOrDefault(id)?.Elr ?? [];

    private KafkaOrderInput? Run(KafkaOrderEffect? effect, BrokerEpoch mine)
    {
        switch (effect)
        {
            case ReadOwnRegistration:
                Require(Rule, "a broker without a report stops reading it", !_hasReadNoLoss || mine != _znode.Epoch);
                _hasReadNoLoss |= Registration.ReportsNoLoss;
                return new OwnRegistrationRead(_znode, mine);
            case ReadOwnReplicas e:
                return new OwnReplicasRead(e.Own, [.. Ids.Select(id => (id, _logs.GetValueOrDefault(id)))]);
            case ReadStoredElrs e: return new StoredElrsRead(e, [.. e.Replicas.Select(one => ElrOf(one.Id))]);
            case RewriteOwnRegistration e when e.Version == _znode.Version:
                _znode = _znode with { Version = e.Version + 1, Registration = e.Registration };
                return null;
            default: return null;
        }
    }
}
