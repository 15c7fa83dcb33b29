using Microsoft.Extensions.Logging;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Wire.Peers;
using Reference.Wire.Traces;
using Reference.Zab;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>The event loop of an ensemble server. It runs two state machines, ZAB and the coordination service, and
/// passes data between them. The loop buffers outgoing messages and log records while it handles a batch of inputs.
/// Each batch therefore needs only one disk sync, and one network write per receiver.</summary>
/// <remarks>Only the loop may use the state machines, the links and the mutable fields. Other threads add items to the
/// loop's inbox, or read <see cref="Status"/>.</remarks>
public sealed partial class EnsembleLoop : ILinkEvents, IClientPortBackend, IDisposable
{
    private const int Capacity = 8192;

    private readonly EnsembleSettings _settings;
    private readonly IClock _clock;
    private readonly TraceWriter? _trace;
    private readonly ILogger _logger;
    private readonly EventLoop<Item> _loop;
    private readonly Core<NodeState, Input, Effect> _broadcast;
    private readonly Core<Service.ServerState, Service.Input, Service.Effect> _service;
    private readonly Alarms<object> _alarms;
    private readonly Dictionary<NodeId, PeerLink> _links = [];
    private readonly CandidateWatch _candidate;
    private readonly Queue<Payload> _proposals = [];
    private readonly TaskCompletionSource _fault = new();
    private EnsembleStorage _storage = null!;
    private ClientPort _clients = null!;
    private Published _published;

    public EnsembleLoop(EnsembleSettings settings, Recovered recovered, IClock clock, TraceWriter? trace,
        IStepObserver<NodeState, Input, Effect>? observer, ILogger logger)
    {
        (_settings, _clock, _trace, _logger) = (settings, clock, trace, logger);
        _loop = new($"ensemble server {settings.MyId}", Capacity, Handle, Flush);
        _alarms = new(clock, PostAlarm);
        _candidate = new(settings.Alarms);
        _startedMs = clock.NowMs;
        var peerSettings = new PeerSettings(new(settings.MyId), [.. settings.Servers.Keys.Select(id => new NodeId(id))])
        {
            RetainedTransactions = RetainedTransactions,
        };
        var serverSettings = new Service.Settings(new(settings.MyId))
        {
            MinSessionTimeoutMs = settings.MinSessionTimeout,
            MaxSessionTimeoutMs = settings.MaxSessionTimeout,
            HeartbeatMs = Math.Max(1, settings.TickTime / 2),
            SuperDigest = settings.SuperDigest,
            SkipsAcls = settings.SkipAcl,
        };
        var service = recovered.Snapshot is { } snapshot ? SnapshotCodec.Read(snapshot) : Service.ServiceState.Initial;
        var server = new Service.Server(serverSettings);
        _broadcast = new(Peer.Recover(recovered.Durable), new Peer(peerSettings).Take,
            ObserversOf(peerSettings, recovered.Durable, observer));
        _service = new(server.InitialState(service), server.Take, ObserversOf(serverSettings, service));
        _sinceSnapshot = recovered.Durable.History.Entries.Count;
        _snapshotInterval = SnapshotIntervalOf(settings);
        _published = new(_broadcast.State, _service.State, 0, 0);
    }

    /// <summary>This task fails if the server can't write a snapshot. The server must then stop.</summary>
    public Task Fault => _fault.Task;

    /// <inheritdoc/>
    public ServerStatus Status
    {
        get
        {
            var (broadcast, service, snapshotBytes, logBytes) = Volatile.Read(ref _published);
            var mode = service.Role switch
            {
                Service.Role.Inactive => ServerMode.Looking,
                _ when _settings.Servers.Count == 1 && _settings.StandaloneEnabled => ServerMode.Standalone,
                Service.Role.Leading => ServerMode.Leader,
                _ => ServerMode.Follower,
            };
            var learners = broadcast.Leading?.Learners ?? [];
            return new(mode, service.Committed, service.Watches.ByConnection, (snapshotBytes, logBytes),
                (learners.Length, learners.Count(l => l.Stage == LearnerStage.Serving)));
        }
    }

    /// <summary>Gives the server's event loop access to the storage on disk and to the port for clients.</summary>
    public void Attach(EnsembleStorage storage, ClientPort clients) => (_storage, _clients) = (storage, clients);

    /// <summary>Runs until <see cref="Stop"/> is called.</summary>
    public Task RunAsync()
    {
        _loop.Inbox.Post(new(null, new Started()));
        return _loop.RunAsync();
    }

    /// <summary>Ends the loop after it has handled all inputs that are already in its inbox.</summary>
    public void Stop()
    {
        _alarms.Dispose();
        _loop.Inbox.Close(new(null, new Stopped()));
    }

    /// <inheritdoc cref="IClientPortBackend.AssertInside"/>
    public void AssertInside() => _loop.AssertInside();

    /// <summary>Tells the server's event loop how many writes have reached the disk since the last call.</summary>
    public void OnPersisted(int count) => _loop.Inbox.Post(new(null, new Persisted(count)));

