using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using WireError = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Runs this broker's controller code. Every broker runs this code, but only one broker in the cluster is the
/// active controller.</summary>
/// <remarks>A broker that isn't the active controller responds NOT_CONTROLLER to the requests that this class handles.
/// The mutable state belongs to the controller's event loop.</remarks>
public sealed partial class ControllerHost
{
    private const string NotControllerText = "This broker isn't the controller.";

    private readonly MetadataCore<ControllerState> _core;
    private readonly BrokerLinks _links;
    private readonly ILogger _log;
    private readonly Func<Spread> _nextSpread;
    private readonly Dictionary<CallId, (TaskCompletionSource<Effect> Answered, Effect NotController)> _calls = [];
    private readonly Func<BrokerId, CancellationToken, Task<KafkaConnection>> _connect;
    private readonly IClock _clock;
    private readonly ControllerSettings _settings;
    private BrokerProbe? _controllerProbe;
    private TopicDefaults _defaults;
    private int _controllerId = -1;
    private volatile string? _deadlock;
    private long _lastCall;     // the only field that other threads change

    /// <param name="connect">Opens a connection to a broker.</param>
    public ControllerHost(ControllerSettings settings, Func<Spread> nextSpread,
        Func<BrokerId, CancellationToken, Task<KafkaConnection>> connect, INetwork network, IClock clock, ILogger log,
        IReadOnlyList<IStepObserver<ControllerState, Input, Effect>> observers)
    {
        (_log, _nextSpread, _connect, _clock, _settings) = (log, nextSpread, connect, clock, settings);
        _defaults = new(settings.MinInsyncReplicas, settings.UncleanLeaderElection);
        _core =
            new("controller", new(ControllerState.Initial, new Controller(settings).Take, observers), Run, clock, log);
        _links = new(_core.Scope, network, clock, $"controller-{settings.Me}", _core.Post, log)
        {
            ProbeRoundMs = settings.ProbeRoundMs,
        };
        _core.Store.Purpose = "use the ensemble as the controller";
    }

    /// <summary>Receives the events of the broker's ZooKeeper session.</summary>
    public ISessionListener Listener => _core;

    /// <inheritdoc cref="BrokerLinks.ControlPlane"/>
    internal string? ControlPlane
    {
        get => _links.ControlPlane;
        init => _links.ControlPlane = value;
    }

    /// <inheritdoc cref="BrokerLinks.Dialer"/>
    internal BrokerDialer? Dialer
    {
        get => _links.Dialer;
        init => _links.Dialer = value;
    }

    /// <inheritdoc cref="BrokerLinks.OfOlderReleases"/>
    internal IEnumerable<BrokerId> OfOlderReleases => _links.OfOlderReleases;

    /// <summary>Why this broker can't work as the controller, or null if it can.</summary>
    internal string? Trouble => _deadlock ?? _core.Store.Troubles.Current ?? _links.UnsafeMix;

    /// <inheritdoc cref="BrokerLinks.WhoLacks"/>
    internal string? WhoLacks(FinalizedFeatures features) => _links.WhoLacks(features);

    /// <inheritdoc cref="MetadataCore{TState}.StateAsync"/>
    public Task<ControllerState> StateAsync() => _core.StateAsync();

    /// <summary>Runs the controller code until <see cref="Close"/> is called. The task fails if the controller code
    /// throws an exception.</summary>
    public async Task RunAsync() =>
        await await Task.WhenAny([_core.RunAsync(), _links.Background.Failed]).ConfigureAwait(false);

    /// <summary>Starts to monitor the cluster's controller, which runs on the broker with the given id. A refused
    /// connection suggests that the controller has died, and can trigger a new controller election.</summary>
    public void ProbeController(int id) => _core.Do(() =>
    {
        _deadlock = null;       // a controller has sent metadata
        if (id == _controllerId) return;
        _controllerId = id;
        _controllerProbe?.Dispose();
        _controllerProbe = id < 0 || id == _settings.Me.Value
            ? null
            : _links.Probe(new(id), BrokerEpoch.Unknown, cancellation => _connect(new(id), cancellation));
        if (_controllerProbe is not null) _links.Background.Run(_controllerProbe.Completion);
    });

