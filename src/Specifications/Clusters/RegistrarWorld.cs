using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Tests the code that registers a broker in ZooKeeper. The simulation disturbs this code, for example by
/// deleting the broker's znode. After every input, it compares the code's reaction with the specification
/// (<see cref="RegistrarModel"/>).</summary>
public sealed class RegistrarWorld(Rules rules) : RandomWorld<RegistrarWorld>, IWorld<RegistrarWorld>
{
    private const string Registers = "the broker registers", Waits = "the broker's id is taken",
        GivesUp = "the broker gives up";

    private static readonly BrokerId Me = new(1);

    private static readonly ImmutableArray<RandomEvent<RegistrarWorld>> Events =
    [
        new("the ensemble works", w => w._ensemble = w._ensemble.Serve(), w => !w._ensemble.Requests.IsEmpty),
        new("a reply arrives", w => w.Deliver(), w => !w._ensemble.Replies.IsEmpty),
        new("connect", w => w.Connect(), w => !w._ensemble.IsConnected),
        new("the registration changes", w => w.ChangeRegistration()),
        new("an operator restarts the broker", w => w.Start(), w => w._model.HasGivenUp),
        new("!the timer fires", w => w.FireTimer(), w => w._isTimerSet),
        new("!the connection breaks", w => w.BreakConnection(), w => w._ensemble.Session != 0),
        new("!the cluster id changes", w => w.ChangeClusterId()),
        new("!the broker restarts", w => w.Restart()),
    ];

    private SimulatedEnsemble _ensemble = new();
    private RegistrarSettings _settings = null!;
    private Registrar _registrar = null!;
    private RegistrarState _state = null!;
    private RegistrarModel _model = null!;
    private string? _clusterOnDisk;
    private bool _isTimerSet;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } = [Registers, Waits, GivesUp];

    private static MetadataKey OwnKey => Znodes.Broker(Me);

    /// <summary>Starts the broker with a new data folder.</summary>
    protected override void Start()
    {
        _settings = new(Me, [new("INTERNAL", "PLAINTEXT", "host", 9092)], Dice.AnyOf("", "f", "folder"),
            NewCluster: $"cluster-{Dice.Below(10)}", IdWaitMs: Dice.AnyOf(100, 36_000), Dice.AnyOf(-1, 9999));
        (_registrar, _clusterOnDisk) = (rules.New<Registrar>(_settings), null);
        Restart();
    }

    /// <inheritdoc/>
    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    /// <inheritdoc/>
    protected override void Take(Move move)
    {
        Events.Take(this, move);
        if (!_ensemble.IsConnected || !_ensemble.IsIdle || _model.HasGivenUp) return;
        var (property, znode) = (ControllerProgress.BrokersRegister, _ensemble[OwnKey]);
        if (!property.Holds((_state, znode)))
            Report(new(property.Rule, property.Claim, $"the broker is idle: {_state}; {_ensemble.Store.Read(OwnKey)}"));
    }

    private void Restart()
    {
        var lost = Dice.OneIn(2) ? new LostLogs([new("t", 0)]) : null;
        var report = new BrokerRegistration(_settings.Endpoints, Dice.OneIn(2), _settings.Directory, _settings.JmxPort)
        {
            Lost = lost ?? new([]),
        };
        Note(() => $"the broker starts with the data folder '{report.Directory}': {report}");
        _state = RegistrarState.Start(_clusterOnDisk, report.TailKept, lost);
        _model = new(_settings, _clusterOnDisk, report);
        (_ensemble, _isTimerSet) = (_ensemble.LoseClient(), false);
        if (Dice.OneIn(2)) Give(new Changed(Dice.AnyOf(OwnKey, Znodes.Controller)));
    }

    private void Give(Input input)
    {
        Note(() => $"the broker learns: {input}");
        var step = _registrar.Take(_state, input);
        (_model, var broken) = _model.After(input, step);
        Report(broken);
        _state = step.State;
        foreach (var effect in step.Effects)
        {
            Note(() => $"the broker acts: {effect}");
            if (effect is Watch or Read or Write) _ensemble = _ensemble.Ask(effect);
            if (effect is JoinCluster join) _clusterOnDisk = join.Id;
            if (effect is SetAlarm) _isTimerSet = true;
            Reach(Registers, effect is Registered);
            Reach(Waits, effect is SetAlarm);
            Reach(GivesUp, effect is Refuse);
        }
    }

    private void Deliver()
    {
        _ensemble = _ensemble.Deliver(out var reply);
        Give(reply);
        if (Dice.OneIn(8)) Give(new Changed(Znodes.Controller)); // the controller's code uses the same session
    }

    private void Connect()
    {
        _ensemble = _ensemble.Connect();
        Give(new Connected(_ensemble.Session));
    }

    private void BreakConnection()
    {
        var expires = Dice.OneIn(3);
        _ensemble = expires ? _ensemble.Expire() : _ensemble.Disconnect();
        if (expires) Give(new Expired());
        else if (Dice.OneIn(2)) Give(new Disconnected());
        else Connect();
    }

    private void FireTimer()
    {
        _isTimerSet = false;
        Give(new AlarmFired(new RegistrationDue()));
    }

    /// <summary>Tampers with the broker's registration znode, without telling the broker. If the znode exists, it is
    /// either deleted or rewritten without any report of data loss. If the znode doesn't exist, another broker
    /// sometimes registers under the same id.</summary>
    private void ChangeRegistration()
    {
        if (_ensemble[OwnKey] is { Value: BrokerRegistration old, Czxid: var epoch })
            Change(OwnKey, Dice.OneIn(2) ? old.ClearedIn(new(Dice.AnyOf(epoch, epoch, epoch - 1))) : null);
        else if (Dice.OneIn(4))
            Change(OwnKey, new BrokerRegistration(_settings.Endpoints, Directory: Dice.AnyOf("", "other")));
    }

    private void ChangeClusterId() => Change(Znodes.Cluster, Dice.OneIn(3) ? new ClusterIdZnode("other") : null);

    private void Change(MetadataKey key, MetadataValue? value)
    {
        Note(() => value is null ? $"{key} disappears" : $"another program writes {key}: {value}");
        _ensemble = value is null ? _ensemble.Remove(key) : _ensemble.Put(key, value);
    }
}
