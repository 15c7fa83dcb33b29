using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Runs a ZAB server's state machine side by side with an executable specification. Also tracks the timers
/// that the server sets.</summary>
internal sealed record CheckedServer(Peer Core, NodeState State, ServerModel Model)
{
    /// <summary>The timers that the server has set, and that haven't fired yet.</summary>
    public ImmutableArray<(Alarm Alarm, long DueMs)> Alarms { get; private init; } = [];

    /// <summary>The zxid of the snapshot that is being written to disk, or null.</summary>
    public Zxid? Snapshot { get; private init; }

    public TakenStep LastStep { get; private init; }

    /// <summary>The input that the test uses to start or finish a snapshot on this server. If no snapshot is in
    /// progress, <c>SnapshotWanted</c> asks the server to start one. Otherwise, <c>SnapshotTaken</c> tells the server
    /// that the snapshot is finished.</summary>
    public Input NextSnapshotInput => Snapshot is { } zxid ? new SnapshotTaken(zxid) : new SnapshotWanted();

    /// <summary>Creates a server from the data on a disk. The server's first input must be <see
    /// cref="Started"/>.</summary>
    public static CheckedServer Boot(Rules rules, int id, EnsembleSetup setup, DiskModel disk) =>
        new(rules.New<Peer>(setup.SettingsOf(id)), Peer.Recover(disk.ToDurable()), new(id, setup, disk));

    /// <summary>Returns the disk after a power failure, which loses a random number of unfinished writes.</summary>
    public DiskModel DiskAfterCrash(Dice dice) =>
        Model.Disk.After(Model.PendingWrites.Take(dice.Below(Model.PendingWrites.Length + 1)));

    /// <summary>Chooses at random how many pending disk writes finish now. Returns the notification that the server
    /// gets about them.</summary>
    public Persisted FinishSomeWrites(Dice dice) => new(1 + dice.Below(Model.PendingWrites.Length));

    public CheckedServer After(Input input, long nowMs = 0)
    {
        var step = Core.Take(State, input);
        var next = this with
        {
            State = step.State,
            Model = Model.After(input),
            LastStep = new(Core.Settings.Self, State, input, step, Core.Settings.Members),
            Alarms = input is AlarmFired fired ? AlarmsExcept(fired.Alarm) : Alarms,
            Snapshot = input is SnapshotTaken ? null : Snapshot,
        };
        return step.Effects.Aggregate(next, (server, effect) => server.Run(effect, nowMs));
    }

    /// <summary>Returns a failure if the server's last step differs from the specification or breaks an invariant, and
    /// otherwise null.</summary>
    public Broken? Check() =>
        ServerComparison.OfEffects(Model.Effects, LastStep.Step.Effects)
        ?? ServerComparison.OfIgnoredInput(LastStep.Before, LastStep.Step)
        ?? ServerComparison.OfStatus(Model, State)
        ?? ServerComparison.OfBookkeeping(Model, State)
        ?? VotingRights.Check(Model, LastStep.Step.Effects)
        ?? Check(NodeState.Invariants, State)
        ?? Check(NodeState.StepInvariants, (LastStep.Before, State));

    public Broken? Check<T>(ImmutableArray<Invariant<T>> invariants, T value) =>
        invariants.FirstOrDefault(invariant => !invariant.Holds(value)) is { } broken
            ? new(broken.Rule, broken.Claim, $"server {Model.Self}: {State}") : null;

    private CheckedServer Run(Effect effect, long nowMs) => effect switch
    {
        SetAlarm { Alarm: var alarm } =>
            this with { Alarms = AlarmsExcept(alarm).Add((alarm, nowMs + AlarmModel.Default.DelayMs(alarm))) },
        TakeSnapshot snapshot => this with { Snapshot = snapshot.Zxid },
        _ => this,
    };

    private ImmutableArray<(Alarm, long)> AlarmsExcept(Alarm alarm) => Alarms.RemoveAll(set => set.Alarm == alarm);
}