    /// <summary>Tells the controller code if the broker's defaults for topics have changed. They are read on the
    /// controller's event loop, so that an older value can't overtake a newer one.</summary>
    internal void FollowDefaults(Func<TopicDefaults> current) => _core.Do(() =>
    {
        if (current() is var defaults && defaults != _defaults) _core.Take(new DefaultsChanged(_defaults = defaults));
    });

    internal void FollowRoster(Roster roster) => _core.Do(() =>
    {
        if (roster != _core.State.Roster) _core.Take(new RosterRead(roster));
    });

    /// <summary>Stops the controller code. Clients that still wait for a response get the error
    /// NOT_CONTROLLER.</summary>
    public void Close() => _core.Close(() =>
    {
        _links.RemoveAll();
        _controllerProbe?.Dispose();
        foreach (var (answered, notController) in _calls.Values) answered.SetResult(notController);
    });

    /// <summary>Handles a ControlledShutdown request. A stopping broker sends this request so that other brokers become
    /// the leaders of its partitions.</summary>
    public async Task<ControlledShutdownResponse> ControlledShutdownAsync(ControlledShutdownRequest request)
    {
        var answer = (AnswerShutdown)await Call(
            call => new ControlledShutdown(call, new(request.BrokerId), new(request.BrokerEpoch)),
            call => new AnswerShutdown(call, ControlError.NotController, [])).ConfigureAwait(false);
        var remaining = answer.Remaining.Select(p => new RemainingPartition { Topic = p.Topic, Index = p.Partition });
        return new() { Error = (WireError)answer.Error, Remaining = [.. remaining] };
    }