    /// <summary>Tells this server's event loop that a connection to a peer server has opened.</summary>
    public void OnOpened(PeerLink link) => _loop.Inbox.Post(new(link, new LinkOpened()));

    /// <inheritdoc/>
    public void Received(PeerLink link, object message) => _loop.Inbox.Add(new(link, message));

    /// <inheritdoc/>
    public void Ended(PeerLink link, string why) => _loop.Inbox.Post(new(link, new LinkEnded(why)));

    /// <inheritdoc/>
    public void Add(Service.Input input) => _loop.Inbox.Add(new(null, input));

    /// <inheritdoc cref="IClientPortBackend.Wake"/>
    public void Wake() => _loop.Inbox.Wake();

    /// <inheritdoc cref="IClientPortBackend.RoomAsync"/>
    /// <remarks>The method awaits, because Coyote can't rewrite a method that returns another assembly's
    /// task.</remarks>
    public async ValueTask RoomAsync() => await _loop.Inbox.WaitForRoomAsync().ConfigureAwait(false);

    /// <inheritdoc/>
    public void Dispose() => _alarms.Dispose();

    private void PostAlarm(object alarm)
    {
        object input = alarm is Alarm ofBroadcast
            ? new AlarmFired(ofBroadcast)
            : new Service.AlarmFired((Service.Alarm)alarm, Now());
        _loop.Inbox.Post(new(null, input));
    }

    private void Handle(Item item)
    {
        switch (item.Event)
        {
            case Message message when IsCurrent(item.Link):
                _candidate.OnReceived(item.Link!.Peer);
                Take(new Received(item.Link.Peer, message));
                break;
            case Service.Message message when IsCurrent(item.Link):
                Take(new Service.Received(new(item.Link!.Peer.Value), message, Now()));
                break;
            case AlarmFired { Alarm: Alarm.ElectionResend } resend:
                Take(resend);
                CloseLinkToSilentCandidate();
                break;
            case Input input:
                Take(input);
                break;
            case Service.Input input:
                Take(input);
                break;
            case LinkOpened:
                Open(item.Link!);
                break;
            case LinkEnded ended when IsCurrent(item.Link):
                Forget(item.Link!, ended.Why);
                break;
            case SnapshotWritten written:
                (_isTakingSnapshot, _snapshotBytes) = (false, written.Bytes);
                Take(new SnapshotTaken(written.Zxid));
                break;
            case TaskCompletionSource ping:
                ping.SetResult();
                break;
            case Stopped:
                foreach (var link in _links.Values) link.Close("this server is stopping");
                _links.Clear();
                break;
        }

        while (_proposals.TryDequeue(out var proposal)) Take(new Proposed(proposal));
        if (_sinceSnapshot >= _snapshotInterval || _storage.LogSize >= MaxLogBytes) RequestSnapshot();
    }

    private bool IsCurrent(PeerLink? link) => link is not null && _links.GetValueOrDefault(link.Peer) == link;

    private void Open(PeerLink link)
    {
        if (_links.Remove(link.Peer, out var former))
        {
            former.Close("the other server opened a new link");
            Take(new Disconnected(link.Peer));
        }
        _links[link.Peer] = link;
        _logger.LogInformation("connected to server {Peer}, protocol version {Version}", link.Peer, link.Version);
        Take(new Connected(link.Peer));
    }

    private void CloseLinkToSilentCandidate()
    {
        const string Why = "the candidate has been silent for longer than syncLimit";
        if (_candidate.OnVoteRepeated(_broadcast.State) is not { } silent) return;
        if (!_links.TryGetValue(silent, out var link)) return;
        link.Close(Why);
        Forget(link, Why);
    }

    private void Forget(PeerLink link, string why)
    {
        _links.Remove(link.Peer);
        _logger.LogInformation("link to server {Peer} ended: {Why}", link.Peer, why);
        Take(new Disconnected(link.Peer));
    }

    private void Flush()
    {
        Volatile.Write(ref _published, new(_broadcast.State, _service.State, _snapshotBytes, _storage.LogSize));
        foreach (var link in _links.Values) link.Flush();
        _storage.Start();
        _clients.Flush();
        _trace?.Flush();
    }

    private Service.Moment Now() => new(_clock.NowMs, _clock.WallMs);

    /// <summary>An item in the inbox of the server's event loop, for example a message from another server or a request
    /// from a client.</summary>
    private readonly record struct Item(PeerLink? Link, object Event);

    private sealed record LinkOpened;

    private sealed record LinkEnded(string Why);

    private sealed record SnapshotWritten(Zxid Zxid, long Bytes);

    private sealed record Stopped;

    /// <summary>An immutable copy of the event loop's state, which any thread can read. The event loop publishes a new
    /// copy after each batch of inputs.</summary>
    private sealed record Published(
        NodeState Broadcast, Service.ServerState Service, long SnapshotBytes, long LogBytes);
}
