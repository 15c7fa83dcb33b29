using Microsoft.Extensions.Logging;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using ControlError = Reference.Replication.Controllers.ErrorCode;
using WireError = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Cluster;

/// <summary>Runs this broker's controller code. Every broker runs this code, but only one broker in the cluster is the
/// active controller.</summary>
/// <remarks>A broker that isn't the active controller responds NOT_CONTROLLER to the requests that this class handles.
/// The mutable state belongs to the controller's event loop.</remarks>
public sealed class ControllerHost
{
    private readonly MetadataCore<ControllerState> _core;
    private readonly BrokerLinks _links;
    private readonly ILogger _log;
    private readonly Func<Spread> _nextSpread;
    private readonly Dictionary<CallId, (TaskCompletionSource<Effect> Answered, Effect NotController)> _calls = [];
    private readonly Func<BrokerId, CancellationToken, Task<KafkaConnection>> _connect;
    private readonly IClock _clock;
    private readonly BrokerId _self;
    private BrokerProbe? _controllerProbe;
    private int _controllerId = -1;
    private volatile string? _deadlock;
    private long _lastCall;     // the only field that other threads change

    /// <param name="connect">Opens a connection to a broker.</param>
    public ControllerHost(ControllerSettings settings, Func<Spread> nextSpread,
        Func<BrokerId, CancellationToken, Task<KafkaConnection>> connect, INetwork network, IClock clock, ILogger log,
        IReadOnlyList<IStepObserver<ControllerState, Input, Effect>> observers)
    {
        (_log, _nextSpread, _connect, _clock, _self) = (log, nextSpread, connect, clock, settings.Me);
        _core =
            new("controller", new(ControllerState.Initial, new Controller(settings).Take, observers), Run, clock, log);
        _links = new(_core.Scope, network, clock, $"controller-{settings.Me}", _core.Post, log);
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

    /// <summary>Why this broker can't work as the controller, or null if it can.</summary>
    internal string? Trouble => _deadlock ?? _core.Store.Troubles.Current;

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
        _controllerProbe = id < 0 || id == _self.Value
            ? null
            : new(
                cancellation => _connect(new(id), cancellation),
                () => _core.Post(new ConnectionRefused(new(id), BrokerEpoch.Unknown)),
                _clock);
        if (_controllerProbe is not null) _links.Background.Run(_controllerProbe.Completion);
    });

    /// <summary>Stops the controller code. Clients that still wait for a response get the error
    /// NOT_CONTROLLER.</summary>
    public void Close() => _core.Close(() =>
    {
        _links.RemoveAll();
        _controllerProbe?.Dispose();
        foreach (var (answered, notController) in _calls.Values) answered.SetResult(notController);
    });

    /// <summary>Passes a CreateTopics request to the controller's state machine, which validates it. Returns the
    /// response for the client.</summary>
    public async Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request)
    {
        var answer = (AnswerTopics)await Call(
            call => new CreateTopics(
                call, [.. request.Topics.Select(NewTopic)], request.TimeoutMs, request.ValidateOnly),
            call => new AnswerTopics(call, NotController(request.Topics.Select(t => t.Name)))).ConfigureAwait(false);
        var results = answer.Topics.Select(t =>
            new CreatableTopicResult { Name = t.Topic, Error = (WireError)t.Error, ErrorMessage = t.Message });
        return new() { Topics = [.. results] };
    }

    public async Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request)
    {
        var answer = (AnswerTopics)await Call(
            call => new DeleteTopics(call, [.. request.Names], request.TimeoutMs),
            call => new AnswerTopics(call, NotController(request.Names))).ConfigureAwait(false);
        var results = answer.Topics.Select(t =>
            new DeletableTopicResult { Name = t.Topic, Error = (WireError)t.Error });
        return new() { Topics = [.. results] };
    }

    public async Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request)
    {
        var answer = (AnswerTopics)await Call(
            call => new CreatePartitions(
                call, [.. request.Topics.Select(NewPartitions)], request.TimeoutMs, request.ValidateOnly),
            call => new AnswerTopics(call, NotController(request.Topics.Select(t => t.Name)))).ConfigureAwait(false);
        var results = answer.Topics.Select(t =>
            new CreatePartitionsResult { Name = t.Topic, Error = (WireError)t.Error, ErrorMessage = t.Message });
        return new() { Results = [.. results] };
    }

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

    private NewTopic NewTopic(CreatableTopic topic) => new(
        topic.Name, topic.PartitionCount, topic.ReplicationFactor,
        topic.Assignments.DistinctBy(a => a.Index).ToImmutableSortedDictionary(a => a.Index, a => Brokers(a.BrokerIds)),
        topic.Configs.DistinctBy(c => c.Name)
            .ToImmutableSortedDictionary(c => c.Name, c => c.Value, StringComparer.Ordinal),
        _nextSpread());

    private static NewPartitions NewPartitions(CreatePartitionsTopic topic) =>
        new(topic.Name, topic.Count, [.. (topic.Assignments ?? []).Select(a => Brokers(a.BrokerIds))]);

    private static ImmutableArray<BrokerId> Brokers(int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static ImmutableArray<TopicResult> NotController(IEnumerable<string> topics) =>
        [.. topics.Select(t => new TopicResult(t, ControlError.NotController, "This broker isn't the controller."))];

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
            case AnswerTopics answer:
                Answer(answer.Call, answer);
                break;
            case AnswerShutdown answer:
                Answer(answer.Call, answer);
                break;
            case ReportNoCandidate report:
                _log.LogError("{Partition} has no leader. Each of its replicas [{Replicas}] may lack acknowledged "
                    + "records, because the disk of the last complete replica lost some of them. {Advice}",
                    report.Partition, string.Join(',', report.Replicas),
                    $"If you can restore the lost files, stop the broker with this disk, copy the folder "
                    + $"{report.Partition} back into its log.dirs, and start the broker. After that, or to accept the "
                    + $"loss, set unclean.leader.election.enable=true for the topic {report.Partition.Topic}. A live "
                    + $"replica then leads with the records that it has");
                break;
            case CannotElect:
                _deadlock = $"no broker can become the controller, because {MetadataKey.ControllerEpoch.Path} doesn't "
                    + "contain a number that a broker can raise. Only an operator can have changed it. Stop all "
                    + "brokers, write 1 into this znode, and start the brokers again";
                _log.LogError("{Why}", _deadlock);
                break;
            case Activate activate:
                _log.LogInformation("this broker is now the controller, in epoch {Epoch}", activate.ControllerEpoch);
                break;
            case Resign resign:
                _log.LogInformation("this broker is not the controller: {Why}", resign.Why);
                _links.RemoveAll();
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(effect), effect, "not an effect of the controller");
        }
    }
}
