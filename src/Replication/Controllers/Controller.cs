using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The state machine of Kafka's controller, which elects partition leaders and manages topics. The class does
/// no I/O, and its caller keeps the state.</summary>
/// <remarks>Every broker runs this code, but only one broker at a time is the controller. The host passes each input to
/// <see cref="Take"/>, keeps the new state, and carries out the effects in order. Each rule is one small method, and
/// spec/controller.md explains the rules by their numbers.</remarks>
public partial class Controller(ControllerSettings settings)
{
    public ControllerSettings Settings => settings;

    /// <summary>Returns the controller's state after an input, and the effects that the broker must carry out in the
    /// given order.</summary>
    public Step Take(ControllerState s, Input input) => Reconcile(s, input, input switch
    {
        Connected m => OnConnected(s, m),
        Disconnected => OnSessionLost(s, "the connection to the ensemble is lost"),
        Expired => OnSessionLost(s, "the session expired"),
        Changed m => OnChanged(s, m.Key),
        Listed m => OnListed(s, m),
        Found m => OnFound(s, m),
        Wrote m => OnWrote(s, m),
        Denied m => OnDenied(s, m),
        Answered m => OnAnswered(s, m),
        Unanswered m => OnUnanswered(s, m),
        ConnectionRefused m => OnConnectionRefused(s, m),
        ProbingStarted => OnProbingStarted(s),
        ProbeAnswered m => OnProbeAnswered(s, m),
        ProbeRefused m => OnProbeRefused(s, m),
        AlarmFired m => OnAlarm(s, m.Alarm),
        CreateTopics m => OnCreateTopics(s, m),
        CreatePartitions m => OnCreatePartitions(s, m),
        DeleteTopics m => OnDeleteTopics(s, m),
        ControlledShutdown m => OnControlledShutdown(s, m),
        ElectPreferred m => OnElectPreferred(s, m.Partitions),
        HoldElections m => OnHoldElections(s, m),
        MovePartitions m => OnMovePartitions(s, m),
        MoveKeepingFactor m => AcceptMoves(s, m.Request, keepsFactor: true),
        DefaultsChanged m => OnDefaultsChanged(s, m.Defaults),
        RosterRead m => Done(s with { Roster = m.Roster }),
        AlterIsrs m => OnAlterIsrs(s, m),
        AllocateProducerIds m => OnAllocateProducerIds(s, m),
    });

    /// <summary>After each input, the controller does the work that the new state requires, such as electing leaders
    /// and sending requests to brokers.</summary>
    private Step Reconcile(ControllerState before, Input input, Step step)
    {
        if (step.State.Phase == ControllerPhase.Loading && step.State.PendingReads == 0) step = step.Then(OnLoaded);
        if (step.State.Phase != ControllerPhase.Active) return step;
        return step.Then(s => RunDeletions(s, input)).Then(s => CheckPartitions(before, input, s))
            .Then(ChangeTopics).Then(ClearLossReports).Then(SendRequests).Then(s => AnswerCalls(s, input));
    }

    private Step OnAlarm(ControllerState s, Alarm alarm) => alarm switch
    {
        CallDue m => OnTimeout(s, m.Call),
        RetryBroker m => OnRetryBroker(s, m.Broker),
        ReportsDue m => OnReportsDue(s, m.Broker),
        RebalanceLeaders => OnRebalance(s),
        ProbeRoundEnds => OnProbeRoundEnds(s),
        StandAgain => OnStandAgain(s),
        _ => Ignore(s, "the controller sets no such alarm"),
    };

    private static Step Ignore(ControllerState s, string why) => new(s, [], why);

    private static Step Done(ControllerState s, params ReadOnlySpan<Effect> effects) => new(s, [.. effects]);

    private static Step Read(ControllerState s, IEnumerable<MetadataKey> keys) =>
        keys.ToImmutableArray() is { IsEmpty: false } all
            ? new(s with { PendingReads = s.PendingReads + 1 }, [new Read(all)])
            : new(s, []);

    /// <summary>Sets a one-time watch on the given znodes, and then reads their data or lists their children.</summary>
    private Step ReadWatched(ControllerState s, params ImmutableArray<MetadataKey> keys)
    {
        if (keys.IsEmpty) return new(s, []);
        Effect read = keys[0].IsFolder ? new List(keys[0]) : new Read(keys);
        return new(s with { PendingReads = s.PendingReads + 1 }, WatchAndRead(new(keys), read));
    }

    /// <summary>Returns the effects that first set a watch on a znode and then read the znode. If the controller read
    /// first, it could miss a change that happens before the watch is set.</summary>
    [Rule("CTRL-STORE-1")]
    protected virtual ImmutableArray<Effect> WatchAndRead(Watch watch, Effect read) => [watch, read];

    /// <summary>Writes all operations to the ensemble in one transaction. If another controller has been elected, the
    /// transaction fails.</summary>
    private Step Commit(ControllerState s, PendingWrite pending, IEnumerable<MetadataOperation> operations) =>
        new(s with { Writes = s.Writes.Add(pending) }, [new Write([.. Fence(s), .. operations])]);

    /// <summary>Returns the first operation of every write that a controller sends. If a later controller has been
    /// elected, this operation makes the whole write fail.</summary>
    [Rule("CTRL-FENCE-1")]
    protected virtual ImmutableArray<MetadataOperation> Fence(ControllerState s) =>
        [new CheckVersion(MetadataKey.ControllerEpoch, s.EpochVersion)];
}