    /// <summary>Returns the controller's state, or null if this broker isn't the active controller.</summary>
    private async Task<ControllerState?> ActiveStateAsync()
    {
        var state = new TaskCompletionSource<ControllerState>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_core.Do(() => state.SetResult(_core.State))) return null;
        return await state.Task.ConfigureAwait(false) is { Phase: ControllerPhase.Active } active ? active : null;
    }

    /// <summary>Passes a request to this broker's controller code, and returns the response. If the controller code has
    /// stopped, the response is NOT_CONTROLLER.</summary>
    private Task<Effect> Call(Func<CallId, Input> input, Func<CallId, Effect> notController)
    {
        var call = new CallId(Interlocked.Increment(ref _lastCall));
        var answered = new TaskCompletionSource<Effect>(TaskCreationOptions.RunContinuationsAsynchronously);
        var (request, refusal) = (input(call), notController(call));
        var isOpen = _core.Do(() =>
        {
            _calls[call] = (answered, refusal);
            _core.Take(request);
        });
        if (!isOpen) answered.SetResult(refusal);
        return answered.Task;
    }

    private void Answer(CallId call, Effect effect)
    {
        if (_calls.Remove(call, out var waiting)) waiting.Answered.SetResult(effect);
    }

    private void Report(ReportUnreached report)
    {
        foreach (var broker in report.Silent)
            _log.LogWarning("broker {Broker} is registered but silent, so other replicas take over its partitions "
                + "where they can. Check the network between the brokers", broker);
        if (report.Stuck > 0)
            _log.LogWarning("{Count} partitions get new leaders, because their followers are alive but don't reach the "
                + "old ones. Check the network between the brokers", report.Stuck);
    }

    private void Report(ReportMissingLogs report) =>
        _log.LogWarning("{Count} partitions have no leader, such as {Partition}. {Why}, accept a possible loss with: "
            + "reference leader-election --bootstrap-server HOST:PORT --election-type unclean --all-topic-partitions",
            report.Count, report.First, report.Awaited.IsEmpty
                ? "The best log has a gap. Copy the missing segment back, or if it is gone for good"
                : "Their running replicas have restarted, and too few logs are known to rule out an old disk. "
                    + $"Start the brokers {report.Awaited} with all their log.dirs. If they are gone for good");

    private void Report(ReportNoCandidate report) =>
        _log.LogError("{Partition} has no leader, because each of its replicas [{Replicas}] may lack acknowledged "
            + "records, or the ensemble's data is older than their logs. {Outlook} {Advice}",
            report.Partition, string.Join(',', report.Replicas),
            "Once all replicas run, one whose log contains all the others takes over, unless "
            + (report.Partition.Topic == Settings.InternalTopics.TransactionState
                ? "one has lost records. After such a loss, look for hanging transactions."
                : "a log is gone, or the best one has a gap."),
            "If it stays without a leader, restore the files or accept the loss. To restore them, stop their broker, "
            + $"copy the folder {report.Partition} back into its log.dirs, and start it. To accept the loss, don't set "
            + "unclean.leader.election.enable, which takes the first replica that starts. Start all that you can, "
            + "stop those of an older release that have fewer records, and run: reference leader-election "
            + $"--bootstrap-server HOST:PORT --election-type unclean --topic {report.Partition.Topic} "
            + $"--partition {report.Partition.Partition}");

    private void Run(Effect effect)
    {
        switch (effect)
        {
            case Send send:
                _links.Send(send.To, send.Request);
                break;
            case ConnectBroker connect:
                _links.Add(connect.Broker);
                break;
            case DisconnectBroker disconnect:
                _links.Remove(disconnect.Broker);
                break;
            case ProbeBrokers:
                _links.ProbeAll();
                break;
            case ReportUnreached report:
                Report(report);
                break;
            case AnswerTopics answer:
                Answer(answer.Call, answer);
                break;
            case AnswerShutdown answer:
                Answer(answer.Call, answer);
                break;
            case AnswerPartitions answer:
                Answer(answer.Call, answer);
                break;
            case AnswerIsrs answer:
                Answer(answer.Call, answer);
                break;
            case AnswerProducerIds answer:
                Answer(answer.Call, answer);
                break;
            case ReportRefusedMove report:
                _log.LogWarning("{Znode} asks to move {Partition}, which the controller refuses: {Why}",
                    MetadataKey.Reassignments.Path, Properties.Shown($"{report.Refusal.Partition}"),
                    report.Refusal.Message);
                break;
            case ReportNoCandidate report:
                Report(report);
                break;
            case ReportMissingLogs report:
                Report(report);
                break;
            case ReportIncompleteLeader report:
                _log.LogError("{Partition}: no replica is known to be intact, so broker {Broker} leads with what it "
                    + "has: {Log}. If other records were acknowledged, they are lost, and new ones may get their "
                    + "offsets", report.Partition, report.Leader, report.Log);
                break;
            case CannotElect:
                _deadlock = $"no broker can become the controller, because {MetadataKey.ControllerEpoch.Path} doesn't "
                    + "contain a number that a broker can raise. Only an operator can have changed it. Stop all "
                    + "brokers, write 1 into this znode, and start the brokers again";
                _log.LogError("{Why}", _deadlock);
                break;
            case Activate activate:
                _log.LogInformation("this broker is now the controller, in epoch {Epoch}", activate.ControllerEpoch);
                if (_links.ProbeRoundMs > 0) _core.Post(new ProbingStarted());
                break;
            case Resign resign:
                _log.LogInformation("this broker is not the controller: {Why}", resign.Why);
                _links.RemoveAll();
                break;
            default: { }        // compiles only if no case is missing
            case Watch or Read or List or Write or SetAlarm or StartOver        // MetadataCore runs these.
                or JoinCluster or Registered or Unregistered or MarkTailKept or Refuse or null:
                throw new ArgumentOutOfRangeException(nameof(effect), effect, "not an effect of the controller");
        }
    }
}
